internal import Platform
internal import AdminSocket
internal import Configuration
internal import JSONText

/// The files, process and ports of a node in a local cluster.
extension ClusterFile.Node {
  /// The path of the node's log.
  var log: String { Files.resolve(LocalCluster.logName, in: dir) }

  /// The existing files that only the node's user may read.
  var secrets: [String] {
    // The node itself reports invalid settings with a better message.
    guard
      let settings = try? NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: dir))
    else { return [] }
    return [settings.keyFile, settings.operatorTokenFile].map { Files.resolve($0, in: dir) }
      .filter(Files.exists)
  }

  /// Replaces the recorded process by the one that runs in the node's directory now.
  ///
  /// A copied `cluster.json` names the processes of the original, and a node may have been started
  /// by hand. A process that has exited stays recorded, to distinguish it from a later one with the
  /// same pid.
  mutating func findProcess() {
    let savedProcess = ProcessIdentity(pid: pid, startTicks: startTicks)
    if savedProcess.isAlive {
      if savedProcess.runs(in: dir) { return }
      (pid, startTicks) = (0, 0)
    }
    let socket = Files.resolve(NodeConfiguration.adminSocketName, in: dir)
    guard let number = AdminClient.serverPID(path: socket),
      let process = ProcessIdentity(current: number)
    else { return }
    pid = process.pid
    startTicks = process.startTicks
  }

  /// Loads the node's addresses from its `node.json`, and checks that the ports are free.
  ///
  /// - Throws: ``NotReadyError`` if the node cannot be started.
  mutating func checkCanStart() throws {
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
    // The node itself reports an invalid file with a better message.
    guard let settings = try? NodeSettings(contentsOf: path) else { return }
    api = settings.apiURL
    quic = settings.transportAdvertise.description
    let busyPort =
      PortReservation.isInUse(settings.apiListen, .tcp)
      ? "TCP \(settings.apiListen)"
      : settings.transportListen.first { PortReservation.isInUse($0, .udp) }.map { "UDP \($0)" }
    guard let busyPort else { return }
    let owner = PortOwner.describe(at: api, expecting: id)
    throw NotReadyError(
      self,
      notStarted:
        "\(owner) is using its port \(busyPort); stop it, or choose other ports in \(path)")
  }
}

/// The node that responds at an API address.
struct PortOwner {
  /// The node's id.
  let node: String
  /// The id of its cluster.
  let cluster: String

  /// Describes the process that occupies a node's address, for an error message.
  static func describe(at api: String, expecting node: String?) -> String {
    switch PortOwner(querying: APIClient(probing: api)) {
    case nil: "another process"
    case let other? where other.node == node: "a copy of this node"
    case let other?: "node \(other.node.prefix(8)) of another cluster, \(other.cluster.prefix(8)),"
    }
  }

  /// Queries the address; `nil` if no node responds.
  init?(querying node: APIClient) {
    // A process that returns no valid status is not a node.
    guard let status = try? node.get("/v1/status"), let node = status["node"]?.string,
      let cluster = status["cluster"]?.string
    else { return nil }
    self.node = node
    self.cluster = cluster
  }
}
