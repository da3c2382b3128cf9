/// Strips the decoration that people and LLMs put around an answer: quotes, Markdown, TeX, `The
/// answer is`, and final punctuation.
///
/// Anything that could be part of the answer is kept: `...`, `5!`, `sort!`, `int?`, `__init__`,
/// `"a" or "b"`. Text in backticks is unchanged.
///
/// Runs in linear time: every iteration but the last strips something, and scans only up to the
/// next matching delimiter, or a suffix that it has not yet scanned.
enum BareText {
  /// List bullets, a leading equals sign, and the Spanish inverted exclamation mark.
  private static let leadingMarkers = ["* ", "= ", "\u{2022} ", "\u{a1}"].map { Array($0.utf8) }

  /// Strips a plain text; with `isPhrase`, also drops articles and normalizes it with `Phrase`.
  static func bytes(
    of text: some Collection<UInt8>, isPhrase: Bool = false
  ) -> ArraySlice<UInt8> {
    let plain = TeX.plain(ArraySlice(text))
    let (bare, isCode) = stripped(isPhrase ? Phrase.withoutPeriods(plain) : plain, isPhrase)
    if !isPhrase || isCode { return bare }
    let phrase = Phrase.bytes(of: bare)
    // Removing punctuation can expose more to strip.
    return phrase.elementsEqual(bare) ? bare : stripped(phrase, isPhrase).text
  }

  /// Strips a text until nothing changes, and reports whether it was a code span.
  private static func stripped(
    _ text: ArraySlice<UInt8>, _ isPhrase: Bool
  ) -> (text: ArraySlice<UInt8>, isCode: Bool) {
    var rest = text
    // The index at which the end is already fully stripped.
    var end: Int?
    while true {
      if let code = code(rest, isPhrase) { return (code, true) }
      var next = withoutPreamble(withoutLeadingMarker(withoutDelimiters(rest)))
      if isPhrase { next = withoutArticle(next) }
      if next.endIndex != end {
        next = withoutTrailingPunctuation(next)
        end = next.endIndex
      }
      if next.isEmpty || next.count == rest.count { return (rest, false) }
      rest = next
    }
  }

  /// Trims leading and trailing spaces.
  static func trimmed(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var rest = text.drop { $0 == 0x20 }
    while rest.last == 0x20 { rest.removeLast() }
    return rest
  }

  /// Collapses runs of spaces and trims both ends.
  static func collapsingSpaces(_ text: [UInt8]) -> ArraySlice<UInt8> {
    var result: [UInt8] = []
    result.reserveCapacity(text.count)
    for byte in text where byte != 0x20 || (result.last ?? 0x20) != 0x20 { result.append(byte) }
    return trimmed(result[...])
  }

  /// Returns the text after a lower-case ASCII prefix, matched case-insensitively.
  static func rest(of text: ArraySlice<UInt8>, after word: StaticString) -> ArraySlice<UInt8>? {
    let length = word.utf8CodeUnitCount
    guard text.count >= length else { return nil }
    let matches = word.withUTF8Buffer { word in
      zip(text, word).allSatisfy { $0 == $1 || (ASCII.isUppercase($0) && $0 + 32 == $1) }
    }
    return matches ? text.dropFirst(length) : nil
  }

  // MARK: Delimiters

  /// Returns the content of a code span; keeps the backticks if it would otherwise be stripped
  /// further.
  private static func code(
    _ text: ArraySlice<UInt8>, _ isPhrase: Bool
  ) -> ArraySlice<UInt8>? {
    guard text.first == 0x60, let code = inside(text) else { return nil }
    let folded = PlainText.folded(code)
    return bytes(of: folded, isPhrase: isPhrase).elementsEqual(folded) ? code : text
  }

  /// Returns the text between equally long runs of one delimiter, which must not occur inside.
  private static func inside(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    guard let delimiter = text.first, delimiter == text.last else { return nil }
    let opened = text.drop { $0 == delimiter }
    let inner = opened.prefix { $0 != delimiter }
    let close = opened[inner.endIndex...]
    let answer = trimmed(inner)
    guard !answer.isEmpty, close.count == text.count - opened.count,
      close.allSatisfy({ $0 == delimiter })
    else { return nil }
    return answer
  }

  private static func withoutDelimiters(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    guard let first = text.first else { return text }
    switch first {
    case 0x22 where text.count > 4 && text.lazy.filter({ $0 == 0x22 }).prefix(4).count == 3:
      // Hebrew abbreviations and inch marks contain an inner double quote.
      return text.last == 0x22 ? trimmed(text.dropFirst().dropLast()) : text
    case 0x22, 0x24, 0x27, 0x2a: return inside(text) ?? text
    case 0x5f:
      // Code identifiers are also wrapped in underscores; titles are capitalized.
      guard let title = inside(text), title.first.map(ASCII.isUppercase) == true,
        title.dropFirst().first.map(ASCII.isUppercase) == false
      else { return text }
      return title
    // open set: all other characters
    default: return text
    }
  }

  // MARK: Prefixes

  private static func withoutLeadingMarker(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    for marker in leadingMarkers where text.starts(with: marker) {
      return trimmed(text.dropFirst(marker.count))
    }
    let title = text.drop { $0 == 0x23 }
    if title.count < text.count, title.first == 0x20 { return trimmed(title) }
    let isListed = text.starts(with: [0x2d, 0x20]) && isListItem(text.dropFirst(2))
    return isListed ? text.dropFirst(2) : text
  }

