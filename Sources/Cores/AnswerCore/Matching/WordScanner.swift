/// A tokenizer that splits plain text into `AnswerWord`s. O(length).
struct WordScanner {

  private(set) var words: [AnswerWord] = []
  /// The text of each number with its currency and unit, by the index of its word.
  private var amounts: [(word: Int, text: ArraySlice<UInt8>)] = []
  /// Whether the text has more words than were scanned.
  private(set) var isTruncated = false

  private let readsWholeAnswer: Bool
  private let text: ArraySlice<UInt8>
  private var chunks: ArraySlice<ArraySlice<UInt8>>
  /// The flags of the next word.
  private var pendingFlags: AnswerWord.Flags = .startsSentence
  private var isInParentheses = false
  /// Open brackets of a formula, in which every word counts: `O(n log n)`.
  private var depth = 0
  /// The opening quotes and asterisks seen so far.
  private var openDelimiters: [UInt8] = []

  /// Tokenizes a text normalized by `PlainText`.
  init(_ plain: ArraySlice<UInt8>, readsWholeAnswer: Bool = false) {
    self.readsWholeAnswer = readsWholeAnswer
    // An answer has at most 1,000 characters.
    let wordsMax = readsWholeAnswer ? 1_024 : 96
    text = Phrase.withoutPeriods(plain)
    chunks = text.split(separator: 0x20)[...]
    words.reserveCapacity(min(chunks.count, wordsMax))
    if chunks.count > 1, let first = chunks.first, WordScanner.isLabel(first) {
      chunks.removeFirst()
      pendingFlags.insert(.afterColon)
    }
    while words.count < wordsMax, let chunk = chunks.popFirst() { scan(chunk) }
    isTruncated = !chunks.isEmpty || words.count > wordsMax
    words.removeLast(max(words.count - wordsMax, 0))
  }

  /// Whether a word is the label of a choice: `B)`, `(B)`, `B:`.
  private static func isLabel(_ chunk: ArraySlice<UInt8>) -> Bool {
    let label = chunk.first == 0x28 ? chunk.dropFirst() : chunk
    return label.count == 2 && label.first.map { (0x61...0x68).contains($0 | 0x20) } == true
      && (label.last == 0x29 || label.last == 0x3a)
  }

  // MARK: Punctuation

  private mutating func scan(_ chunk: ArraySlice<UInt8>) {
    // The common case, to which nothing below applies.
    if depth == 0, !chunk.isEmpty, chunk.allSatisfy(ASCII.isLetter), !NumberWords.contains(chunk),
      !readsWholeAnswer || chunk.allSatisfy({ $0 < 0xe0 })
    {
      return scanWord(chunk, isLast: chunks.isEmpty)
    }
    if depth == 0, chunk.elementsEqual([0x2d]), words.last?.role != .number {
      pendingFlags.insert(.afterPunctuation)
      return
    }
    let rest = withoutOpening(chunk)
    let body = withoutClosing(rest)
    let end = rest[body.endIndex...]
    let isFormula = depth > 0 || body.contains(0x28)
    depth = max(depth + body.count { $0 == 0x28 } - body.count { $0 == 0x29 }, 0)
    if isFormula {
      let isFactor = readsWholeAnswer && words.last?.role == .number && pendingFlags.isEmpty
      add(hash: AnswerWord.hash(PlainText.folded(body)), isFactor ? .number : .plain, [])
    } else if !body.isEmpty, !scanNumber(body, isOpenEnded: end.isEmpty) {
      let parts = TextWord.parts(of: body)
      if parts.count > 1 {
        for part in parts { scan(part) }
      } else {
        scanWord(body, isLast: !end.isEmpty || chunks.isEmpty)
      }
    }
    close(end, after: body)
  }

  private mutating func withoutOpening(_ chunk: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var rest = chunk
    while rest.count > 1, let first = rest.first {
      if first == 0x28, depth == 0, !words.isEmpty {
        isInParentheses = true
        pendingFlags.insert(.afterPunctuation)
      } else if "\"'*`".utf8.contains(first) {
        if !openDelimiters.contains(first) { openDelimiters.append(first) }
      } else if rest.starts(with: "\u{bf}".utf8) || rest.starts(with: "\u{a1}".utf8) {
        rest.removeFirst()
      } else {
        break
      }
      rest.removeFirst()
    }
    return rest
  }

