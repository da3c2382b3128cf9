internal import Primitives

extension TimeSpan {
  /// Returns a fraction of this duration; divides first to avoid overflow.
  func fraction(_ numerator: UInt64, of denominator: UInt64) -> TimeSpan {
    TimeSpan(nanoseconds: nanoseconds / denominator) * numerator
  }

  /// Returns a random duration between zero and this one.
  func randomFraction(with random: inout Xoshiro256) -> TimeSpan {
    TimeSpan(nanoseconds: random.next(in: 0...nanoseconds))
  }
}

/// Returns the earlier of two instants, where `nil` means never.
func earlier(_ left: Instant?, _ right: Instant?) -> Instant? {
  guard let left else { return right }
  guard let right else { return left }
  return min(left, right)
}
