internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import Telemetry

/// The demo's cluster, shared by several threads.
final class DemoNodes: Sendable {
  private let cluster: Monitor<LocalCluster>

  /// Creates a cluster's files in a directory without starting any node.
  init(directory: String, launcher: NodeLauncher) throws {
    cluster = Monitor(
      try LocalCluster(
        creating: directory, count: DemoSettings.nodeCount, logLevel: .info, launcher: launcher))
  }

  /// The nodes as `cluster.json` describes them.
  var nodes: [ClusterFile.Node] { cluster.value.file.nodes }

  /// The APIs of the nodes.
  var endpoints: [String] { nodes.map(\.api) }

  func operatorToken() throws -> String {
    try SecretFile.read(cluster.value.file.operatorTokenFile)
  }

  /// Writes a token into the cluster's directory.
  func save(token: String, as name: String) throws {
    try Files.create(
      Files.resolve(name, in: cluster.value.directory), Array("\(token)\n".utf8), mode: 0o600)
  }

  /// Starts the nodes at the given zero-based indices, and waits until they are ready.
  func start(_ indices: some Sequence<Int> & Sendable) throws {
    let numbers = indices.map { $0 + 1 }
    _ = try cluster.update { cluster in Result { try cluster.start(numbers) } }.get()
    try cluster.value.waitUntilReady(numbers)
  }

  /// Kills a node with SIGKILL.
  func kill(_ index: Int) throws {
    guard try cluster.value.kill(index + 1) else {
      throw WorkFailure("cannot kill node-\(index + 1): it is not running")
    }
  }

  /// Cuts a node off from all others while `body` runs.
  func isolating<Value>(_ index: Int, _ body: () throws -> Value) throws -> Value {
    let node = nodes[index]
    let faults = nodes.filter { $0.id != node.id }.map { peer -> JSONValue in
      ["peer": .string(peer.id), "block": .bool(true)]
    }
    try AdminRequests.send(
      AdminRequests.line(["command": "faults", "faults": .array(faults)]), to: node)
    let result = Result(catching: body)
    try AdminRequests.send(AdminRequests.heal, to: node)
    return try result.get()
  }

  /// Stops all nodes, and returns the numbers of any that are still running.
  func stop() -> [Int] {
    let cluster = cluster.value
    // A failure to stop shows in the return value.
    _ = try? cluster.stop(cluster.running)
    return cluster.running
  }
}