  /// Strips trailing sentence punctuation, but leaves `5!`, `A*` and `f(x)` intact.
  private func withoutClosing(_ word: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var rest = word
    var unmatched = rest.count { $0 == 0x29 } - rest.count { $0 == 0x28 } - depth
    while let last = rest.last {
      let isPunctuation =
        switch last {
        case 0x2c, 0x2e, 0x3a, 0x3b: true
        case 0x21: !chunks.isEmpty && rest.dropLast().suffix(2).count(where: ASCII.isLetter) == 2
        case 0x29: unmatched > 0
        // open set: all other characters
        default: openDelimiters.contains(last)
        }
      guard isPunctuation else { break }
      if last == 0x29 { unmatched -= 1 }
      rest.removeLast()
    }
    return rest
  }

  private mutating func close(_ end: ArraySlice<UInt8>, after body: ArraySlice<UInt8>) {
    if end.isEmpty { return }
    if end.contains(0x29) {
      isInParentheses = false
      pendingFlags.insert(.afterPunctuation)
    }
    if end.contains(0x2c) { pendingFlags.insert(.afterPunctuation) }
    if end.contains(0x3a) { pendingFlags.insert(.afterColon) }
    let isInitial =
      body.count == 1 && body.first.map(ASCII.isUppercase) == true
      && !(readsWholeAnswer && sentenceFollows)
    let isAbbreviated =
      isInitial
      || readsWholeAnswer && words.last?.isOne(of: ReplyWords.abbreviations) == true
        && words.last?.role != .no
      || WordRoles.abbreviations[PlainText.folded(body)] != nil
    if end.contains(0x3b) || end.contains(0x21) || end.contains(0x2e) && !isAbbreviated {
      pendingFlags.insert(.startsSentence)
    }
  }

  /// Whether the next words cannot continue a name after an initial: `It is A. B is too hot.`
  private var sentenceFollows: Bool {
    guard let next = chunks.first, next.first.map(ASCII.isUppercase) == true else { return false }
    let isBeforeName = chunks.dropFirst().first?.first.map(ASCII.isUppercase) == true
    return next.count == 1 && !isBeforeName
      || WordRoles.role(of: PlainText.folded(next)[...]) == .filler
      || next.elementsEqual("Option".utf8)
  }

  private mutating func add(
    hash: UInt32, stem: UInt32? = nil, _ role: AnswerWord.Role, _ flags: AnswerWord.Flags
  ) {
    let allFlags = flags.union(pendingFlags).union(isInParentheses ? .inParentheses : [])
    words.append(AnswerWord(hash: hash, stem: stem ?? hash, role: role, flags: allFlags))
    pendingFlags = []
  }

  // MARK: Words

  private mutating func scanWord(_ original: ArraySlice<UInt8>, isLast: Bool) {
    var word = PlainText.folded(original)[...]
    var flags: AnswerWord.Flags = word.elementsEqual(original) ? [] : .capitalized
    if word.count > 3, word.suffix(3).elementsEqual("n't".utf8) { word = Array("not".utf8)[...] }
    if let quote = word.lastIndex(of: 0x27), quote > word.startIndex,
      ["s", "re", "m", "ll", "d", "ve"].contains(where: {
        word[(quote + 1)...].elementsEqual($0.utf8)
      })
    {
      word = word[..<quote]
      flags.insert(.possessive)
    }
    if readsWholeAnswer, flags.contains(.capitalized) { word = ProseText.withoutAccents(word) }
    if readsWholeAnswer, ProseText.isOption(original) { (word, flags) = (original, []) }
    word = WordRoles.abbreviations[word].map { $0[...] } ?? word
    if word.count > 4, word.suffix(2).elementsEqual("ed".utf8), word.dropLast(2).last != 0x65 {
      flags.insert(.pastTense)
    }
    let hash = AnswerWord.hash(ShortText.symbols[original].map { $0[...] } ?? word)
    let isNumberPart =
      words.last?.role == .number && pendingFlags.isEmpty
      && AnswerWord(hash: hash, stem: 0, role: .plain, flags: []).isOne(of: WordRoles.numberParts)
    // `3 √2` is a product, not a count.
    let isFactor =
      readsWholeAnswer && words.last?.role == .number && pendingFlags.isEmpty
      && [0x5c, 0xce, 0xcf, 0xe2].contains(word.first)
    let role =
      isNumberPart || isFactor ? .number : role(of: word, original: original, isLast: isLast)
    add(
      hash: hash, stem: AnswerWord.stem(of: readsWholeAnswer ? ProseText.respelled(word) : word),
      role, flags)
  }

