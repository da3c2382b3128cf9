internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit
internal import VirtualOS

/// The check of `expect syncs`: while every sync takes the same long time, the latency of a lone
/// write counts the syncs that it waits for in series.
struct SyncCounter {
  private static let syncNanoseconds: UInt64 = 50_000_000
  /// The writes per node, kind and level. Their median ignores a collision with a background job,
  /// and is of a write whose block another node proposes.
  private static let sampleCount = 5

  let target: DrillTarget
  let machines: [VirtualMachine]

  /// Checks the slowest of `nodes` against the limits for `local`, `quorum` and `final`.
  func check(_ limits: [UInt64], at nodes: [Int]) -> [ControlVerdict.Expectation] {
    for machine in machines { machine.slowdowns = [(Self.syncNanoseconds, .max)] }
    defer { for machine in machines { machine.slowdowns = [] } }
    return zip(["local", "quorum", "final"], limits).flatMap { level, limit in
      ["questions", "memories"].map { kind in
        let text = "serial syncs of \(kind) at \(level), at most \(limit)"
        do {
          let counts = try count("/v1/\(kind)?consistency=\(level)", at: nodes)
          return .init(
            text, actual: "\(counts) by node", isMet: counts.allSatisfy((1...limit).contains))
        } catch { return .init(text, actual: "\(error)", isMet: false) }
      }
    }
  }

  private func count(_ path: String, at nodes: [Int]) throws -> [UInt64] {
    let agent = AgentRegistration("lone writer", "Counts serial syncs", "ask")
    _ = try target.client(nodes[0], .faultTolerant).register(agent, level: "final")
    return try nodes.map { node in
      let client = target.client(node, .once, token: agent.token)
      let latencies = try (0..<Self.sampleCount).map { number in
        SystemClock.pause(milliseconds: 1_300)
        let start = SystemClock.nanoseconds
        _ = try client.post(path, ["text": .string("What is write \(number) at node \(node)?")])
        return SystemClock.nanoseconds - start
      }
      return latencies.sorted()[Self.sampleCount / 2] / Self.syncNanoseconds
    }
  }
}
