internal import Encryption
internal import Platform
package import Configuration
package import Telemetry

/// The nodes that run on this host for one directory.
///
/// ```
/// D/cluster.json     what runs where; replaced as a whole
/// D/cluster.lock     held by the command that is changing the cluster
/// D/operator.token   the operator's token, the same for every node
/// D/node-1/ …        one directory per node, with its log in node.log
/// ```
///
/// The directory stands for itself, wherever it was copied or moved: its nodes are those that lie
/// in it, and a process is one of them only when it runs in a node's directory.
package struct LocalCluster: Sendable {
  /// Where a cluster is when nobody says otherwise.
  package static let defaultDirectory = "swarm"
  /// The master key of an encrypted cluster, as seen from a node's directory.
  package static let masterKeyFile = "../master.key"
  /// The file of a node's output inside its directory.
  package static let logName = "node.log"
  /// How long nodes have to end after SIGTERM, in milliseconds.
  package static let endMilliseconds = 10_000

  /// The cluster's directory, from the root.
  package let directory: String
  /// What `cluster.json` says, with the processes that run now.
  package internal(set) var file: ClusterFile
  /// What its nodes are asked with: the operator's token and the CA in its directory.
  package var credentials: APICredentials
  let launcher: NodeLauncher
  /// How long the logs of nodes were when they were started here, by number.
  var logStarts: [Int: Int] = [:]

  /// Opens a cluster that was made earlier.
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

  /// Makes the directories, keys and documents of a cluster of `count` nodes; starts nothing.
  ///
  /// Node `i` uses port `basePort + i` for agents (TCP) and for peers (UDP); without a base port,
  /// free ports are chosen.
  package init(
    creating directory: String, count: Int, basePort: Int? = nil, logLevel: LogLevel = .info,
    masterKeyFile: String? = nil,
    with state: Founders.Beginning? = nil, launcher: NodeLauncher
  ) throws {
    precondition((1...ClusterFile.nodesMax).contains(count), "a cluster of \(count) nodes")
    let directory = try Files.absolute(directory)
    try Files.makeDirectory(directory)
    let files = try StagedFiles(in: directory, marker: ClusterFile.fileName)
    if !files.didResume {
      let nodes = try LocalCluster.addresses(count: count, basePort: basePort)
      try files.make { place in
        var file = try LocalCluster.write(
          nodes, logLevel: logLevel, masterKeyFile, in: place, state)
        file.rebase(to: directory)
        try file.write(in: place)
      }
    }
    try self.init(opening: directory, launcher: launcher)
  }

  /// Writes everything but `cluster.json`, whose content it returns.
  private static func write(
    _ nodes: [(quic: NetworkAddress, api: NetworkAddress)], logLevel: LogLevel,
    _ masterKeyFile: String?, in place: String,
    _ state: Founders.Beginning?
  ) throws -> ClusterFile {
    let seeds = nodes.map { SeedAddress($0.quic) }
    let settings = zip(1..., nodes).map { index, addresses in
      var settings = NodeSettings(
        name: "node-\(index)", transport: addresses.quic, api: addresses.api)
      settings.logLevel = logLevel
      settings.masterKeyFile = masterKeyFile
      settings.transportSeeds = seeds
      return settings
    }
    return try Founders(cluster: "local", settings).write(in: place, with: state)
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

  /// Whether a cluster was made in `directory`.
  package static func exists(in directory: String) -> Bool { ClusterFile.exists(in: directory) }

  /// How long nodes have to become ready, in milliseconds: on one host many take longer.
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

  /// The process of a node, which may have ended.
  package func process(_ index: Int) throws -> ProcessIdentity {
    let node = try node(index)
    return ProcessIdentity(number: node.pid, startTicks: node.startTicks)
  }

  /// The numbers of the nodes that run.
  package var running: [Int] {
    file.nodes.filter { ProcessIdentity(number: $0.pid, startTicks: $0.startTicks).isAlive }
      .map(\.index)
  }

  private static func addresses(
    count: Int, basePort: Int?
  ) throws -> [(quic: NetworkAddress, api: NetworkAddress)] {
    let reservation = PortReservation()
    return try (1...count).map { index in
      let port = UInt16(basePort.map { $0 + index } ?? 0)
      if let address = NetworkAddress("127.0.0.1:\(port)"),
        PortReservation.isTaken(address, .tcp) || PortReservation.isTaken(address, .udp)
      {
        let who = Occupant.describe(at: "http://\(address)", beside: nil)
        throw ConfigurationError(
          source: "\(address)",
          reason: "\(who) is using this port; stop it, or choose another --base-port")
      }
      let api = try reservation.reserve(.tcp, port: port)
      let quic = try reservation.reserve(.udp, port: port)
      guard let quic = NetworkAddress("127.0.0.1:\(quic)"),
        let api = NetworkAddress("127.0.0.1:\(api)")
      else { preconditionFailure("ports \(quic) and \(api) make no address") }
      return (quic, api)
    }
  }
}