  /// The role of a word in context. Most capitalized words are names: `The Who`, `US`.
  private func role(
    of word: ArraySlice<UInt8>, original: ArraySlice<UInt8>, isLast: Bool
  ) -> AnswerWord.Role {
    let role = WordRoles.role(of: word)
    let next = isLast ? nil : chunks.first
    let isCapital = original.first.map(ASCII.isUppercase) == true
    // `a for loop`
    if readsWholeAnswer, [.preposition, .aside].contains(role), pendingFlags.isEmpty,
      words.last?.isOne(of: ReplyWords.indefinite) == true
    {
      return .plain
    }
    // `No. 1`
    if readsWholeAnswer, role == .no, !words.isEmpty, pendingFlags.isEmpty,
      chunks.first?.first.map(ASCII.isDigit) == true,
      isCapital || isLast
    {
      return .generic
    }
    let isFirst = !pendingFlags.isDisjoint(with: [.startsSentence, .afterColon])
    switch role {
    case .plain, .number, .unit, .yes, .no, .negation, .contrast, .conjunction: return role
    case .month: return isCapital || !word.elementsEqual("may".utf8) ? role : .plain
    case .filler, .foreignFiller, .generic, .relation, .preposition, .aside, .cause: break
    }
    if word.elementsEqual([0x61]) {
      // An article precedes a noun, unlike in `Vitamin A` or `A is correct`.
      let isArticle = next.map { [.plain, .generic].contains(WordRoles.role(of: $0)) } ?? false
      return isArticle && (isFirst || !isCapital) ? role : .plain
    }
    if word.elementsEqual([0x69]) {
      return next == nil || pendingFlags.isEmpty && words.last?.isName == true ? .plain : role
    }
    guard isCapital, !word.elementsEqual("the".utf8) else { return role }
    let isAcronym = original.count > 1 && original.allSatisfy(ASCII.isUppercase)
    let isFirstName = word.elementsEqual("will".utf8) && next?.first.map(ASCII.isUppercase) == true
    return isFirst && !isAcronym && !isFirstName ? role : .plain
  }

  // MARK: Numbers

  /// Scans a number with its unit; returns false if the word is not a number.
  private mutating func scanNumber(_ body: ArraySlice<UInt8>, isOpenEnded: Bool) -> Bool {
    if readsWholeAnswer, scanCompound(body) { return true }
    guard let amount = WrittenAmount(body) else { return false }
    if amount.isSpelledOut {
      // `One Direction`, `one of them`, `four-legged`.
      let isName =
        body.first.map(ASCII.isUppercase) == true && !pendingFlags.contains(.startsSentence)
      let next = isOpenEnded ? chunks.first : nil
      guard amount.rest.isEmpty, !isName, next?.elementsEqual("of".utf8) != true else {
        return false
      }
    }
    var unit = MeasureUnit(amount.rest, or: amount.currency)
    let isOrdinal = ["st", "nd", "rd", "th"].contains { amount.rest.elementsEqual($0.utf8) }
    var end = body.endIndex
    if case .number(let number) = amount.reading, amount.rest.isEmpty || unit != nil || isOrdinal {
      add(number)
      if unit == nil, !isOrdinal, isOpenEnded, let found = consumeUnit() { (unit, end) = found }
    } else if body.allSatisfy({ $0 < 0x80 }) {
      add(hash: AnswerWord.hash(body), .number, [])
      unit = nil
    } else {
      return false
    }
    amounts.append((words.count - 1, text[body.startIndex..<end]))
    // A unit may be left out, a factor may not: `4π` is not `4`.
    if let unit { add(hash: unit.hash, unit.isPi ? .number : .unit, []) }
    return true
  }

  /// Scans `1939-1945` and `22/tcp` as inseparable parts, so that grading finds a truth in them.
  private mutating func scanCompound(_ body: ArraySlice<UInt8>) -> Bool {
    let first = body.prefix(while: ASCII.isDigit)
    let (link, second) = (body.dropFirst(first.count).first, body.dropFirst(first.count + 1))
    let isPeriod =
      link == 0x2d && first.count == 4 && second.count == 4 && second.allSatisfy(ASCII.isDigit)
    guard let link,
      isPeriod
        || link == 0x2f && !first.isEmpty && second.count > 1 && second.allSatisfy(ASCII.isLetter)
    else { return false }
    add(WrittenNumber(isNegative: false, integer: Array(first), fraction: []))
    add(hash: AnswerWord.hash([link] + (isPeriod ? [] : PlainText.folded(second))), .number, [])
    if isPeriod { add(WrittenNumber(isNegative: false, integer: Array(second), fraction: [])) }
    return true
  }

  /// Adds a number: `2.50` is `2.5`, but `02134` is not `2134`.
  private mutating func add(_ number: WrittenNumber) {
    let whole = (number.isNegative ? [0x2d] : []) + number.integer + [0x2e]
    let significant = number.fraction[
      ..<(number.fraction.lastIndex { $0 != 0x30 }?.advanced(by: 1) ?? 0)]
    let isYear = !number.isNegative && number.integer.count == 4 && number.fraction.isEmpty
    add(
      hash: AnswerWord.hash(whole + significant), stem: AnswerWord.hash(whole + number.fraction),
      .number, isYear ? .year : [])
  }

