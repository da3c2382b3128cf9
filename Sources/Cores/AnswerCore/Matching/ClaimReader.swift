/// Extracts an answer's claim from the words that do not occur in its question.
///
/// ```
/// It was written by Jane Austen in 1813, who lived in Bath.
///                   └─ focus ─┘    detail └─ remark: ignored ─┘
/// ```
///
/// The focus, the words that answer the question, is always a whole phrase, so `York` is not `New
/// York`. Where a negation, a contrast or a relation could change its meaning, all words of the
/// answer are the focus.
struct ClaimReader {
  let words: [AnswerWord]
  let isTruncated: Bool
  let question: QuestionWords
  /// Whether each word is a content word that the question lacks.
  let isNew: [Bool]
  /// The clause that contains the answer.
  private(set) var clause: Range<Int>

  /// The name or number that most likely answers the question.
  static func entity(in answer: AnswerWords, to question: QuestionWords) -> Range<Int>? {
    var reader = ClaimReader(answer, question)
    reader.findClause()
    guard let phrase = reader.focusAnchor().map(reader.phrase), reader.isEntity(phrase) else {
      return nil
    }
    return reader.list(from: phrase)
  }

  init(_ answer: AnswerWords, _ question: QuestionWords) {
    (words, isTruncated, self.question) = (answer.words, answer.isTruncated, question)
    isNew = words.map { $0.isContent && !question.has($0) }
    clause = words.indices
  }

  /// Whether the answer is a few words rather than a sentence.
  var isBare: Bool { words.count <= 3 && words.allSatisfy(\.isContent) }

  // MARK: The clause

  mutating func findClause() {
    var start = 0
    if question.expectation == .reason {
      let sentence = words.indices.prefix { $0 == 0 || !words[$0].flags.contains(.startsSentence) }
      let cause = sentence.first { words[$0].role == .cause } ?? 0
      if !words[..<cause].contains(where: { $0.role == .negation }) { start = cause }
    }
    guard let first = isNew[start...].firstIndex(of: true) else { return }
    let end = words.indices.dropFirst(first + 1).first(where: beginsRemark)
    clause = start..<(end ?? words.count)
  }

  private func beginsRemark(_ index: Int) -> Bool {
    let word = words[index]
    if word.flags.contains(.inParentheses) { return false }
    if !word.flags.isDisjoint(with: [.startsSentence, .afterColon]) { return true }
    if word.role == .cause || word.role == .aside && !question.has(word) { return true }
    if question.expectation == .alternative, word.isOne(of: WordRoles.than) { return true }
    guard word.flags.contains(.afterPunctuation) else { return false }
    // The last item of a list is not a remark.
    if word.role == .conjunction { return words.dropFirst(index + 1).first?.isFiller == true }
    return word.isOne(of: WordRoles.remarks) || word.flags.contains(.pastTense) && !word.isName
  }

  // MARK: The focus

  func focusAnchor() -> Int? {
    var candidates = clause.filter { isNew[$0] && !words[$0].flags.contains(.inParentheses) }
    if let lead = preambleEnd, candidates.contains(where: { $0 >= lead }) {
      candidates.removeAll { $0 < lead }
    }
    let names = candidates.filter { words[$0].isName }
    let numbers = candidates.filter { words[$0].role == .number }
    let expected: Int? =
      switch question.expectation {
      // A name that partly occurs in the question is more likely its subject than its answer.
      case .person, .place:
        names.first { phrase(around: $0).allSatisfy { isNew[$0] || !words[$0].isName } }
          ?? names.first
      case .year: numbers.first { words[$0].flags.contains(.year) }
      case .time: candidates.first { words[$0].role == .number || words[$0].role == .month }
      case .amount, .version: numbers.first
      case .thing:
        numbers.first { names.isEmpty && $0 == candidates.last && !isDatePart(words[$0]) }
          ?? candidates.first { words[$0].isName || !words[$0].flags.contains(.pastTense) }
      case .reason, .yesOrNo, .alternative: nil
      }
    return expected ?? candidates.first
  }

  /// The end of the words that introduce the answer: `In 1928, Fleming …`, `The capital of old
  /// France is …`.
  private var preambleEnd: Int? {
    if words[clause].first?.role == .preposition {
      return clause.first {
        words[$0].flags.contains(.afterPunctuation) && words[$0].role != .number
      }
    }
    guard question.expectation == .thing, let first = clause.first(where: { words[$0].isContent }),
      !isNew[first]
    else { return nil }
    return clause.first { words[$0].isOne(of: WordRoles.copulas) }
  }

