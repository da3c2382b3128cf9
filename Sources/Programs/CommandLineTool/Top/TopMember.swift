internal import JSONText
internal import ProgramKit

/// What a node has done since an earlier look at it.
struct NodeProgress {
  /// Routes by which nodes are looked at: this view would see itself.
  private static let lookers: Set<Substring> = [
    "getStatus", "getMetrics", "listMembers", "getHealth", "getReady",
  ]

  let now: NodeLook
  let before: NodeLook

  /// How often something was counted in a second; `nil` when the node does not count it.
  func rate(
    _ name: String, by label: String = "", where isWanted: (Substring) -> Bool = { _ in true }
  ) -> Double? {
    guard now.nanoseconds > before.nanoseconds,
      let last = now.metrics.sum(name, by: label, where: isWanted),
      let first = before.metrics.sum(name, by: label, where: isWanted)
    else { return nil }
    return max(0, last - first) * 1e9 / Double(now.nanoseconds - before.nanoseconds)
  }

  var requests: Double? {
    rate("swarmoracle_http_requests_total", by: "route") { !NodeProgress.lookers.contains($0) }
  }

  var writes: Double? { rate("swarmoracle_operations_written_total") }

  /// How long requests took.
  var latencies: MeasuredDurations {
    func durations(_ look: NodeLook) -> MeasuredDurations {
      look.metrics.histogram("swarmoracle_http_request_duration_seconds", by: "route") {
        !NodeProgress.lookers.contains($0)
      }
    }
    return durations(now).since(durations(before))
  }

  /// How long blocks took to become final.
  var delays: MeasuredDurations {
    now.metrics.histogram("swarmoracle_finality_delay_seconds")
      .since(before.metrics.histogram("swarmoracle_finality_delay_seconds"))
  }
}

/// A member in the table of `top`.
struct TopMember {
  let node: String
  /// Its configured name, or else its address.
  let name: String
  let address: String?
  let state: String
  let role: String
  /// Bundles that it lacks.
  let behind: Int64?
  let look: NodeLook?
  let progress: NodeProgress?

  var isWell: Bool { state == "alive" }

  static let figures: [ReportField<TopMember>] = [
    ReportField("id") { .text($0.node) },
    ReportField("node", "NODE", .left) { .text($0.name) },
    ReportField("apiAddress") { .text($0.address) },
    ReportField("state", "STATE", .left) {
      FigureValue(
        .string($0.state), $0.state == "cut off" ? "unreachable" : $0.state,
        $0.isWell ? .green : .red)
    },
    ReportField("role", "ROLE", .left) { .text($0.role) },
    ReportField("behindBundles", "LAG") { .number($0.behind) },
    ReportField("finalHeight", "HEIGHT") {
      .number($0.look?.metrics["swarmoracle_finality_height"].flatMap { Int64(exactly: $0) })
    },
    ReportField("requestsPerSecond", "REQ/S") { .decimal($0.progress?.requests, 0) },
    ReportField("writesPerSecond", "WRITE/S") { .decimal($0.progress?.writes, 0) },
    ReportField("p99Milliseconds", "P99 MS") {
      .decimal($0.progress?.latencies.quantile(0.99).map { $0 * 1_000 }, 1)
    },
  ]
}