  /// Consumes the longest known unit of up to three words, leaving trailing punctuation.
  private mutating func consumeUnit() -> (unit: MeasureUnit, end: Int)? {
    guard let first = chunks.first else { return nil }
    for count in (1...min(chunks.count, 3)).reversed() {
      let last = chunks[chunks.startIndex + count - 1]
      let end = withoutClosing(last).endIndex
      let candidate = text[first.startIndex..<end]
      let word = AnswerWord(
        hash: AnswerWord.hash(PlainText.folded(candidate)), stem: 0, role: .plain, flags: [])
      let role = WordRoles.role(of: candidate)
      guard role == .plain || role == .relation, !word.isOne(of: WordRoles.numberParts),
        !candidate.elementsEqual("won".utf8), let unit = MeasureUnit(candidate)
      else { continue }
      chunks.removeFirst(count - 1)
      if end < last.endIndex {
        chunks[chunks.startIndex] = last[end...]
      } else {
        chunks.removeFirst()
      }
      return (unit, end)
    }
    return nil
  }
}

// MARK: - Numbers in sentences

extension WordScanner {
  /// The number of a sentence, with its currency and unit; `nil` unless it has exactly one, and no
  /// word that could change its meaning.
  static func soleAmount(in plain: ArraySlice<UInt8>, isStrict: Bool) -> ArraySlice<UInt8>? {
    let scanner = WordScanner(plain)
    let words = scanner.words
    let ambiguousRoles: [AnswerWord.Role] = [.no, .negation, .contrast, .relation, .month]
    guard !scanner.isTruncated, words.count(where: { $0.role == .number }) == 1,
      let (index, amount) = scanner.amounts.first, index > 0,
      words[..<index].contains(where: { $0.role == .filler }),
      !words.contains(where: { ambiguousRoles.contains($0.role) || $0.isOne(of: operations) })
    else { return nil }
    guard isStrict else { return amount }
    return statesQuantity(at: index, in: words) ? amount : nil
  }

  /// Whether a number follows a word that is known to state a quantity, or counts a verb's object.
  private static func statesQuantity(at index: Int, in words: [AnswerWord]) -> Bool {
    let (before, after) = (words[..<index], words[(index + 1)...])
    let neighbors = before.suffix(1) + after.drop { $0.role == .unit }.prefix(1)
    guard !words.contains(where: \.qualifiesNumber), !words[index].flags.contains(.inParentheses),
      !neighbors.contains(where: { $0.isOne(of: ReplyWords.adjacentQualifiers) }),
      !before.suffix(2).contains(where: { $0.isOne(of: ReplyWords.up) })
        || before.contains(where: { $0.isOne(of: ReplyWords.sums) })
    else { return false }
    guard let lead = before.last(where: { !$0.isFiller || $0.isOne(of: ReplyWords.quantityLeads) })
    else { return true }
    let countsObject =
      lead.isTopical
      && after.first.map {
        $0.role == .plain && !$0.isName
          || $0.role == .unit && $0.hash % 0xffff + 1 != NumberKey.percent
            && !lead.flags.contains(.pastTense)
      } == true
    return lead.isOne(of: ReplyWords.quantityLeads) || countsObject
      || words[index].flags.contains(.afterColon)
      || before.suffix(2).contains { $0.isOne(of: ReplyWords.increases) }
  }

  /// Whether the text after a number only names the counted items: `apples`, `red apples`.
  static func isNoun(_ text: ArraySlice<UInt8>, isStrict: Bool) -> Bool {
    let words = WordScanner(text).words
    return text.count > 2 && text.allSatisfy { ASCII.isLetter($0) || $0 == 0x20 || $0 == 0x2d }
      && text.prefix(while: ASCII.isLetter).count > 2 && !words.isEmpty && words.count <= 4
      && words.allSatisfy { word in
        [.plain, .generic, .preposition, .filler].contains(word.role)
          && !word.isOne(of: WordRoles.numberParts) && !word.isOne(of: operations)
          && !(isStrict && (word.qualifiesNumber || word.isOne(of: ReplyWords.adjacentQualifiers)))
      }
  }

  private static let operations = WordSet(
    """
    negative root square sqrt log power pi halves thirds quarter quarters fourths fifth fifths \
    tenth tenths hundredths thousands millions billions dozens mil mio bn point
    """)
}

extension MeasureUnit {
  /// Whether this is the factor π, which is written like a unit.
  var isPi: Bool { name.elementsEqual("\u{3c0}".utf8) }
}