  /// Whether a dash before `text` is a list bullet. Before a number, a variable or a function it is
  /// a minus sign: `- √2`, `- x`, `- kx`, `- ln 2`.
  private static func isListItem(_ text: ArraySlice<UInt8>) -> Bool {
    let text = rest(of: text, after: "a ") ?? text
    var word = text.prefix { $0 != 0x20 }
    while let last = word.last, ".,:;!?".utf8.contains(last) { word.removeLast() }
    let folded = PlainText.folded(word)
    let letters = String(decoding: folded, as: UTF8.self).unicodeScalars.map(\.value)
    guard letters.count > 1, letters.allSatisfy({ isLetter($0) || $0 == 0x2d || $0 == 0x27 }),
      functions[folded] == nil, NumberWords.parse(text) == nil
    else { return false }
    // Two lower-case letters may be a product; in Cyrillic and later blocks they are a word.
    return letters.count > 2 || word.contains(where: ASCII.isUppercase) || letters[0] >= 0x400
      || BooleanAnswer.recognizes(folded[...])
  }

  private static let functions = WordTable(
    "x sin cos tan cot sec csc sinh cosh tanh arcsin arccos arctan exp log sqrt inf infinity")

  /// Whether a scalar is a letter rather than a symbol, judged by Unicode block outside ASCII.
  private static func isLetter(_ scalar: UInt32) -> Bool {
    switch scalar {
    case 0x61...0x7a, 0xc0...0xd6, 0xd8...0xf6, 0xf8...0x2af, 0x370...0x1fff, 0x2c00...0x2dff,
      0x3040...0xd7ff, 0xf900...0xfdff, 0x20000...0x3ffff:
      true
    // open set: scalars outside the tables
    default: false
    }
  }

  /// Strips `Answer:`, `**Final answer:**`, `Ответ:` and the like.
  private static func withoutHeading(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let asterisks = text.prefix { $0 == 0x2a }.count
    let words = text.dropFirst(asterisks).prefix(48).prefix { $0 != 0x3a && $0 != 0x2a }
    let end = text[words.endIndex...].prefix { $0 == 0x3a || ($0 == 0x2a && asterisks > 0) }
    // The emphasis must end with these words.
    guard end.contains(0x3a), end.count(where: { $0 == 0x2a }) == asterisks,
      headings[PlainText.folded(trimmed(words))] != nil
    else { return text }
    return trimmed(text[end.endIndex...])
  }

  private static let headings = WordTable(
    """
    x answer ans the_answer my_answer final_answer the_final_answer my_final_answer correct_answer \
    the_correct_answer answer_is the_answer_is final_answer_is the_final_answer_is \
    the_correct_answer_is short_answer result solution
    x antwort lösung ergebnis réponse respuesta resposta risposta antwoord svar vastaus odpověď \
    odpowiedź ответ відповідь răspuns απάντηση cevap yanıt jawaban đáp_án trả_lời उत्तर الجواب \
    الإجابة پاسخ תשובה 答案 答 答え 回答 解答 정답 답 답변 คำตอบ
    """)

  /// Strips a heading, `The answer is`, `So the correct answer is` and the like.
  private static func withoutPreamble(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let body = rest(of: text, afterOneOf: connectives)
    let answer = withoutHeading(body)
    if answer.count < body.count { return answer }
    let afterQualifier = rest(
      of: rest(of: body, afterOneOf: ["the ", "my "]), afterOneOf: qualifiers)
    return rest(of: afterQualifier, after: "answer is ").map(trimmed) ?? text
  }

  private static func rest(
    of text: ArraySlice<UInt8>, afterOneOf words: [StaticString]
  ) -> ArraySlice<UInt8> {
    for word in words {
      if let rest = rest(of: text, after: word) { return rest }
    }
    return text
  }

  private static let connectives: [StaticString] = [
    "so ", "so, ", "thus ", "thus, ", "therefore ", "therefore, ", "hence ", "hence, ",
  ]
  private static let qualifiers: [StaticString] = ["final ", "correct ", "right "]

  private static func withoutArticle(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    if let noun = rest(of: text, after: "the ") { return noun }
    guard let noun = rest(of: text, after: "an ") ?? rest(of: text, after: "a ") else {
      return text
    }
    // `A 4` may be a name, and `A B` and `A and B` are two letters.
    let word = noun.prefix(while: ASCII.isLetter)
    let isConjunction = ["and", "or"].contains { PlainText.folded(word).elementsEqual($0.utf8) }
    return word.count > 1 && !isConjunction ? noun : text
  }

  // MARK: Suffixes

  private static func withoutTrailingPunctuation(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var rest = text
    while let last = rest.last {
      switch last {
      case 0x20, 0x2c, 0x2e, 0x3a, 0x3b: rest.removeLast()
      case 0x21:
        var word = rest
        while word.last == 0x21 { word.removeLast() }
        guard isExclamation(word) else { return rest }
        rest = word
      // open set: all other characters
      default: return rest
      }
    }
    return rest
  }

  /// Whether a `!` after `text` is an exclamation mark. After a number or a variable it is a
  /// factorial, and after a single lower-case ASCII word it is part of an identifier.
  private static func isExclamation(_ text: ArraySlice<UInt8>) -> Bool {
    text.count > 1 && text.suffix(2).allSatisfy(ASCII.isLetter)
      && (text.contains { $0 == 0x20 || $0 >= 0x80 || ASCII.isUppercase($0) }
        || BooleanAnswer.recognizes(text))
  }
}
