internal import ControlCore
internal import Configuration
internal import JSONText
internal import Platform
internal import ProgramKit
internal import SwarmRuntime

/// The local nodes from which `backup create` takes each swarm.
struct BackupSources {
  /// All swarms of the cluster, `main` first.
  private(set) var swarms = [Genesis.swarmName]
  private var nodes: [(directory: String, hosted: [String])] = []

  /// Queries a node, or a local cluster's nodes. Stopped ones may be stale, so they count only if
  /// none is running. With `needsDirectory`, those that have `backup.directory` come first.
  init(_ directory: String, needsDirectory: Bool) throws {
    let all =
      LocalCluster.exists(in: directory)
      ? try ClusterFile(in: directory).nodes.map(\.dir).filter(Files.exists) : [directory]
    guard all.contains(where: { Files.exists("\($0)/\(NodeSettings.fileName)") }) else {
      throw ConfigurationError(
        source: directory,
        reason: "no node is here; on a host of the cluster, name the directory of its node")
    }
    let running = all.filter(AdminRequests.isRunning)
    for path in running.isEmpty ? all : running {
      let (known, hosted) = running.isEmpty ? try Self.read(path) : try Self.query(path)
      swarms += known.filter { !swarms.contains($0) }
      let isPreferred =
        try needsDirectory
        && NodeSettings(contentsOf: Files.resolve(NodeSettings.fileName, in: path)).backup != nil
      nodes.insert((path, [Genesis.swarmName] + hosted), at: isPreferred ? 0 : nodes.count)
    }
  }

  func node(hosting swarm: String) -> String? {
    nodes.first { $0.hosted.contains(swarm) }?.directory
  }

  func backUpElsewhere(_ swarm: String, timeoutMilliseconds: Int) throws -> BackupView {
    guard let node = nodes.map(\.directory).first(where: AdminRequests.isRunning) else {
      throw WorkFailure("it is on other nodes")
    }
    let response = try AdminRequests.read(
      AdminRequests.line(["command": "backup-elsewhere"]), fromNodeIn: node, swarm: swarm,
      timeoutMilliseconds: timeoutMilliseconds)
    return try BackupView(from: response)
  }

  private static func query(_ path: String) throws -> (known: [String], hosted: [String]) {
    var backoff = Backoff(milliseconds: 10_000)
    while true {
      let swarms = try AdminRequests.status(of: path).swarms
      // A node is ready before its other swarms are open.
      guard swarms.isOpening, backoff.wait() else { return (swarms.known, swarms.hosted) }
    }
  }

  private static func read(_ path: String) throws -> (known: [String], hosted: [String]) {
    let copies = try Survivor.all(of: NodeConfiguration(loading: path), isRunning: false)
    return (
      copies.first?.log?.state.swarms.map(\.name) ?? [],
      copies.filter { $0.state == .hosted }.map(\.name)
    )
  }
}
