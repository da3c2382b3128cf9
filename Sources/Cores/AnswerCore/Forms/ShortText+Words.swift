/// The canonical form of free text.
extension ShortText {
  /// Returns the lower-cased words of a text of any length, without prose punctuation.
  ///
  /// Significant punctuation is kept: `x != 5`, `!ready`, `2 * 3`, `A*`, `5'`, `n!`, `f(x)`,
  /// `__init__`, and the brackets of `2 * (3 + 4)`.
  static func words(of text: String) -> [UInt8] {
    let folded = PlainText.folded(PlainText.bytes(of: text))
    var words = folded.split(separator: 0x20)[...]
    // French puts a space before the final punctuation mark.
    while let last = words.last, last.allSatisfy(isPunctuation) { words.removeLast() }
    var stripper = PunctuationStripper(words)
    var result: [UInt8] = []
    for (index, word) in words.enumerated() {
      let bare = stripper.strip(from: word, at: index)
      if bare.isEmpty { continue }
      if !result.isEmpty { result.append(0x20) }
      result += bare
    }
    return result.isEmpty ? folded : result
  }

  fileprivate static func isPunctuation(_ byte: UInt8) -> Bool {
    "\"'()*`,;:?!.".utf8.contains(byte)
  }
}

/// Strips prose punctuation from the words of a text, and keeps significant punctuation.
private struct PunctuationStripper {
  /// The index of the last word that ends in `*`; a later leading `*` is an operator, not emphasis.
  private let lastAsterisk: Int?
  /// Whether the text has infix operators, which make parentheses significant.
  private let isFormula: Bool
  /// The opening punctuation stripped so far.
  private var openers: [UInt8] = []
  /// The number of open parentheses that are part of a word: `f(x, y)` closes in its second word.
  private var depth = 0

  init(_ words: ArraySlice<ArraySlice<UInt8>>) {
    lastAsterisk =
      words.enumerated().reversed().first { _, word in
        !word.allSatisfy(ShortText.isPunctuation)
          && word.last { $0 == 0x2a || !ShortText.isPunctuation($0) } == 0x2a
      }?.offset
    isFormula = words.contains { word in
      word.allSatisfy("+-*/=<>^".utf8.contains)
        || ["\u{d7}", "\u{f7}", "\u{b7}"].contains { word.elementsEqual($0.utf8) }
    }
  }

  /// Returns a word without prose punctuation; empty if nothing else remains.
  mutating func strip(from word: ArraySlice<UInt8>, at index: Int) -> ArraySlice<UInt8> {
    if word.allSatisfy(ShortText.isPunctuation) {
      let isOperator = word.contains { "*:?!".utf8.contains($0) || (isFormula && isBracket($0)) }
      return isOperator ? word : []
    }
    var rest = word
    while let first = rest.first, isOpening(first, before: rest.dropFirst().first, at: index) {
      if !openers.contains(first) { openers.append(first) }
      rest.removeFirst()
    }
    let isCall = rest.contains(0x28)
    while let last = rest.last, !(isCall && last == 0x29),
      isClosing(last, after: rest.dropLast())
    {
      rest.removeLast()
    }
    depth = max(depth + rest.count { $0 == 0x28 } - rest.count { $0 == 0x29 }, 0)
    return rest
  }

  private func isOpening(_ byte: UInt8, before next: UInt8?, at index: Int) -> Bool {
    switch byte {
    case 0x22, 0x27, 0x60, 0x2c, 0x3b: true
    case 0x28: !isFormula && depth == 0
    case 0x2a: index <= lastAsterisk ?? -1
    case 0x3a, 0x3f: next.map { ASCII.isLetter($0) || ASCII.isDigit($0) } == true
    // open set: all other characters
    default: false
    }
  }

  private func isClosing(_ byte: UInt8, after word: ArraySlice<UInt8>) -> Bool {
    switch byte {
    case 0x60, 0x2c, 0x3b, 0x3a, 0x3f, 0x2e: true
    case 0x2a: openers.contains(byte)
    case 0x22, 0x27: openers.contains(byte) || !endsInOperand(word)
    case 0x21: !endsInOperand(word)
    case 0x29: !isFormula && depth == 0
    // open set: all other characters
    default: false
    }
  }

  /// Whether a text ends in a number, a variable or a bracket, after which `!` is a factorial, and
  /// quotes are feet and inches.
  private func endsInOperand(_ word: ArraySlice<UInt8>) -> Bool {
    guard let last = word.last else { return false }
    return ASCII.isDigit(last) || isBracket(last)
      || (ASCII.isLetter(last) && word.dropLast().last.map(ASCII.isLetter) != true)
  }

  private func isBracket(_ byte: UInt8) -> Bool { byte == 0x28 || byte == 0x29 }
}
