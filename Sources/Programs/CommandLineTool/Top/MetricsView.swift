/// What a node exposes at `/metrics`, to be looked up by name.
package struct MetricsView: Sendable {
  /// A number with its labels, as they are written.
  package struct Sample: Sendable {
    /// The labels between their braces; empty without any.
    let labels: Substring
    /// The number.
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

  /// Reads the text format of Prometheus; lines that are none are passed over.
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

  /// The number under a name without labels.
  package subscript(name: String) -> Double? { samples[name[...]]?.first?.value }

  /// The sum of the numbers under a name, of those that `isWanted` takes by a label; `nil` when the
  /// node does not know the name.
  package func sum(
    _ name: String, by label: String = "", where isWanted: (Substring) -> Bool = { _ in true }
  ) -> Double? {
    samples[name[...]]?.reduce(0) { sum, sample in
      isWanted(sample.label(label) ?? "") ? sum + sample.value : sum
    }
  }

  /// The buckets of all histograms under a name, put together, of those that `isWanted` takes by a
  /// label.
  package func histogram(
    _ name: String, by label: String = "", where isWanted: (Substring) -> Bool = { _ in true }
  ) -> MeasuredDurations {
    var durations = MeasuredDurations()
    for sample in samples["\(name)_bucket"] ?? [] where isWanted(sample.label(label) ?? "") {
      guard let bound = sample.label("le").flatMap({ Double($0 == "+Inf" ? "inf" : $0) }) else {
        continue
      }
      durations.add(sample.value, upTo: bound)
    }
    return durations
  }
}

/// How many durations were at most how long.
package struct MeasuredDurations: Sendable {
  /// Cumulative counts by their bounds in seconds, ascending.
  private var buckets: [(bound: Double, count: Double)] = []

  package init() {}

  /// Counts durations of which another histogram says that they were at most so long.
  mutating func add(_ count: Double, upTo bound: Double) {
    let place = buckets.firstIndex { $0.bound >= bound } ?? buckets.count
    if place < buckets.count, buckets[place].bound == bound {
      buckets[place].count += count
    } else {
      buckets.insert((bound, count), at: place)
    }
  }

  /// Puts those of another node beside these.
  package mutating func add(_ other: MeasuredDurations) {
    for bucket in other.buckets { add(bucket.count, upTo: bucket.bound) }
  }

  /// Those that came since an earlier look.
  package func since(_ earlier: MeasuredDurations) -> MeasuredDurations {
    var difference = self
    for bucket in earlier.buckets { difference.add(-bucket.count, upTo: bucket.bound) }
    return difference
  }

  /// How long all but a share took at most, in seconds, as if those of one bucket were spread
  /// evenly; `nil` without any.
  package func quantile(_ share: Double) -> Double? {
    guard let total = buckets.last?.count, total > 0 else { return nil }
    let wanted = share * total
    var below = (bound: 0.0, count: 0.0)
    for bucket in buckets {
      if bucket.count >= wanted, bucket.count > below.count {
        // Of the longest only their least is known.
        guard bucket.bound.isFinite else { return below.bound }
        let part = (wanted - below.count) / (bucket.count - below.count)
        return below.bound + (bucket.bound - below.bound) * max(0, part)
      }
      below = bucket
    }
    return nil
  }
}
