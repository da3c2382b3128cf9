internal import Configuration
internal import JSONText
internal import ProgramKit
internal import Telemetry

/// Runs a measurement on a cluster of its own, which ends with it, also after Ctrl-C.
struct ClusterBench {
  let nodeCount: Int
  let launcher: NodeLauncher
  let console: Console

  /// How a measurement ended.
  enum Outcome<Value: Sendable>: Sendable {
    /// With what was found.
    case finished(Value)
    /// By a signal, with the status to end with.
    case interrupted(Int32)
  }

  /// Starts the nodes, waits until all have one view, and measures.
  func outcome<Value: Sendable>(
    _ measure: @escaping @Sendable (LocalCluster) throws -> Value
  ) throws -> Outcome<Value> {
    var signals = SignalWait()
    signals.begin()
    return try TemporaryDirectory.with("swarmoracle-bench", console) { directory in
      var cluster = try LocalCluster(
        creating: Files.resolve("cluster", in: directory), count: nodeCount, logLevel: .warning,
        launcher: launcher)
      let place = cluster.directory
      defer { end(place, atOnce: false) }
      try cluster.start(cluster.indices)
      try cluster.waitUntilReady(cluster.indices)
      try ClusterBench.waitForView(cluster)
      let (result, signal) = signals.during({ [cluster] in try measure(cluster) }) {
        console.error("\nstopping everything …")
        Interruption.begin()
        // Without its nodes the measurement ends.
        end(place, atOnce: true)
      }
      if let signal { return .interrupted(128 + signal) }
      return .finished(try result.get())
    }
  }

  /// The same for a measurement that prints JSON; the exit status.
  func run(_ measure: @escaping @Sendable (LocalCluster) throws -> JSONValue) throws -> Int32 {
    switch try outcome(measure) {
    case .interrupted(let status): return status
    case .finished(let report):
      console.write(report)
      return ExitStatus.success
    }
  }

  /// Ends the nodes as `cluster.json` names them: the measurement may have started some again.
  private func end(_ directory: String, atOnce: Bool) {
    do {
      let cluster = try LocalCluster(opening: directory, launcher: launcher)
      if atOnce {
        for index in cluster.running { try cluster.kill(index) }
      } else {
        try cluster.stop(cluster.running)
      }
    } catch {
      console.error("\(error)")
    }
  }

  /// Waits until all nodes name one leader and hold each other for alive.
  static func waitForView(_ cluster: LocalCluster) throws {
    let nodes = cluster.file.nodes.map { (id: $0.id, look: APIClient(lookingAt: $0.api)) }
    var patience = Backoff(milliseconds: 60_000)
    while !ControlView.agree(nodes.map { ($0.id, ControlView(asking: $0.look)) }) {
      guard patience.pause() else {
        throw WorkFailure("the nodes did not agree on a leader and membership within a minute")
      }
    }
  }
}
