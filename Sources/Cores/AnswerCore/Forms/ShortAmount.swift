/// The canonical form of a short answer that begins with a number.
///
/// Without a known unit, a number may be an identifier: `3.10` is not `3.1`, and `02134` is not
/// `2134`; only `42.0` is `42`, because programs print it that way. With a unit it is an amount:
/// `5.0 km` and `5 kilometres` are `5 km`, and `5 million` is `5000000`.
enum ShortAmount {
  static func bytes(of original: WrittenAmount) -> [UInt8]? {
    var amount = original
    var digits = digits(original.reading, original.literal)
    let power = amount.consumeExponent() ?? amount.consumePowerOfTen()
    let chain = power == nil ? consumeChain(&amount) : []
    let magnitude = chain.isEmpty ? amount.consumeMagnitude() : 0
    digits += chain
    // An ambiguous number cannot be scaled.
    let exact = exact(original.reading, power: (power ?? 0) + magnitude)
    guard exact != nil || (power == nil && magnitude == 0), chain.isEmpty || !original.isSpelledOut
    else { return nil }
    let isExact = chain.isEmpty && exact != nil
    if amount.rest.isEmpty && amount.currency == nil {
      if let power, magnitude == 0 { return scientific(original.reading, power) }
      return isExact && (magnitude > 0 || original.isSpelledOut) ? exact : digits
    }
    if isHour(original.reading, amount) { return time(digits, amount.rest) }
    // `12b` may be a house number, whereas `12 B` is twelve bytes.
    if !amount.hasSpace, amount.rest.count == 1, amount.rest.first.map({ $0 | 0x20 }) == 0x62 {
      return (magnitude > 0 || power != nil ? nil : digits).map { $0 + [0x62] }
    }
    // Text after a spelled-out number is either a unit or part of a name: `One Direction`.
    let rest = original.isSpelledOut ? PlainText.folded(amount.rest)[...] : amount.rest
    if nameSuffixes[rest] == nil, let unit = MeasureUnit(rest, or: amount.currency) {
      return (isExact ? exact ?? digits : digits) + [0x20] + foldingSingleLetter(unit.name)
    }
    guard amount.currency == nil, !original.isSpelledOut else { return nil }
    let number = (power != nil || magnitude > 0 ? exact : nil) ?? digits
    return words(after: number, amount.rest, hasSpace: amount.hasSpace)
  }

  // MARK: Digits

  /// Consumes numbers joined by operators, as in `10-20`, `16:9` and `1/2`.
  private static func consumeChain(_ amount: inout WrittenAmount) -> [UInt8] {
    var chain: [UInt8] = []
    while let (sign, reading, literal) = amount.consumeNumber() {
      chain += [sign] + digits(reading, literal)
    }
    return chain
  }

  /// Returns a number's digits as written, without thousands separators. An ambiguous number is
  /// unchanged.
  private static func digits(_ reading: WrittenNumber.Reading, _ literal: [UInt8]) -> [UInt8] {
    guard case .number(let number) = reading else { return literal }
    let isInteger = number.fraction.count < 3 && number.fraction.allSatisfy { $0 == 0x30 }
    let digits = number.integer + (isInteger ? [] : [0x2e] + number.fraction)
    let isZero = digits.allSatisfy { $0 == 0x30 || $0 == 0x2e }
    return (number.isNegative && !isZero ? [0x2d] : []) + digits
  }

  private static func exact(_ reading: WrittenNumber.Reading, power: Int) -> [UInt8]? {
    guard case .number(let number) = reading else { return nil }
    return ExactNumber(number, power: power)?.text
  }

  /// Formats `602 × 10^21` as `6.02e23`. It stays distinct from the expanded number, because a
  /// question may ask for scientific notation.
  private static func scientific(_ reading: WrittenNumber.Reading, _ power: Int) -> [UInt8]? {
    guard case .number(let number) = reading else { return nil }
    return ExactNumber(number, power: power)?.scientificText
  }

  // MARK: Times

