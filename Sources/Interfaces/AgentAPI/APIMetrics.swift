internal import ServiceKit

/// Counts and durations per route, in flat arrays that never grow.
struct APIMetrics {
  /// The route index of requests that match no route.
  static let noRoute = -1
  /// The upper bounds of the duration buckets; a final bucket is unbounded.
  static let boundsMicroseconds: [UInt64] = [
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 1_000_000,
    5_000_000, 30_000_000,
  ]
  private static let classCount = 5

  private let routes: Int
  private var responses: [UInt64]
  private var buckets: [UInt64]
  private var durationSums: [UInt64]

  init(routes: Int) {
    self.routes = routes
    responses = Array(repeating: 0, count: (routes + 1) * APIMetrics.classCount)
    buckets = Array(
      repeating: 0, count: (routes + 1) * (APIMetrics.boundsMicroseconds.count + 1))
    durationSums = Array(repeating: 0, count: routes + 1)
  }

  /// Records one response.
  mutating func count(route: Int, status: Int, microseconds: UInt64) {
    precondition((100..<600).contains(status), "status \(status)")
    let slot = route + 1
    responses[slot * APIMetrics.classCount + status / 100 - 1] += 1
    let bounds = APIMetrics.boundsMicroseconds
    let bucket = bounds.firstIndex { microseconds <= $0 } ?? bounds.count
    buckets[slot * (bounds.count + 1) + bucket] += 1
    durationSums[slot] &+= microseconds
  }

  /// Writes all metrics; families without a sample are declared too.
  func write(into text: inout MetricsText, names: [String]) {
    precondition(names.count == routes, "\(names.count) names for \(routes) routes")
    text.family(
      "swarmoracle_http_requests_total", .counter,
      "Agent API requests, by route and status class.")
    for slot in 0...routes {
      let name = slot == 0 ? "none" : names[slot - 1]
      for index in 0..<APIMetrics.classCount {
        let count = responses[slot * APIMetrics.classCount + index]
        if count > 0 { text.sample(count, [("route", name), ("status", "\(index + 1)xx")]) }
      }
    }
    text.family(
      "swarmoracle_http_request_duration_seconds", .histogram,
      "Time from a complete request to its response, by route.")
    let width = APIMetrics.boundsMicroseconds.count + 1
    for slot in 0...routes {
      let counts = Array(buckets[slot * width..<(slot + 1) * width])
      guard counts.contains(where: { $0 > 0 }) else { continue }
      text.histogram(
        counts: counts, boundsMicroseconds: APIMetrics.boundsMicroseconds,
        sumMicroseconds: durationSums[slot], [("route", slot == 0 ? "none" : names[slot - 1])])
    }
    writeTotals(into: &text)
  }

  /// Writes the totals over all routes, under the names that third-party dashboards expect.
  private func writeTotals(into text: inout MetricsText) {
    text.family("aragora_request_total", .counter, "Requests, by status class.")
    for index in 0..<APIMetrics.classCount {
      let count = stride(from: index, to: responses.count, by: APIMetrics.classCount)
        .reduce(0) { $0 + responses[$1] }
      if count > 0 { text.sample(count, [("status", "\(index + 1)xx")]) }
    }
    text.family(
      "aragora_request_duration_seconds", .histogram, "Time from a request to its response.")
    let width = APIMetrics.boundsMicroseconds.count + 1
    let counts = (0..<width).map { bucket in
      stride(from: bucket, to: buckets.count, by: width).reduce(0) { $0 + buckets[$1] }
    }
    text.histogram(
      counts: counts, boundsMicroseconds: APIMetrics.boundsMicroseconds,
      sumMicroseconds: durationSums.reduce(0, &+), [])
  }
}
