/// A unit as people write it: `km`, `kilometres`, `sq km`, `km/h`, `%`, `€`, `US$`.
///
/// Symbols are case-sensitive: `mW` and `MW`, `nm` and `Nm`. A few listed ones are not: `KM` is
/// `km`. A unit's canonical name parses back to that unit.
struct MeasureUnit: Equatable {
  /// The unit without its SI prefix.
  private(set) var base: [UInt8]
  /// The prefix's power of ten.
  private(set) var power = 0
  /// The canonical spelling.
  private(set) var name: [UInt8]

  /// Parses a unit; `nil` if it is unknown.
  init?(_ text: some Collection<UInt8>) {
    let text = BareText.trimmed(ArraySlice(text))
    // `M` means million, not metre.
    guard (1...64).contains(text.count), !text.elementsEqual([0x4d]) else { return nil }
    if let unit = MeasureUnit.factor(text) {
      self = unit
      return
    }
    guard let (numerator, denominator) = MeasureUnit.split(text),
      let numerator = MeasureUnit.factor(numerator),
      let denominator = MeasureUnit.factor(denominator)
    else { return nil }
    base = numerator.base + [0x2f] + denominator.base
    power = numerator.power - denominator.power
    name = numerator.name + [0x2f] + denominator.name
  }

  /// Parses a single symbol, not a quotient.
  init?(symbol text: ArraySlice<UInt8>) {
    guard let unit = MeasureUnit.symbol(text) ?? MeasureUnit.symbol(ignoringCase: text) else {
      return nil
    }
    self = unit
  }

  /// Parses a currency that precedes a number.
  init?(currency text: some Collection<UInt8>) {
    guard let base = MeasureUnit.currencies[PlainText.folded(text)] else { return nil }
    self.init(base: base)
  }

  /// Parses the unit after a number, or uses the currency before it. Fails if the unit is unknown,
  /// or if both are present and disagree; `$5 USD` is accepted.
  init?(_ text: ArraySlice<UInt8>, or currency: MeasureUnit?) {
    guard let unit = text.isEmpty ? currency : MeasureUnit(text),
      currency == nil || currency?.power(in: unit) != nil
    else { return nil }
    self = unit
  }

  private init(base: [UInt8], prefix: Prefix? = nil) {
    self.base = base
    power = prefix?.power ?? 0
    name = (prefix?.symbol ?? []) + base
  }

  /// Returns the power of ten that converts this unit to `other`; `nil` if their bases differ.
  func power(in other: MeasureUnit) -> Int? {
    if base == other.base { return power - other.power }
    // A shared currency sign means the question's currency.
    return MeasureUnit.signs[other.base] == base ? 0 : nil
  }

  // MARK: Parsing

  private struct Prefix {
    /// The accepted input spelling.
    let spelling: [UInt8]
    /// The canonical spelling.
    let symbol: [UInt8]
    let word: [UInt8]
    let power: Int
    /// The units that accept this prefix; `nil` for all.
    let bases: [[UInt8]]?

    init(
      _ spelling: String, as symbol: String? = nil, _ word: String, _ power: Int, _ bases: String...
    ) {
      self.spelling = Array(spelling.utf8)
      self.symbol = Array((symbol ?? spelling).utf8)
      self.word = Array(word.utf8)
      self.power = power
      self.bases = bases.isEmpty ? nil : bases.map { Array($0.utf8) }
    }

    func fits(_ base: [UInt8]) -> Bool { bases?.contains(base) ?? true }
  }