  /// Returns the phrase that contains a word.
  func phrase(around index: Int) -> Range<Int> {
    if question.expectation == .year, words[index].flags.contains(.year) {
      return index..<index + 1
        + (continuesPhrase(index + 1) && words[index + 1].role == .number ? 1 : 0)
    }
    var (start, end) = (index, index + 1)
    while start > clause.lowerBound, continuesPhrase(start) { start -= 1 }
    while continuesPhrase(end) { end += 1 }
    if end - start > 1, words[end - 1].isOne(of: WordRoles.landmarks), !isNew[end - 1] { end -= 1 }
    // `the Irish playwright Samuel Beckett`
    if question.expectation == .person, words[end - 1].isName,
      !words[start..<end].contains(where: { $0.flags.contains(.possessive) }),
      let title = (start..<end - 1).last(where: { isTitle($0, before: end) })
    {
      start = title + 1
    }
    return start..<end
  }

  private func isTitle(_ index: Int, before end: Int) -> Bool {
    guard words[index + 1].isName else { return false }
    if words[index].isName { return words[index].isOne(of: WordRoles.titles) && end - index > 2 }
    return words[index].role == .plain && !isParticle(index)
  }

  private func isParticle(_ index: Int) -> Bool { words[index].isOne(of: WordRoles.particles) }

  /// Whether a word is in the same phrase as the previous word.
  func continuesPhrase(_ index: Int) -> Bool {
    guard index > 0, index < clause.upperBound else { return false }
    let (left, right) = (words[index - 1], words[index])
    // `May 8, 1945`
    if right.flags.contains(.year), !right.flags.contains(.startsSentence), index > 1,
      left.role == .month || left.role == .number && words[index - 2].role == .month
    {
      return true
    }
    guard !right.isSeparate else { return false }
    if isLink(index) || isLink(index - 1) { return true }
    guard left.isContent, right.isContent else { return false }
    if left.role == .number { return right.role == .number || right.isName && isNew[index] }
    if right.role == .number { return left.isName && isNew[index - 1] && isNew[index] }
    if left.isName, right.isName { return !left.flags.contains(.possessive) || isNew[index - 1] }
    // In a bare lower-case answer, a word of the question can begin a name: `new york`.
    if isNew[index], isBare { return true }
    guard isNew[index - 1], isNew[index] else { return false }
    if right.isName { return !left.flags.contains(.pastTense) }
    if right.flags.contains(.pastTense) { return false }
    // A verb follows a name of several words more often than a noun does.
    return !left.isName || left.flags.contains(.possessive) || index < 2
      || !words[index - 2].isName
  }

  /// Whether a word links two parts of a phrase: `Leonardo da Vinci`, `the son of Zeus`.
  private func isLink(_ index: Int) -> Bool {
    guard index > 0, index + 1 < clause.upperBound, isParticle(index), !words[index].isSeparate,
      words[index].role != .filler, !words[index + 1].isSeparate
    else { return false }
    let (left, right) = (words[index - 1], words[index + 1])
    return left.isContent && right.isName && isNew[index + 1] && (isNew[index - 1] || left.isName)
  }

  /// Whether a phrase names something, so that the words around it matter little.
  func isEntity(_ phrase: Range<Int>) -> Bool {
    switch question.expectation {
    case .reason, .yesOrNo, .alternative: return false
    case .thing where phrase == 0..<1 && words[0].role == .plain && words.count > 1:
      // Every sentence begins with a capital: `Restart the broker` names nothing.
      let next = words[1]
      return words[0].isName
        && (next.isSeparate || next.isOne(of: WordRoles.copulas) || question.has(next))
    case .thing, .person, .place, .time, .year, .amount, .version:
      return words[phrase].contains { $0.isName || $0.role == .number }
    }
  }

  /// Extends a phrase over the list that it begins.
  func list(from first: Range<Int>) -> Range<Int> {
    var (end, next) = (first.upperBound, first.upperBound)
    let isNamed = words[first.lowerBound].isName
    while true {
      if next < clause.upperBound, words[next].role == .unit { next += 1 }
      let connector = clause[next...].prefix {
        words[$0].role == .conjunction || words[$0].isFiller
      }
      let item = connector.upperBound
      guard item < clause.upperBound, words[item].isContent,
        !words[item].flags.contains(.inParentheses)
      else { break }
      let hasConjunction = connector.contains { words[$0].role == .conjunction }
      guard hasConjunction || connector.isEmpty && words[item].isSeparate && isNew[item] else {
        break
      }
      if words[item].flags.contains(.pastTense), !words[item].isName, isNamed { break }
      next = max(phrase(around: item).upperBound, item + 1)
      // `Paris, France` is not a list unless an `and` follows.
      let isQualifier = isNamed && words[item].isName && question.expectation != .person
      if hasConjunction || !isQualifier { end = next }
    }
    return first.lowerBound..<end
  }

  func isDatePart(_ word: AnswerWord) -> Bool {
    word.flags.contains(.year) || word.role == .month
  }
}
