internal import Configuration
internal import Glibc
internal import JSONText
internal import Operations
internal import Platform
internal import ProgramKit

/// The files of a panel that `panel up` runs on this host.
///
/// ```
/// D/panels/NAME/panel.json    its options and nodes, and the process of its members
///               owner.token   the agent that defines it
///               api.key       the agent that asks it
///               asker.key     in a signed swarm, the agent with which `ask` signs
///               members/      the members' tokens and budget counters
///               panel.log     the members' output
/// ```
struct PanelHome {
  static let name = Option.value(
    "name", "NAME", "the panel (default: the only one in DIR, or swarm)")
  static let directory = Option.value(
    "dir", letter: "d", "DIR", "directory of the cluster and its panels (default: swarm)")
  /// The default swarm of `panel up --signed`.
  static let signedSwarm = "signed"
  /// The options of commands that use a panel.
  static let options = [
    name, directory, APIOptions.api, APIOptions.tokenFile, APIOptions.caFile, .output,
  ]

  let name: String
  /// The cluster's directory.
  let root: String

  /// The swarm, unless it is `main`. The directory is then `NAME@SWARM`.
  let swarm: String?

  init(_ name: String, in root: String, swarm: String? = nil) throws {
    self.swarm = swarm
    guard PanelDefinition.isName(name) else {
      throw UsageError(
        "the panel name is '\(name)': expected 1 to 64 letters, digits, '.', '-' or '_', without"
          + " a leading dot"
      )
    }
    (self.name, self.root) = (name, try Files.absolute(root))
  }

  init(_ arguments: ArgumentList) throws {
    let root = arguments.value("dir") ?? LocalCluster.defaultDirectory
    let homes = Self.all(in: root)
    let isSigned =
      !homes.isEmpty
      && homes.allSatisfy { $0.swarm == Self.signedSwarm && Files.exists($0.askerFile) }
    let swarm = arguments.swarm ?? (isSigned ? Self.signedSwarm : nil)
    let all = homes.filter { $0.swarm == swarm }
    let runningPanels = all.filter { $0.process != nil }
    let defaultName = [runningPanels, all].first { $0.count == 1 }?[0].name
    try self.init(
      arguments.value("name") ?? defaultName ?? PanelDefinition.defaultName, in: root,
      swarm: swarm)
  }

  static func all(in root: String) -> [PanelHome] {
    Files.namesIfReadable(in: root + "/panels").sorted().compactMap { entry in
      let parts = entry.split(separator: "@", maxSplits: 1).map(String.init)
      // Skips entries that are not panel directories.
      return try? PanelHome(parts.first ?? "", in: root, swarm: parts.dropFirst().first)
    }
    .filter { $0.state != nil }
  }

  var path: String { "\(root)/panels/\(name)" + (swarm.map { "@\(APIClient.escaped($0))" } ?? "") }
  var keyFile: String { path + "/api.key" }
  var ownerFile: String { path + "/owner.token" }
  var askerFile: String { path + "/asker.key" }
  var logFile: String { path + "/panel.log" }
  /// The marker file showing that `panel up` started the nodes, with their pids and start times.
  var clusterMarker: String { root + "/panels/.cluster" }

  var state: JSONValue? {
    Files.contents(of: path + "/panel.json").flatMap {
      JSONValue(parsing: String(decoding: $0, as: UTF8.self))
    }
  }

  /// The process that runs the members; `nil` if it has exited, or belongs to the directory that
  /// this one was copied from.
  var process: ProcessIdentity? {
    guard let state, let number = state["pid"]?.integer.flatMap(pid_t.init(exactly:)),
      let origin = state["path"]?.string, Files.areSame(origin, path) || !Files.exists(origin)
    else { return nil }
    let process = ProcessIdentity(pid: number, startTicks: state["startTicks"]?.integer ?? 0)
    return process.isAlive ? process : nil
  }

