internal import Platform
internal import AdminSocket
internal import Configuration
internal import JSONText

/// Where a node of a local cluster lies, and who is there already.
extension ClusterFile.Node {
  /// The file to which the node writes what it logs.
  var log: String { Files.resolve(LocalCluster.logName, in: dir) }

  /// The files that nobody but the node's user may read, as far as they can be found.
  var secrets: [String] {
    // What is wrong with the settings the node itself says best.
    guard
      let settings = try? NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: dir))
    else { return [] }
    return [settings.keyFile, settings.operatorTokenFile].map { Files.resolve($0, in: dir) }
      .filter(Files.exists)
  }

  /// Replaces the recorded process by the one that runs in the node's directory now.
  ///
  /// A copied `cluster.json` names the processes of the original, and a node may have been started
  /// by hand. One that has ended stays recorded, so that it can be told from a later process with
  /// its number.
  mutating func findProcess() {
    let recorded = ProcessIdentity(number: pid, startTicks: startTicks)
    if recorded.isAlive {
      if recorded.runs(in: dir) { return }
      (pid, startTicks) = (0, 0)
    }
    let socket = Files.resolve(NodeConfiguration.adminSocketName, in: dir)
    guard let number = AdminClient.serverPID(path: socket),
      let found = ProcessIdentity(current: number)
    else { return }
    (pid, startTicks) = (found.number, found.startTicks)
  }

  /// Takes the node's addresses from its `node.json`, and makes sure that nobody else has them.
  ///
  /// - Throws: ``NotReadyError`` when the node cannot be started as things are.
  mutating func checkPlace() throws {
    guard Files.isDirectory(dir) else {
      throw NotReadyError(
        self, notStarted: "its directory \(dir) is missing; restore it from a copy")
    }
    do {
      try Files.checkWritable(dir)
    } catch {
      throw NotReadyError(self, notStarted: "\(error)")
    }
    let path = Files.resolve(NodeSettings.fileName, in: dir)
    // What is wrong with the file the node itself says best.
    guard let settings = try? NodeSettings(contentsOf: path) else { return }
    api = settings.apiURL
    quic = settings.transportAdvertise.description
    let taken =
      PortReservation.isTaken(settings.apiListen, .tcp)
      ? "TCP \(settings.apiListen)"
      : settings.transportListen.first { PortReservation.isTaken($0, .udp) }.map { "UDP \($0)" }
    guard let taken else { return }
    let who = Occupant.describe(at: api, beside: id)
    throw NotReadyError(
      self,
      notStarted: "\(who) is using its port \(taken); stop it, or choose other ports in \(path)")
  }
}

/// Who answers at an address of an API.
struct Occupant {
  /// The node's id.
  let node: String
  /// The id of its cluster.
  let cluster: String

  /// Who answers at an address where a node should be, in words.
  static func describe(at api: String, beside node: String?) -> String {
    switch Occupant(asking: APIClient(probing: api)) {
    case nil: "another process"
    case let other? where other.node == node: "a copy of this node"
    case let other?: "node \(other.node.prefix(8)) of another cluster, \(other.cluster.prefix(8)),"
    }
  }

  /// Asks; `nil` when no node answers.
  init?(asking node: APIClient) {
    // Whoever does not answer as a node does is none.
    guard let status = try? node.get("/v1/status"), let node = status["node"]?.string,
      let cluster = status["cluster"]?.string
    else { return nil }
    self.node = node
    self.cluster = cluster
  }
}
