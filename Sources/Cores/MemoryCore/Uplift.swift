internal import Operations

/// How much better something goes with a memory than without it, by what was observed.
package struct Uplift: Hashable, Sendable {
  /// The difference of the means, in millionths.
  package let millionths: Int64
  /// How surely it is not chance, in millionths.
  package let confidenceMillionths: Int64
  /// Observations with the memory.
  package let with: Int64
  /// Observations without it.
  package let without: Int64
}

/// Sums over observations with and without a memory.
struct Effect {
  /// On each side, before anything is said of the difference.
  private static let least: Int64 = 5

  private struct Side {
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
    var spread: Int128 {
      let count = Int128(count)
      return max(0, squares - sum * sum / count) / ((count - 1) * count)
    }
  }

  private var with = Side()
  private var without = Side()

  mutating func add(_ observation: MemoryObservation, times: Int64) {
    if observation.isWith {
      with.add(observation.outcome.millionths, times: times)
    } else {
      without.add(observation.outcome.millionths, times: times)
    }
  }

  /// Welch's comparison of two means, by the normal distribution.
  var uplift: Uplift? {
    guard with.count >= Effect.least, without.count >= Effect.least else { return nil }
    let difference = with.mean - without.mean
    let spread = with.spread + without.spread
    // The square of the deviation in hundredths; without any spread every difference is sure.
    let square = spread == 0 ? Int128.max : difference * difference * 10_000 / spread
    return Uplift(
      millionths: Int64(difference), confidenceMillionths: difference == 0 ? 0 : sureness(square),
      with: with.count, without: without.count)
  }

  /// The share of a normal distribution within so many deviations, whose square it is given.
  private func sureness(_ square: Int128) -> Int64 {
    let place = Effect.within.firstIndex { Int128($0.hundredths * $0.hundredths) > square }
    return Effect.within[(place ?? Effect.within.count) - 1].share
  }

  /// Shares of the normal distribution within some deviations (Abramowitz and Stegun, table 26.1),
  /// in hundredths and millionths.
  private static let within: [(hundredths: Int64, share: Int64)] = [
    (0, 0), (25, 197_413), (50, 382_925), (75, 546_745), (100, 682_689), (125, 788_700),
    (150, 866_386), (175, 919_882), (200, 954_500), (225, 975_551), (250, 987_581),
    (275, 994_040), (300, 997_300), (325, 998_846), (350, 999_535), (400, 999_937),
  ]
}
