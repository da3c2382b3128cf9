internal import Operations

/// The observed improvement in outcomes with a memory compared to without it.
package struct Uplift: Hashable, Sendable {
  /// The difference of the means, in millionths.
  package let millionths: Int64
  /// The confidence that the difference is not chance, in millionths.
  package let confidenceMillionths: Int64
  /// Observations with the memory.
  package let with: Int64
  /// Observations without it.
  package let without: Int64
}

/// Sums over observations with and without a memory.
struct UpliftEstimator {
  /// The minimum number of observations in each group.
  private static let samplesMin: Int64 = 5

  private struct Sample {
    var count: Int64 = 0
    var sum: Int128 = 0
    var squares: Int128 = 0

    mutating func add(_ value: Int64, times: Int64) {
      count += times
      sum += Int128(times) * Int128(value)
      squares += Int128(times) * Int128(value) * Int128(value)
    }

    var mean: Int128 { sum / Int128(count) }
    /// The variance of the mean, in millionths squared.
    var variance: Int128 {
      let count = Int128(count)
      return max(0, squares - sum * sum / count) / ((count - 1) * count)
    }
  }

  private var treatment = Sample()
  private var control = Sample()

  mutating func add(_ observation: MemoryObservation, times: Int64) {
    if observation.isSourcePresent {
      treatment.add(observation.outcome.millionths, times: times)
    } else {
      control.add(observation.outcome.millionths, times: times)
    }
  }

  /// Welch's test of the two means, with a normal approximation.
  var uplift: Uplift? {
    guard treatment.count >= UpliftEstimator.samplesMin, control.count >= UpliftEstimator.samplesMin
    else { return nil }
    let difference = treatment.mean - control.mean
    let variance = treatment.variance + control.variance
    // The square of the z-score in hundredths. With zero variance, any difference is significant.
    let zSquared = variance == 0 ? Int128.max : difference * difference * 10_000 / variance
    return Uplift(
      millionths: Int64(difference),
      confidenceMillionths: difference == 0 ? 0 : confidence(zSquared),
      with: treatment.count, without: control.count)
  }

  /// Returns the two-sided normal probability for a squared z-score, in millionths.
  private func confidence(_ zSquared: Int128) -> Int64 {
    let index = UpliftEstimator.normalTable.firstIndex {
      Int128($0.hundredths * $0.hundredths) > zSquared
    }
    return UpliftEstimator.normalTable[(index ?? UpliftEstimator.normalTable.count) - 1].millionths
  }

  /// Z-scores in hundredths with their two-sided normal probabilities in millionths (Abramowitz and
  /// Stegun, table 26.1).
  private static let normalTable: [(hundredths: Int64, millionths: Int64)] = [
    (0, 0), (25, 197_413), (50, 382_925), (75, 546_745), (100, 682_689), (125, 788_700),
    (150, 866_386), (175, 919_882), (200, 954_500), (225, 975_551), (250, 987_581),
    (275, 994_040), (300, 997_300), (325, 998_846), (350, 999_535), (400, 999_937),
  ]
}
