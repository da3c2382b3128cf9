internal import JSONText
internal import Archives
internal import Platform
internal import Configuration
internal import Glibc
internal import ProgramKit
internal import Telemetry

/// The `cluster up` command, which creates a cluster if needed, starts its nodes and monitors them.
struct ClusterUp {
  let directory: String
  let count: Int?
  let basePort: Int?
  let logLevel: LogLevel
  let isDetached: Bool
  private let createsEnvironments: Bool
  private let masterKeyFile: String?
  /// The backup from which a new cluster is restored.
  private let state: ArchivedState?
  let launcher: NodeLauncher
  let console: Console

  init(_ arguments: ArgumentList, _ console: Console, _ launcher: NodeLauncher, size: String?)
    throws
  {
    directory = try Files.absolute(arguments.value("dir") ?? LocalCluster.defaultDirectory)
    count = try size.map {
      try ArgumentList.integer($0, "N", in: 1...ClusterFile.nodesMax)
    }
    basePort = try arguments.value("base-port").map {
      try ArgumentList.integer($0, "--base-port", in: 1_023...65_000)
    }
    let level = arguments.value("log-level") ?? LogLevel.info.name
    guard let logLevel = LogLevel(name: level) else {
      throw UsageError("--log-level is '\(level)'")
    }
    self.logLevel = logLevel
    isDetached = arguments.has("detach")
    createsEnvironments = arguments.has("environments")
    masterKeyFile =
      try arguments.value("master-key").map(Files.absolute)
      ?? (arguments.has("encrypt") ? LocalCluster.masterKeyFile : nil)
    state = try ArchivedState(arguments)
    guard state != nil || !arguments.has("insecure") else {
      throw UsageError("--insecure requires --from: a local cluster serves only this host")
    }
    self.launcher = launcher
    self.console = console
  }

  func run() throws -> Int32 {
    var signals = SignalWaiter()
    if !isDetached { signals.begin() }
    let (cluster, areReady) = try start()
    if areReady { try waitForRestoredSwarms(cluster) }
    if createsEnvironments { try SwarmCreation.createEnvironments(in: cluster, console) }
    show(cluster)
    if let state { console.write(try state.instructions(in: directory)) }
    let hasOwnKey = masterKeyFile == LocalCluster.masterKeyFile || state != nil
    if hasOwnKey, Files.exists("\(directory)/master.key") {
      console.error("the master key is \(directory)/master.key; keep it out of copies of the data")
    }
    if let warning = ClusterBootstrap.warning(count: cluster.indices.count) {
      console.error(warning)
    }
    guard !isDetached else {
      return areReady ? state?.exitStatus ?? ExitStatus.success : ExitStatus.failure
    }
    console.error("press Ctrl-C to stop the nodes; their data is kept")
    try monitor(signals)
    let finalCluster = try LocalCluster(opening: directory, launcher: launcher)
    let killed = try finalCluster.stop(finalCluster.running)
    for index in killed { console.error("node-\(index) did not stop within 10 s and was killed") }
    console.error("all nodes stopped; cluster up restarts them")
    return state?.exitStatus ?? ExitStatus.success
  }

  private func waitForRestoredSwarms(_ cluster: LocalCluster) throws {
    var backoff = Backoff(milliseconds: cluster.readyMilliseconds)
    let client = cluster.credentials.client(cluster.endpoints, retryPolicy: .faultTolerant)
    for swarm in state?.unsignedSwarms ?? [] {
      let path = "/v1/swarms/\(swarm.name)/health"
      while try !SwarmHealthView(from: client.read(path)).areHostsReady, backoff.wait() {}
    }
  }

  /// Starts the nodes. Returns the cluster, and whether all of its members are ready.
  func start() throws -> (LocalCluster, areReady: Bool) {
    try Files.makeDirectory(directory)
    let lock = try ClusterLock(directory)
    var cluster = try open(lock)
    let running = cluster.running
    let missing = cluster.indices.filter { !running.contains($0) }
    return try lock.starting {
      do {
        var startFailures: [NotReadyError] = []
        var started = try cluster.start(missing) { startFailures.append($0) }
        // Nodes started by an interrupted command may not be ready yet.
        if lock.wasInterrupted { started += running }
        let areReady = try waitUntilReady(started, startFailures, cluster)
        if areReady { try cluster.waitUntilCaughtUp() }
        return (cluster, areReady)
      } catch {
        // Nodes that were already running keep running.
        try cluster.stop(missing)
        throw error
      }
    }
  }

