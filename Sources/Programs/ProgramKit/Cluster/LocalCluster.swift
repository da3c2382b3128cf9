internal import Encryption
internal import Platform
package import Configuration
package import Telemetry

/// A cluster whose nodes run on this host, under one directory.
///
/// ```
/// D/cluster.json     the nodes, ports and processes; replaced atomically
/// D/cluster.lock     held by the command that is changing the cluster
/// D/operator.token   the operator's token, the same for every node
/// D/node-1/ …        one directory per node, with its log in node.log
/// ```
///
/// The directory is self-contained, and can be copied or moved: its nodes are its subdirectories,
/// and a process belongs to the cluster only if it runs in one of them.
package struct LocalCluster: Sendable {
  /// Writes everything but `cluster.json` for nodes with these settings, and returns its content.
  package typealias Writer = ([NodeSettings], _ directory: String) throws -> ClusterFile

  package static let defaultDirectory = "swarm"
  package static let defaultCount = 4
  /// The display name of every local cluster.
  package static let name = "local"
  /// The master key of an encrypted cluster, as seen from a node's directory.
  package static let masterKeyFile = "../master.key"
  /// The name of the log file in a node's directory.
  package static let logName = "node.log"
  /// The time that nodes have to exit after SIGTERM.
  package static let shutdownMilliseconds = 10_000

  /// The absolute path of the cluster's directory.
  package let directory: String
  /// The contents of `cluster.json`, updated with the running processes.
  package internal(set) var file: ClusterFile
  /// The operator token and the CA from the cluster's directory.
  package var credentials: APICredentials
  /// Starts the node processes.
  package var launcher: NodeLauncher
  /// The size of each node's log when this instance started the node, by node number.
  var logStarts: [Int: Int] = [:]

  /// Opens an existing cluster.
  package init(opening directory: String, launcher: NodeLauncher) throws {
    let directory = try Files.absolute(directory)
    guard LocalCluster.exists(in: directory) else {
      throw ConfigurationError(
        source: directory,
        reason: "no cluster found; create one with: \(ThisProgram.name) cluster up 4 --dir "
          + ShellText.quoted(directory))
    }
    self.directory = directory
    file = try ClusterFile(in: directory)
    credentials = APICredentials().completed(from: directory)
    self.launcher = launcher
    for index in file.nodes.indices { file.nodes[index].findProcess() }
  }

  /// Creates the directories, keys and configuration of a cluster of `count` nodes; starts nothing.
  ///
  /// Node `i` uses port `basePort + i` for agents (TCP) and for peers (UDP); without a base port,
  /// free ports are chosen.
  package init(
    creating directory: String, count: Int, basePort: Int? = nil, logLevel: LogLevel = .info,
    masterKeyFile: String? = nil, launcher: NodeLauncher,
    write: Writer = { try ClusterBootstrap(cluster: LocalCluster.name, $0).write(in: $1) }
  ) throws {
    precondition((1...ClusterFile.nodesMax).contains(count), "a cluster of \(count) nodes")
    let directory = try Files.absolute(directory)
    try Files.makeDirectory(directory)
    let files = try StagedFiles(in: directory, marker: ClusterFile.fileName)
    if !files.didResume {
      let nodes = try LocalCluster.addresses(count: count, basePort: basePort)
      try files.make { staging in
        let settings = LocalCluster.settings(of: nodes, logLevel: logLevel, masterKeyFile)
        var file = try write(settings, staging)
        file.rebase(to: directory)
        try file.write(in: staging)
      }
    }
    try self.init(opening: directory, launcher: launcher)
  }

  private static func settings(
    of nodes: [(quic: NetworkAddress, api: NetworkAddress)], logLevel: LogLevel,
    _ masterKeyFile: String?
  ) -> [NodeSettings] {
    let seeds = nodes.map { SeedAddress($0.quic) }
    return zip(1..., nodes).map { index, addresses in
      var settings = NodeSettings(
        name: "node-\(index)", transport: addresses.quic, api: addresses.api)
      settings.logLevel = logLevel
      settings.masterKeyFile = masterKeyFile
      settings.transportSeeds = seeds
      return settings
    }
  }

  /// Changes the settings of every node, before their first start.
  package func configure(_ change: (inout NodeSettings) -> Void) throws {
    for node in file.nodes {
      let path = Files.resolve(NodeSettings.fileName, in: node.dir)
      var settings = try NodeSettings(contentsOf: path)
      change(&settings)
      if let file = settings.masterKeyFile {
        _ = try MasterKey.loadOrGenerate(Files.resolve(file, in: node.dir))
      }
      try Files.replace(path, with: settings.json)
    }
  }

  /// Whether `directory` contains a cluster.
  package static func exists(in directory: String) -> Bool { ClusterFile.exists(in: directory) }

  /// The readiness timeout, which grows with the number of nodes that share the host.
  package var readyMilliseconds: Int { 30_000 + 2_000 * max(0, file.nodes.count - 10) }

  /// The numbers of the nodes, from 1.
  package var indices: ClosedRange<Int> { 1...file.nodes.count }

  /// The API URLs of the nodes, in order.
  package var endpoints: [String] { file.nodes.map(\.api) }

  /// The process ids of the nodes, in order.
  package var processIDs: [Int32] { file.nodes.map(\.pid) }

  /// A client for each node that tries once, for polling nodes that may be down.
  package func probes(timeoutMilliseconds: Int = 2_000) -> [APIClient] {
    endpoints.map { APIClient(probing: $0, milliseconds: timeoutMilliseconds) }
  }

  /// The node numbered `index`.
  package func node(_ index: Int) throws -> ClusterFile.Node {
    guard indices.contains(index) else {
      throw UsageError("node \(index) does not exist: this cluster has \(indices.upperBound)")
    }
    return file.nodes[index - 1]
  }

  /// Returns a node's process, which may have exited.
  package func process(_ index: Int) throws -> ProcessIdentity {
    let node = try node(index)
    return ProcessIdentity(pid: node.pid, startTicks: node.startTicks)
  }

  /// The numbers of the running nodes.
  package var running: [Int] {
    file.nodes.filter { ProcessIdentity(pid: $0.pid, startTicks: $0.startTicks).isAlive }
      .map(\.index)
  }

  private static func addresses(
    count: Int, basePort: Int?
  ) throws -> [(quic: NetworkAddress, api: NetworkAddress)] {
    let reservation = PortReservation()
    return try (1...count).map { index in
      let port = UInt16(basePort.map { $0 + index } ?? 0)
      if let address = NetworkAddress("127.0.0.1:\(port)"),
        PortReservation.isInUse(address, .tcp) || PortReservation.isInUse(address, .udp)
      {
        let owner = PortOwner.describe(at: "http://\(address)", expecting: nil)
        throw ConfigurationError(
          source: "\(address)",
          reason: "\(owner) is using this port; stop it, or choose another --base-port")
      }
      let api = try reservation.reserve(.tcp, port: port)
      let quic = try reservation.reserve(.udp, port: port)
      guard let quic = NetworkAddress("127.0.0.1:\(quic)"),
        let api = NetworkAddress("127.0.0.1:\(api)")
      else { preconditionFailure("ports \(quic) and \(api) are invalid") }
      return (quic, api)
    }
  }
}
