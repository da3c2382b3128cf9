/// A proportion, such as correct answers out of all answers, with its confidence interval.
package struct Share: Hashable, Sendable {
  /// The numerator.
  package let part: Int
  /// The denominator.
  package let total: Int

  package init(_ part: Int, of total: Int) {
    precondition(part >= 0 && part <= total, "\(part) of \(total)")
    self.part = part
    self.total = total
  }

  /// The share in tenths of a percent, rounded; 0 if the denominator is 0.
  package var permille: Int { total == 0 ? 0 : (part * 2_000 + total) / (2 * total) }

  /// The 95 % Wilson score interval (Wilson 1927), in tenths of a percent.
  package var interval: ClosedRange<Int> {
    guard total > 0 else { return 0...1_000 }
    let share = Double(part) / Double(total)
    let count = Double(total)
    let zSquared = 1.959_964 * 1.959_964
    let center = share + zSquared / (2 * count)
    let margin = (zSquared * (share * (1 - share) / count + zSquared / (4 * count * count)))
      .squareRoot()
    let bounds = [center - margin, center + margin].map { bound in
      min(max(Int((1_000 * bound / (1 + zSquared / count)).rounded()), 0), 1_000)
    }
    return bounds[0]...bounds[1]
  }

  /// The interval, formatted for display.
  package var intervalText: String {
    "\(Share.tenths(interval.lowerBound)) to \(Share.tenths(interval.upperBound)) %"
  }

  /// Formats a number of tenths as a decimal.
  static func tenths(_ number: Int) -> String { "\(number / 10).\(number % 10)" }
}

extension Share: CustomStringConvertible {
  /// The share in percent.
  package var description: String { "\(Share.tenths(permille)) %" }
}