  func save(
    _ process: ProcessIdentity, nodes: [String], authorityFile: String?, arguments: [String]
  ) throws {
    let json = JSONValue.present([
      "path": .string(path), "pid": .number(process.pid),
      "startTicks": .number(process.startTicks),
      "nodes": .strings(nodes), "arguments": .strings(arguments),
      "caFile": .text(try authorityFile.map(Files.absolute)),
    ])
    try Files.replace(path + "/panel.json", with: JSONLayout.bytes(json))
  }

  func stopMembers() throws {
    guard let process else { return }
    for signal in [SIGTERM, SIGKILL] {
      process.send(signal)
      if process.waitForExit(milliseconds: LocalCluster.shutdownMilliseconds) { return }
    }
    throw WorkFailure("process \(process.pid) runs panel \(name) and cannot be stopped")
  }

  // MARK: Nodes

  /// Returns the nodes from `--api`, the panel's state, the environment or the cluster, in that
  /// order.
  func endpoints(_ arguments: ArgumentList) throws -> [String] {
    if !arguments.has("api"), !arguments.has("context"),
      let savedNodes = state?["nodes"]?.array?.compactMap(\.string),
      !savedNodes.isEmpty
    {
      return savedNodes
    }
    if Self.hasExplicitNodes(arguments) { return try APIOptions.endpoints(arguments) }
    guard LocalCluster.exists(in: root) else { throw notFoundError }
    return try ClusterFile(in: root).nodes.map { APIClient.address($0.api, swarm: swarm) }
  }

  static func hasExplicitNodes(_ arguments: ArgumentList) -> Bool {
    arguments.value("api") ?? Environment.value("SWARMORACLE_API") != nil
      || arguments.context != nil
  }

  /// Returns a client. Without `--token-file`, it uses the panel's saved token, but only for the
  /// panel's own nodes.
  func client(_ arguments: ArgumentList, asOwner: Bool = false, needsToken: Bool = true) throws
    -> APIClient
  {
    let nodes = try endpoints(arguments).map(APIClient.address)
    try requireRunning(nodes)
    let panelNodes = state?["nodes"]?.array ?? []
    let usesPanelNodes = nodes.allSatisfy { panelNodes.contains(.string($0)) }
    let token: String?
    if usesPanelNodes, arguments.value("token-file") == nil {
      let askerSecret = Files.exists(askerFile) ? askerFile : keyFile
      let file = asOwner ? ownerFile : askerSecret
      token = try APIOptions.validatedSecret(SecretFile.read(file), from: file)
    } else {
      token = try needsToken ? APIOptions.token(arguments) : APIOptions.tokenOrOperator(arguments)
    }
    guard token != nil || !needsToken else { throw notFoundError }
    let authority =
      try (usesPanelNodes && !arguments.has("ca-file") ? state?["caFile"]?.string : nil)
      ?? APIOptions.trustedAuthority(arguments)
    return APICredentials(token: token, authorityFile: authority).client(nodes)
      .followingFailoverRule().choosing(arguments.value("consistency"))
  }

  /// Fails with the remedy if the nodes are those of the local cluster, and all are stopped.
  func requireRunning(_ nodes: [String]) throws {
    guard LocalCluster.exists(in: root) else { return }
    let localNodes = try ClusterFile(in: root).nodes
    let localURLs = localNodes.map { APIClient.address(APIClient.address($0.api), swarm: swarm) }
    guard nodes.allSatisfy(localURLs.contains), process == nil,
      !localNodes.contains(where: {
        ProcessIdentity(pid: pid_t(clamping: $0.pid), startTicks: $0.startTicks).isAlive
      })
    else { return }
    throw WorkFailure(
      "the nodes are stopped; start them with \(ThisProgram.name) panel up, or without the models"
        + " with \(ThisProgram.name) cluster up --detach --dir \(ShellText.quoted(root))")
  }

  var notFoundError: UsageError {
    UsageError(
      "no panel \(name) in \(root): start one with \(ThisProgram.name) panel up, or pass --api and"
        + " --token-file; to post a question for all agents, use agent ask")
  }
}
