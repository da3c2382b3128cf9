internal import JSONText
internal import ProgramKit

/// A node's activity between two samples.
struct NodeProgress {
  /// Routes excluded from rates and latencies, or `top` would count its own requests.
  private static let monitoringRoutes: Set<Substring> = [
    "getStatus", "getMetrics", "listMembers", "getHealth", "getReady",
  ]

  let latest: NodeSample
  let baseline: NodeSample

  /// Returns a counter's rate per second; `nil` if the node lacks the counter.
  func rate(
    _ name: String, by label: String = "", where isIncluded: (Substring) -> Bool = { _ in true }
  ) -> Double? {
    guard latest.nanoseconds > baseline.nanoseconds,
      let last = latest.metrics.sum(name, by: label, where: isIncluded),
      let first = baseline.metrics.sum(name, by: label, where: isIncluded)
    else { return nil }
    return max(0, last - first) * 1e9 / Double(latest.nanoseconds - baseline.nanoseconds)
  }

  var requests: Double? {
    rate("swarmoracle_http_requests_total", by: "route") {
      !NodeProgress.monitoringRoutes.contains($0)
    }
  }

  var writes: Double? { rate("swarmoracle_operations_written_total") }

  /// The request latencies.
  var latencies: LatencyBuckets {
    func durations(_ sample: NodeSample) -> LatencyBuckets {
      sample.metrics.histogram("swarmoracle_http_request_duration_seconds", by: "route") {
        !NodeProgress.monitoringRoutes.contains($0)
      }
    }
    return durations(latest).since(durations(baseline))
  }

  var finalityLatencies: LatencyBuckets {
    latest.metrics.histogram("swarmoracle_finality_delay_seconds")
      .since(baseline.metrics.histogram("swarmoracle_finality_delay_seconds"))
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
  /// The replication lag, in bundles.
  let lag: Int64?
  let sample: NodeSample?
  let progress: NodeProgress?

  var isAlive: Bool { state == "alive" }

  static let columns: [ReportField<TopMember>] = [
    ReportField("id") { .text($0.node) },
    ReportField("node", "NODE", .left) { .text($0.name) },
    ReportField("apiAddress") { .text($0.address) },
    ReportField("state", "STATE", .left) {
      ReportValue(
        .string($0.state), $0.state == "cut off" ? "unreachable" : $0.state,
        $0.isAlive ? .green : .red)
    },
    ReportField("role", "ROLE", .left) { .text($0.role) },
    ReportField("behindBundles", "LAG") { .number($0.lag) },
    ReportField("finalHeight", "HEIGHT") {
      .number($0.sample?.metrics["swarmoracle_finality_height"].flatMap { Int64(exactly: $0) })
    },
    ReportField("requestsPerSecond", "REQ/S") { .decimal($0.progress?.requests, 0) },
    ReportField("writesPerSecond", "WRITE/S") { .decimal($0.progress?.writes, 0) },
    ReportField("p99Milliseconds", "P99 MS") {
      .decimal($0.progress?.latencies.quantile(0.99).map { $0 * 1_000 }, 1)
    },
  ]
}