  /// Whether the amount is an hour followed by `am` or `pm`; `53 pm` means picometres.
  private static func isHour(
    _ reading: WrittenNumber.Reading, _ amount: WrittenAmount
  ) -> Bool {
    guard case .number(let number) = reading, amount.currency == nil, !number.isNegative,
      number.integer.count < 3, amount.rest.count == 2, amount.rest.last.map({ $0 | 0x20 }) == 0x6d,
      let letter = amount.rest.first.map({ $0 | 0x20 }), letter == 0x61 || letter == 0x70
    else { return false }
    return (1...12).contains(number.integer.reduce(0) { $0 * 10 + Int($1 - 0x30) })
  }

  /// Formats `07:00 PM` as `7 pm`.
  private static func time(_ digits: [UInt8], _ meridiem: ArraySlice<UInt8>) -> [UInt8] {
    let isOnTheHour = digits.count > 3 && digits.suffix(3).elementsEqual(":00".utf8)
    return digits.dropLast(isOnTheHour ? 3 : 0).drop { $0 == 0x30 } + [0x20]
      + PlainText.folded(meridiem)
  }

  // MARK: Suffixes

  /// Suffixes that are as likely part of a name as a unit: `12A`, `5.10c`.
  private static let nameSuffixes = WordTable("x A B C F a b c f")

  /// Case-folds a one-letter unit, as in `60W` and `5G`, except `B`: bytes are not bits.
  private static func foldingSingleLetter(_ name: [UInt8]) -> [UInt8] {
    name.count == 1 && name != [0x42] ? PlainText.folded(name) : name
  }

  /// Canonicalizes a number followed by words: `39 steps`, `5 MW of power`.
  private static func words(
    after digits: [UInt8], _ rest: ArraySlice<UInt8>, hasSpace: Bool
  ) -> [UInt8]? {
    // In lower case it would be another unit.
    if rest.count > 1, MeasureUnit(PlainText.folded(rest)) != nil { return digits + [0x20] + rest }
    let first = rest.prefix(while: ASCII.isLetter)
    let others = rest.dropFirst(first.count)
    guard !first.isEmpty, others.isEmpty || others.first == 0x20 else { return nil }
    // `2x 10` is not the canonical spacing of an operator between numbers.
    let isOperator = ["x", "\u{d7}", "to"].contains { first.elementsEqual($0.utf8) }
    if isOperator, others.dropFirst().first.map(ASCII.isDigit) == true { return nil }
    let isOrdinal = !hasSpace && ordinals[PlainText.folded(first)] != nil
    let normalized = word(first, isAlone: others.isEmpty) + PlainText.folded(others)
    let isUnit = !others.isEmpty && MeasureUnit(normalized) != nil
    return digits + (isOrdinal ? [] : [0x20]) + (isUnit ? Array(rest) : normalized)
  }

  /// Case-insensitive suffixes that could be mistaken for units: `1ST`, `500 BC`.
  private static let ordinals = WordTable("x st nd rd th")
  private static let eras = WordTable("x ad bc ce")
  private static let meridiems = WordTable("x am pm")

  /// Lowercases a word after a number, unless that could change a unit: even in unknown units, case
  /// distinguishes milli from mega.
  private static func word(_ word: ArraySlice<UInt8>, isAlone: Bool) -> [UInt8] {
    // Lowercasing `M` would turn a million into a metre.
    if word.count == 1 {
      let keepsCase = word.first == 0x4d || (isAlone && word.first == 0x42)
      return keepsCase ? Array(word) : PlainText.folded(word)
    }
    let folded = PlainText.folded(word)
    if let unit = MeasureUnit(symbol: word) { return foldingSingleLetter(unit.name) }
    let hasCapitalInside = zip(word, word.dropFirst()).contains {
      !ASCII.isUppercase($0) && ASCII.isUppercase($1)
    }
    let isWord = ordinals[folded] != nil || eras[folded] != nil
    if isWord || (!isAlone && meridiems[folded] != nil) { return folded }
    let isSymbol =
      isAlone && word.allSatisfy({ $0 < 0x80 })
      && (word.count == 2 || (word.count < 5 && hasCapitalInside))
    return isSymbol || (!isAlone && MeasureUnit(folded) != nil) ? Array(word) : folded
  }
}
