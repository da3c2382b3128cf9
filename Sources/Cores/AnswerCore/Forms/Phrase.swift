/// Normalizes optional punctuation and spacing in a plain text: `Washington, D.C.` is `Washington
/// DC`, `J. R. R. Tolkien` is `JRR Tolkien`, `10 – 20` and `10 to 20` are `10-20`, and `Tom &
/// Jerry` is `Tom and Jerry`.
enum Phrase {
  static func bytes(of text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    guard text.contains(0x20), !mayBeCode(text) else { return text }
    let words = text.split(separator: 0x20)
    var result: [UInt8] = []
    result.reserveCapacity(text.count)
    // Whether the next word follows without a space.
    var omitsSpace = true
    var wasInitial = false
    for (index, word) in words.enumerated() {
      let next = index + 1 < words.count ? words[index + 1] : nil
      if let next, let infixOperator = infixOperator(word, between: result.last, next.first) {
        result.append(infixOperator)
        (omitsSpace, wasInitial) = (true, false)
        continue
      }
      if let next, word.elementsEqual([0x26]), index > 0, isFullWord(words[index - 1]),
        isFullWord(next)
      {
        result += " and".utf8
        (omitsSpace, wasInitial) = (false, false)
        continue
      }
      let isInitial = isInitial(word)
      let isInInitialsRun = isInitial && (wasInitial || next.map(self.isInitial) == true)
      if !omitsSpace && !(isInitial && wasInitial) { result.append(0x20) }
      // Final punctuation is stripped later, and `A. Smith` must not become `a smith`.
      let isName =
        isInitial && (index == 0 || !omitsSpace) && word[word.startIndex] | 0x20 == 0x61
      result += (next == nil || isName) && !isInInitialsRun ? word : withoutPunctuation(word)
      (omitsSpace, wasInitial) = (false, isInitial)
    }
    return result[...]
  }

  private static func mayBeCode(_ text: ArraySlice<UInt8>) -> Bool {
    text.contains { $0 == 0x60 || $0 == 0x5c || $0 == 0x7b }
  }

  // MARK: Operators

  /// Returns the operator that a word denotes, if the spaces around it are insignificant; `nil` for
  /// an ordinary word.
  private static func infixOperator(
    _ word: ArraySlice<UInt8>, between before: UInt8?, _ after: UInt8?
  ) -> UInt8? {
    guard let before, let after, let first = word.first, word.count <= 2 else { return nil }
    let areNumbers = ASCII.isDigit(before) && ASCII.isDigit(after)
    if word.count == 2 {
      if word.elementsEqual("\u{d7}".utf8) { return areNumbers ? 0x78 : nil }
      return areNumbers && word.elementsEqual("to".utf8) ? 0x2d : nil
    }
    switch first {
    case 0x2d, 0x3a: return areNumbers ? first : nil
    case 0x58, 0x78: return areNumbers ? 0x78 : nil
    case 0x2a, 0x2b, 0x2f, 0x3d:
      let isAlphanumeric = { (byte: UInt8) in ASCII.isLetter(byte) || ASCII.isDigit(byte) }
      return isAlphanumeric(before) && (isAlphanumeric(after) || (first == 0x3d && after == 0x2d))
        ? first : nil
    // open set: all other characters
    default: return nil
    }
  }

  /// Whether `&` next to this word means `and`; between single letters it may be code.
  private static func isFullWord(_ word: ArraySlice<UInt8>) -> Bool {
    let word = withoutPunctuation(word)
    return word.count > 1 && word.prefix(2).allSatisfy(ASCII.isLetter)
      && word.suffix(2).allSatisfy(ASCII.isLetter)
  }

  // MARK: Periods

  /// Strips trailing punctuation from a non-final word.
  private static func withoutPunctuation(_ word: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var rest = word
    while let last = rest.last, ".,;".utf8.contains(last) { rest.removeLast() }
    return rest.last.map(ASCII.isLetter) == true ? rest : word
  }

  private static func isInitial(_ word: ArraySlice<UInt8>) -> Bool {
    word.count == 2 && word.last == 0x2e
      && word.first.map { $0 < 0x80 && ASCII.isLetter($0) } == true
  }

  /// Removes the periods between single letters: `U.S.A.` becomes `USA`, and `p.m.` becomes `pm`.
  static func withoutPeriods(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    guard text.contains(0x2e), !mayBeCode(text) else { return text }
    let isWordByte = { (byte: UInt8) in byte == 0x2e || ASCII.isLetter(byte) }
    var result: [UInt8] = []
    var rest = text
    while let first = rest.first {
      let part = rest.prefix { isWordByte($0) == isWordByte(first) }
      rest = rest.dropFirst(part.count)
      if isAbbreviation(part) { result += part.filter { $0 != 0x2e } } else { result += part }
    }
    return result[...]
  }

  /// Whether a word is a dotted abbreviation of several letters. Lower-case `a.b` may be code.
  private static func isAbbreviation(_ word: ArraySlice<UInt8>) -> Bool {
    word.count > 2
      && word.enumerated().allSatisfy { index, byte in
        index.isMultiple(of: 2)
          ? ASCII.isUppercase(byte) || (byte < 0x80 && ASCII.isLetter(byte) && word.last == 0x2e)
          : byte == 0x2e
      }
  }
}
