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
  private let words: [AnswerWord]
  private let isTruncated: Bool
  private let question: QuestionWords
  /// Whether each word is a content word that the question lacks.
  private let isNew: [Bool]
  /// The clause that contains the answer.
  private var clause: Range<Int>

  /// The claim of an answer; `nil` if none can be extracted.
  static func claim(of answer: AnswerWords, to question: QuestionWords) -> Claim? {
    var reader = ClaimReader(answer, question)
    var claim = reader.yesOrNo() ?? reader.read() ?? reader.literal()
    // A label before the first word counts too, so a group is shown as `Paris`, not `B) Paris`.
    let isLabelled = answer.words.first?.flags.contains(.afterColon) == true
    claim?.length = answer.words.count + (isLabelled ? 1 : 0)
    return claim
  }

  /// The name or number that most likely answers the question.
  static func entity(in answer: AnswerWords, to question: QuestionWords) -> Range<Int>? {
    var reader = ClaimReader(answer, question)
    reader.findClause()
    guard let phrase = reader.focusAnchor().map(reader.phrase), reader.isEntity(phrase) else {
      return nil
    }
    return reader.list(from: phrase)
  }

  private init(_ answer: AnswerWords, _ question: QuestionWords) {
    (words, isTruncated, self.question) = (answer.words, answer.isTruncated, question)
    isNew = words.map { $0.isContent && !question.has($0) }
    clause = words.indices
  }

  /// Whether the answer is a few words rather than a sentence.
  private var isBare: Bool { words.count <= 3 && words.allSatisfy(\.isContent) }

  private func hash(_ index: Int) -> UInt32 {
    let isVerbatim = question.expectation == .version && words[index].role == .number
    return isVerbatim ? words[index].stem : words[index].hash
  }

  /// Extracts a leading yes or no, ignoring any explanation.
  private func yesOrNo() -> Claim? {
    guard let first = words.first, first.role == .yes || first.role == .no else { return nil }
    if words.count > 1, words[1].role != .cause {
      let sentence = words.dropFirst(2).prefix { !$0.flags.contains(.startsSentence) } + [words[1]]
      guard words[1].isSeparate, question.expectation == .yesOrNo || !isNew.contains(true),
        !sentence.contains(where: { $0.role == .contrast || $0.isOne(of: WordRoles.conditions) })
      else { return nil }
    }
    return Claim(focus: [UInt32(first.role.rawValue)])
  }

  /// Returns a claim whose focus is all words except fillers.
  private func literal() -> Claim? {
    let indices = words.indices.filter { !words[$0].isFiller }
    return indices.isEmpty || isTruncated ? nil : Claim(focus: indices.map(hash))
  }

  private mutating func read() -> Claim? {
    findClause()
    guard let anchor = focusAnchor(), !isTruncated || clause.upperBound < words.count else {
      return nil
    }
    var focus = phrase(around: anchor)
    let isEntity = isEntity(focus)
    if !isEntity { focus = statement(from: focus) }
    focus = list(from: focus)
    guard isEntity || !isTruncated, !mayBeNegated(focus) else { return nil }
    return claim(about: focus, isEntity: isEntity)
  }

  // MARK: The clause

  private mutating func findClause() {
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

  /// Whether the clause, or the sentence after it, may negate the focus.
  private func mayBeNegated(_ focus: Range<Int>) -> Bool {
    let isNamed = words[focus].contains { $0.isName && $0.role != .month }
    let isDenied = clause.contains { index in
      let word = words[index]
      if word.role == .no || word.role == .negation || word.role == .contrast { return true }
      let isHarmless =
        question.has(word) || word.flags.contains(.inParentheses)
        || isNamed && index >= focus.upperBound && word.isOne(of: WordRoles.circumstances)
      return word.role == .relation && !isHarmless
    }
    let next = words.indices[clause.upperBound...].prefix {
      $0 == clause.upperBound || !words[$0].flags.contains(.startsSentence)
    }
    // `Paris. That is wrong.`, but not `Paris, not Lyon`.
    let isRetracted =
      words[next].contains { $0.role == .negation } && words[next].last?.isName == false
      && words[next].count { $0.isContent } <= 1 && words[next].first?.role != .negation
    return isDenied || isRetracted
      || words[next].contains { $0.role == .contrast && $0.isSeparate }
      || words[next].prefix(2).contains { $0.isOne(of: WordRoles.conditions) }
  }

  // MARK: The focus

  private func focusAnchor() -> Int? {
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
  private func phrase(around index: Int) -> Range<Int> {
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
  private func continuesPhrase(_ index: Int) -> Bool {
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
  private func isEntity(_ phrase: Range<Int>) -> Bool {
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

  /// Extends a phrase up to the next preposition or punctuation.
  private func statement(from phrase: Range<Int>) -> Range<Int> {
    let spansClause = question.expectation == .alternative || question.expectation == .yesOrNo
    let end = clause[phrase.upperBound...].first {
      !spansClause && (words[$0].role == .preposition || words[$0].isSeparate)
    }
    let last = (phrase.lowerBound..<(end ?? clause.upperBound)).last { isNew[$0] }
    return phrase.lowerBound..<max(phrase.upperBound, (last ?? 0) + 1)
  }

  /// Extends a phrase over the list that it begins.
  private func list(from first: Range<Int>) -> Range<Int> {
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

  // MARK: The details

  private func claim(about focus: Range<Int>, isEntity: Bool) -> Claim? {
    let isList = words[focus].count { $0.role == .number } > 1
    var indices = focus.filter { index in
      words[index].isContent && (isEntity || isBare || isNew[index] || words[index].isName)
        || isList && words[index].role == .unit
    }
    // The order of a date's parts is insignificant.
    if words[focus].contains(where: { $0.role == .month }), indices.count <= 3 {
      indices =
        indices.filter { words[$0].role == .month } + indices.filter { words[$0].role != .month }
    }
    var claim = Claim(focus: indices.map(hash), details: neighbours(of: focus, isEntity: isEntity))
    let nounEnd = focus.upperBound + (claim.details.noun == nil ? 0 : 1)
    let isAlone = !clause.contains { !focus.contains($0) && words[$0].isContent }
    // A capitalized first word may not be a name, so the answer may come later.
    let isUnsure = isAlone && focus == 0..<1 && words[0].role != .number
    let scope = isEntity && !isUnsure ? clause : clause.lowerBound..<words.count
    var start = focus.lowerBound
    while question.expectation == .person, start > clause.lowerBound, continuesPhrase(start) {
      start -= 1
    }
    for index in scope where !(start..<nounEnd).contains(index) {
      guard addDetail(index, in: &claim, about: focus, isEntity: isEntity) else { return nil }
    }
    let isCount =
      words[focus.lowerBound].role == .number && !words[focus].contains(where: isDatePart)
    let hasOtherCount = words.indices.dropFirst(clause.upperBound).contains { index in
      isNew[index] && words[index].role == .number && !isDatePart(words[index])
        && words[clause.upperBound].flags.contains(.startsSentence)
    }
    return isCount && hasOtherCount ? nil : claim
  }

  private func isDatePart(_ word: AnswerWord) -> Bool {
    word.flags.contains(.year) || word.role == .month
  }

  /// Adds a word outside the focus to the details; false when it puts the focus in doubt.
  private func addDetail(
    _ index: Int, in claim: inout Claim, about focus: Range<Int>, isEntity: Bool
  ) -> Bool {
    let (word, head) = (words[index], words[focus.lowerBound])
    let isInClause = clause.contains(index)
    guard isNew[index] else {
      let isDenial = [.negation, .no, .relation].contains(word.role)
      if isDenial, !isEntity { claim.details.tail.append(word.hash) }
      return true
    }
    let isSameKind = (word.role == .number) == (head.role == .number)
    if isInClause, isSameKind, !continuesPhrase(index) {
      claim.mentions.append(phrase(around: index).filter { words[$0].isContent }.map(hash))
    }
    guard isEntity else {
      claim.details.tail.append(hash(index))
      return true
    }
    let isAside = word.flags.contains(.inParentheses)
    if word.role == .number {
      claim.details.numbers.append(hash(index))
      // With two counts, it is unclear which one is the answer.
      let isDay =
        index > 0 && words[index - 1].role == .month
        || words.dropFirst(index + 1).first?.role == .month
      return !isSameKind || isAside || isDay
        || isDatePart(word) != words[focus].contains(where: isDatePart)
    }
    if word.role == .month { return true }
    if word.isName {
      claim.details.names.append(hash(index))
      return !isSameKind || !isInClause || index == 0 || words[index - 1].role != .conjunction
    }
    guard words.contains(where: { $0.role == .filler || $0.role == .preposition }) || isAside else {
      // In another language the word may be a negation.
      claim.focus.append(hash(index))
      return true
    }
    if question.expectation == .thing { claim.details.tail.append(word.stem) }
    return true
  }

  /// The context right before and after the focus.
  private func neighbours(of focus: Range<Int>, isEntity: Bool) -> Claim.Details {
    var details = Claim.Details()
    let isRepeated = { (index: Int) in words[index].isContent && !isNew[index] }
    let before = clause[..<focus.lowerBound].filter(isRepeated).map { words[$0] }
    if !isEntity {
      details.wordBefore = before.last?.stem
      details.wordAfter = clause[focus.upperBound...].first(where: isRepeated).map {
        words[$0].stem
      }
    } else if words[focus.lowerBound].role == .number {
      details.wordBefore = before.last { $0.isName }?.stem
    }
    details.questionWords = words.indices.filter(isRepeated).map { words[$0].stem }
    if words[focus.upperBound - 1].role == .number {
      guard let next = words[clause].dropFirst(focus.upperBound - clause.lowerBound).first,
        !next.isSeparate
      else { return details }
      if next.role == .unit { details.unit = next.hash }
      if next.role == .plain, isNew[focus.upperBound] { details.noun = next.stem }
    } else if let lead = words[clause.lowerBound..<focus.lowerBound].last(where: { !$0.isFiller }),
      lead.isOne(of: WordRoles.directions), !question.has(lead)
    {
      details.direction = lead.hash
    }
    return details
  }
}
