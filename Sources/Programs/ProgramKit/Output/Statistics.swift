/// Percentiles and medians of measurements.
package enum Statistics {
  /// Returns the nearest-rank percentile of sorted values; `permille` is 990 for p99.
  package static func percentile<Value>(_ permille: Int, of sorted: [Value]) -> Value? {
    precondition((1...1_000).contains(permille), "an invalid quantile of \(permille) per mille")
    return sorted.isEmpty ? nil : sorted[(sorted.count * permille + 999) / 1_000 - 1]
  }

  /// Returns the median: the mean of the middle two for an even count, and 0 for no values.
  package static func median(_ numbers: [Double]) -> Double {
    let sorted = numbers.sorted()
    guard !sorted.isEmpty else { return 0 }
    let middle = sorted.count / 2
    return sorted.count % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2
  }
}
