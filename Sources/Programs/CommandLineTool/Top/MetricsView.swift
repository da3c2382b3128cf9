/// A node's `/metrics` output, indexed by metric name.
package struct MetricsView: Sendable {
  /// A value with its unparsed labels.
  package struct Sample: Sendable {
    /// The labels between their braces; empty without any.
    let labels: Substring
    let value: Double

    /// The value of a label that needs no escapes.
    func label(_ name: String) -> Substring? {
      for part in labels.split(separator: ",") where part.hasPrefix("\(name)=\"") {
        return part.dropFirst(name.utf8.count + 2).dropLast()
      }
      return nil
    }
  }

  private var samples: [Substring: [Sample]] = [:]

  /// Parses the Prometheus text format, skipping malformed lines.
  package init(_ text: String) {
    for line in text.split(separator: "\n") where !line.hasPrefix("#") {
      guard let end = line.lastIndex(of: " "), let value = Double(line[line.index(after: end)...])
      else { continue }
      let head = line[..<end]
      let brace = head.firstIndex(of: "{") ?? head.endIndex
      samples[head[..<brace], default: []].append(
        Sample(labels: head[brace...].dropFirst().dropLast(), value: value))
    }
  }

  /// The value of a metric without labels.
  package subscript(name: String) -> Double? { samples[name[...]]?.first?.value }

  /// Sums the series of a metric whose `label` passes the filter; `nil` if the node lacks the
  /// metric.
  package func sum(
    _ name: String, by label: String = "", where isIncluded: (Substring) -> Bool = { _ in true }
  ) -> Double? {
    samples[name[...]]?.reduce(0) { sum, sample in
      isIncluded(sample.label(label) ?? "") ? sum + sample.value : sum
    }
  }

  /// Merges the histograms of a metric whose `label` passes the filter.
  package func histogram(
    _ name: String, by label: String = "", where isIncluded: (Substring) -> Bool = { _ in true }
  ) -> LatencyBuckets {
    var durations = LatencyBuckets()
    for sample in samples["\(name)_bucket"] ?? [] where isIncluded(sample.label(label) ?? "") {
      guard let bound = sample.label("le").flatMap({ Double($0 == "+Inf" ? "inf" : $0) }) else {
        continue
      }
      durations.add(sample.value, upTo: bound)
    }
    return durations
  }
}

/// A cumulative histogram of durations.
package struct LatencyBuckets: Sendable {
  /// Cumulative counts by their bounds in seconds, ascending.
  private var buckets: [(bound: Double, count: Double)] = []

  package init() {}

  /// Adds `count` to the bucket with the upper bound `bound`.
  mutating func add(_ count: Double, upTo bound: Double) {
    let index = buckets.firstIndex { $0.bound >= bound } ?? buckets.count
    if index < buckets.count, buckets[index].bound == bound {
      buckets[index].count += count
    } else {
      buckets.insert((bound, count), at: index)
    }
  }

  /// Merges another node's histogram into this one.
  package mutating func add(_ other: LatencyBuckets) {
    for bucket in other.buckets { add(bucket.count, upTo: bucket.bound) }
  }

  /// Returns the observations since an earlier sample.
  package func since(_ baseline: LatencyBuckets) -> LatencyBuckets {
    var difference = self
    for bucket in baseline.buckets { difference.add(-bucket.count, upTo: bucket.bound) }
    return difference
  }

  /// Returns a quantile in seconds, interpolated linearly within its bucket; `nil` if the histogram
  /// is empty.
  package func quantile(_ fraction: Double) -> Double? {
    guard let total = buckets.last?.count, total > 0 else { return nil }
    let rank = fraction * total
    var previous = (bound: 0.0, count: 0.0)
    for bucket in buckets {
      if bucket.count >= rank, bucket.count > previous.count {
        // The +Inf bucket has only a lower bound.
        guard bucket.bound.isFinite else { return previous.bound }
        let ratio = (rank - previous.count) / (bucket.count - previous.count)
        return previous.bound + (bucket.bound - previous.bound) * max(0, ratio)
      }
      previous = bucket
    }
    return nil
  }
}