  private static let prefixes = [
    Prefix("k", "kilo", 3), Prefix("M", "mega", 6), Prefix("G", "giga", 9), Prefix("T", "tera", 12),
    // `Pm` is a time of day, and `Em` is not a unit in use.
    Prefix("P", "peta", 15, "B", "bit", "J", "W", "Wh", "Hz", "eV", "Pa", "Bq", "g"),
    Prefix("E", "exa", 18, "B", "bit", "J", "eV"), Prefix("Z", "zetta", 21, "B", "bit", "J"),
    Prefix("Y", "yotta", 24, "B", "bit"), Prefix("m", "milli", -3), Prefix("\u{3bc}", "micro", -6),
    Prefix("u", as: "\u{3bc}", "micro", -6), Prefix("n", "nano", -9), Prefix("p", "pico", -12),
    Prefix("f", "femto", -15, "m", "s"), Prefix("c", "centi", -2, "m", "g", "L"),
    Prefix("d", "deci", -1, "m", "g", "L"), Prefix("h", "hecto", 2, "m", "g", "L", "Pa"),
  ]
  /// Units that can be squared or cubed.
  private static let powerBases = WordTable("raisable m ft in yd mi s")

  /// Parses a unit that is not a quotient.
  private static func factor(_ text: ArraySlice<UInt8>) -> MeasureUnit? {
    simple(text) ?? squareOrCube(text)
  }

  private static func simple(_ text: ArraySlice<UInt8>) -> MeasureUnit? {
    symbol(text) ?? word(PlainText.folded(text)) ?? symbol(ignoringCase: text)
  }

  /// Parses a case-sensitive symbol with an optional prefix.
  private static func symbol(_ text: ArraySlice<UInt8>) -> MeasureUnit? {
    let text = spellings[text].map { $0[...] } ?? text
    if let base = symbols[text] { return MeasureUnit(base: base) }
    for prefix in prefixes where text.starts(with: prefix.spelling) {
      let rest = text.dropFirst(prefix.spelling.count)
      if let base = symbols[rest] ?? prefixedSymbols[rest], prefix.fits(base) {
        return MeasureUnit(base: base, prefix: prefix)
      }
    }
    return nil
  }

  private static func symbol(ignoringCase text: ArraySlice<UInt8>) -> MeasureUnit? {
    caseInsensitiveSymbols[PlainText.folded(text)].flatMap { symbol($0[...]) }
  }

  /// Parses a lower-case unit name, singular or plural.
  private static func word(_ text: [UInt8]) -> MeasureUnit? {
    let isPlural = text.count > 2 && text.last == 0x73
    for word in isPlural ? [text[...], text.dropLast()] : [text[...]] {
      if let base = units[word] ?? currencies[word] ?? unitNames[word] {
        return MeasureUnit(base: base)
      }
      for prefix in prefixes where word.starts(with: prefix.word) {
        if let base = unitNames[word.dropFirst(prefix.word.count)], prefix.fits(base) {
          return MeasureUnit(base: base, prefix: prefix)
        }
      }
    }
    return nil
  }

  /// Parses squares and cubes: `km²`, `km2`, `square kilometres`, `cu ft`.
  private static func squareOrCube(_ text: ArraySlice<UInt8>) -> MeasureUnit? {
    var rest: ArraySlice<UInt8>?
    var exponent = 0
    for (word, number) in [("square ", 2), ("sq ", 2), ("sq. ", 2), ("cubic ", 3), ("cu ", 3)]
      as [(StaticString, Int)] where rest == nil
    {
      rest = BareText.rest(of: text, after: word)
      exponent = number
    }
    if rest == nil, let last = text.last, last == 0x32 || last == 0x33 {
      exponent = Int(last - 0x30)
      let body = text.dropLast()
      rest = body.last == 0x5e ? body.dropLast() : body
    }
    guard let rest, var unit = simple(rest), powerBases[unit.base] != nil else { return nil }
    let end = [0x5e, UInt8(0x30 + exponent)]
    unit.base += end
    unit.name += end
    unit.power *= exponent
    return unit
  }

  private static func split(
    _ text: ArraySlice<UInt8>
  ) -> (above: ArraySlice<UInt8>, below: ArraySlice<UInt8>)? {
    let text = speeds[text].map { $0[...] } ?? text
    if let slash = text.firstIndex(of: 0x2f) {
      return (BareText.trimmed(text[..<slash]), BareText.trimmed(text[(slash + 1)...]))
    }
    for index in text.indices where text[index] == 0x20 {
      if let denominator = BareText.rest(of: text[index...], after: " per ") {
        return (text[..<index], denominator)
      }
    }
    return nil
  }
}
