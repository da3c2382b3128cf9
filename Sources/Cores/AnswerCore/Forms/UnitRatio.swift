/// The conversion factor between two units: `numerator / denominator × 10^power`.
struct UnitRatio: Equatable {
  var numerator: UInt64 = 1
  var denominator: UInt64 = 1
  var power = 0

  /// The largest term that `ExactNumber.scaled` accepts.
  private static let termMax: UInt64 = 100_000_000_000_000_000

  /// The product of two ratios; `nil` when its terms are too large.
  fileprivate func times(_ other: UnitRatio) -> UnitRatio? {
    guard numerator <= UnitRatio.termMax / other.numerator,
      denominator <= UnitRatio.termMax / other.denominator
    else {
      return nil
    }
    return UnitRatio(
      numerator: numerator * other.numerator, denominator: denominator * other.denominator,
      power: power + other.power)
  }

  fileprivate var inverse: UnitRatio {
    UnitRatio(numerator: denominator, denominator: numerator, power: -power)
  }
}

extension MeasureUnit {
  /// Units that are defined as an exact multiple of a metric one. Months and years are not.
  private static let definitions: [(name: String, base: String, factor: UInt64, power: Int)] = [
    ("min", "s", 60, 0), ("h", "s", 3_600, 0), ("day", "s", 86_400, 0), ("week", "s", 604_800, 0),
    ("in", "m", 254, -4), ("ft", "m", 3_048, -4), ("yd", "m", 9_144, -4),
    ("mi", "m", 1_609_344, -3), ("lb", "g", 45_359_237, -5), ("oz", "g", 28_349_523_125, -9),
    ("tonne", "g", 1, 6), ("ha", "m^2", 1, 4), ("L", "m^3", 1, -3), ("B", "bit", 8, 0),
    ("Wh", "J", 3_600, 0), ("cal", "J", 4_184, -3), ("bar", "Pa", 1, 5),
  ]

  /// The conversion factor from this unit to another; `nil` when they measure different things.
  func ratio(to other: MeasureUnit) -> UnitRatio? {
    if let power = power(in: other) { return UnitRatio(power: power) }
    guard let source = metric, let target = other.metric, source.base == target.base else {
      return nil
    }
    return source.ratio.times(target.ratio.inverse)
  }

  /// The unit as a multiple of metric ones without prefixes.
  private var metric: (base: [UInt8], ratio: UnitRatio)? {
    var result: (base: [UInt8], ratio: UnitRatio?) = ([], UnitRatio(power: power))
    for (index, factor) in base.split(separator: 0x2f).enumerated() {
      let name = factor.prefix { $0 != 0x5e }
      let exponent = factor[name.endIndex...]
      let definition = MeasureUnit.definitions.first { $0.name.utf8.elementsEqual(name) }
      result.base +=
        (index > 0 ? [0x2f] : []) + (definition.map { Array($0.base.utf8) } ?? Array(name))
      result.base += exponent
      let ratio = UnitRatio(numerator: definition?.factor ?? 1, power: definition?.power ?? 0)
      for _ in 0..<(exponent.last.map { Int($0) - 0x30 } ?? 1) {
        result.ratio = result.ratio?.times(index > 0 ? ratio.inverse : ratio)
      }
    }
    return result.ratio.map { (result.base, $0) }
  }

  /// A hash that is equal for all spellings of a unit, and for a currency and its sign: `$` and
  /// `USD`.
  var hash: UInt32 {
    let isPlain = ["USD", "JPY"].contains { $0.utf8.elementsEqual(name) }
    return AnswerWord.hash(isPlain ? MeasureUnit.signs[name] ?? name : name)
  }
}