  /// Waits for nodes, and returns whether all members are ready. A node that is not ready or was
  /// removed is stopped, since the others are useful without it. Throws if none is ready.
  private func waitUntilReady(
    _ started: [Int], _ startFailures: [NotReadyError], _ cluster: LocalCluster
  ) throws -> Bool {
    var backoff = Backoff(milliseconds: cluster.readyMilliseconds)
    var pendingNodes = started
    var removed: [Int] = []
    var failures = startFailures
    while true {
      pendingNodes = try pendingNodes.filter { index in
        do {
          return try !cluster.isReady(index, withQuorum: true)
        } catch let error as NotReadyError {
          failures.append(error)
          return false
        }
      }
      var isDecided = pendingNodes.isEmpty
      if pendingNodes.count + failures.count < cluster.indices.count {
        // A node removed just before it stopped is unaware of that, and may still report ready.
        let report = try ClusterReport(querying: cluster)
        removed = started.filter { index in
          report.isRemoved(report.nodes[index - 1]) && !failures.contains { $0.index == index }
        }
        pendingNodes.removeAll { removed.contains($0) }
        isDecided = pendingNodes.isEmpty && report.hasLeader
      }
      guard !isDecided, backoff.wait() else { break }
    }
    let seconds = cluster.readyMilliseconds / 1_000
    failures += try pendingNodes.map {
      try cluster.notReady($0, "was not ready after \(seconds) s")
    }
    if let first = failures.first,
      failures.count + removed.count == started.count + startFailures.count
    {
      throw first
    }
    try cluster.stop(removed + failures.map(\.index))
    for index in removed {
      console.error("node-\(index) was removed from the cluster and stays down")
    }
    for error in failures { console.error("\(error)") }
    return failures.isEmpty
  }

  private func open(_ lock: ClusterLock) throws -> LocalCluster {
    if !LocalCluster.exists(in: directory) {
      warnOfOrphans()
    } else if state != nil {
      throw ConfigurationError(
        source: directory,
        reason: "this directory already holds a cluster with data; choose another --dir")
    }
    let cluster =
      LocalCluster.exists(in: directory)
      ? try LocalCluster(opening: directory, launcher: launcher)
      : try create()
    for node in cluster.file.nodes
    where try masterKeyFile != nil && !NodeEncryption(node.dir).isEncrypted {
      throw ConfigurationError(
        source: node.dir, reason: "this node is not encrypted; convert it with keys init")
    }
    BackupSecrets.keepSpare(ifScheduledIn: cluster, console)
    let size = cluster.indices.upperBound
    guard cluster.running.count < size || lock.wasInterrupted else {
      throw ConfigurationError(
        source: directory,
        reason: "all \(size) nodes are already running; see cluster status, or stop them with "
          + "cluster down")
    }
    if let basePort {
      guard cluster.file.nodes.allSatisfy({ $0.quic.hasSuffix(":\(basePort + $0.index)") }) else {
        throw ConfigurationError(
          source: directory,
          reason: "this cluster already uses other ports; omit --base-port, or choose another --dir"
        )
      }
    }
    guard count == nil || count == size else {
      throw ConfigurationError(
        source: directory,
        reason:
          "this directory holds a cluster of \(size) nodes; start it with cluster up \(size), "
          + "or choose another --dir")
    }
    return cluster
  }

  private func create() throws -> LocalCluster {
    guard let state else {
      return try LocalCluster(
        creating: directory, count: count ?? LocalCluster.defaultCount, basePort: basePort,
        logLevel: logLevel, masterKeyFile: masterKeyFile, launcher: launcher)
    }
    return try state.createLocalCluster(
      in: directory, count: count, basePort: basePort, logLevel: logLevel,
      masterKeyFile: masterKeyFile, launcher: launcher, console)
  }

  /// Nodes keep running when their directory is deleted, and no file tracks them any more.
  private func warnOfOrphans() {
    let orphans = ProcessIdentity.nodes(of: directory).joined(separator: " ")
    guard !orphans.isEmpty else { return }
    console.error(
      "nodes of a cluster that was deleted from this directory are still running; stop them "
        + "with: kill \(orphans)")
  }

  private func show(_ cluster: LocalCluster) {
    var table = Table([("NODE", .left), ("PID", .right), ("API", .left), ("QUIC", .left)])
    let running = cluster.running
    for node in cluster.file.nodes {
      table.append([
        .init(node.name), .init(running.contains(node.index) ? "\(node.pid)" : "-"),
        .init(node.api), .init(node.quic),
      ])
    }
    let isDefault = Files.areSame(directory, LocalCluster.defaultDirectory)
    let flag = isDefault ? "" : " --dir \(ShellText.quoted(directory))"
    // A single write: a reader that closes the pipe after one line must not stop the cluster.
    console.write(
      """
      \(table.text(console))
      open the web UI, or check the status:
        \(cluster.file.nodes[(running.first ?? 1) - 1].api)/
        \(ThisProgram.name) cluster status\(flag)

      """)
  }

  /// Waits for Ctrl-C and reports nodes that exit meanwhile; also returns when none is left.
  private func monitor(_ signals: SignalWaiter) throws {
    var emptyRounds = 0
    while emptyRounds < 3 {
      switch signals.wait(milliseconds: 1_000) {
      case SIGINT, SIGTERM, SIGHUP: return
      case SIGCHLD: try reportExits()
      default: break
      }
      let cluster = try LocalCluster(opening: directory, launcher: launcher)
      emptyRounds = cluster.running.isEmpty ? emptyRounds + 1 : 0
    }
    console.error("no nodes are running")
  }

  private func reportExits() throws {
    let cluster = try LocalCluster(opening: directory, launcher: launcher)
    while true {
      var status: Int32 = 0
      let pid = waitpid(-1, &status, WNOHANG)
      guard pid > 0 else { return }
      for node in cluster.file.nodes where node.pid == pid {
        let cause = status & 0x7f == 0 ? "status \(status >> 8 & 0xff)" : "signal \(status & 0x7f)"
        console.error(
          "\(node.name) (process \(pid)) exited with \(cause); restart it with: "
            + "\(ThisProgram.name) cluster start \(node.index)")
      }
    }
  }
}
