/// The matching of protocol version 7, which compares the claims of first clauses.
extension ClaimReader {
  /// The claim of an answer; `nil` if none can be extracted.
  static func claim(of answer: AnswerWords, to question: QuestionWords) -> Claim? {
    var reader = ClaimReader(answer, question)
    var claim = reader.yesOrNo() ?? reader.read() ?? reader.literal()
    // A label before the first word counts too, so a group is shown as `Paris`, not `B) Paris`.
    let isLabelled = answer.words.first?.flags.contains(.afterColon) == true
    claim?.length = answer.words.count + (isLabelled ? 1 : 0)
    return claim
  }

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

  /// Extends a phrase up to the next preposition or punctuation.
  private func statement(from phrase: Range<Int>) -> Range<Int> {
    let spansClause = question.expectation == .alternative || question.expectation == .yesOrNo
    let end = clause[phrase.upperBound...].first {
      !spansClause && (words[$0].role == .preposition || words[$0].isSeparate)
    }
    let last = (phrase.lowerBound..<(end ?? clause.upperBound)).last { isNew[$0] }
    return phrase.lowerBound..<max(phrase.upperBound, (last ?? 0) + 1)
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
