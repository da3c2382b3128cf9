/// Tests whether a reply gives one of its phrases, the *focus*, as the answer.
///
/// ```
/// Middlemarch was written by the novelist George Eliot, who lived in London.
/// └─ echo of the question ─┘ description  └─ focus ──┘  └──── remark ─────┘
/// ```
///
/// Any other word may change the meaning, as in `Warfarin is contraindicated`. It is tolerated only
/// in a sentence that restates the question, and only if it replaces none of the question's words.
struct Assertion {
  /// The words of a sentence beside the focus. The tests are quadratic in them.
  private static let otherWordsMax = 80

  let reply: Reply

  let focus: Range<Int>
  let sentence: Range<Int>
  /// The part of the sentence around the focus, up to punctuation or a remark.
  let clause: Range<Int>
  let echo: Int
  /// The words of the question that the sentence lacks, by index in its sequence.
  let isMissing: [Bool]

  init(of focus: Range<Int>, in reply: Reply) {
    (self.reply, self.focus) = (reply, focus)
    let first = reply.sentence(at: focus.lowerBound)
    let range = first.range.lowerBound..<reply.sentence(at: focus.upperBound - 1).range.upperBound
    (sentence, echo) = (range, first.echo)
    let start = range[...focus.lowerBound].last(where: reply.beginsClause) ?? range.lowerBound
    let end = range[focus.upperBound...].first(where: reply.beginsClause) ?? range.upperBound
    clause = start..<end
    // Lookup only.
    let stems = Set(reply.words[range].map(\.stem))
    isMissing = reply.question.sequence.map { $0.isContent && !stems.contains($0.stem) }
  }

  var words: [AnswerWord] { reply.words }
  var head: AnswerWord { words[focus.lowerBound] }
  var expectation: QuestionWords.Expectation { reply.question.expectation }
  var isYesOrNo: Bool { focus == 0..<1 && (head.role == .yes || head.role == .no) }
  var isNamed: Bool { head.isName && words[focus.upperBound - 1].isName }
  /// Whether the sentence repeats half of the question, or three of its words.
  var restatesQuestion: Bool { echo >= 3 || echo == 2 && echo >= isMissing.count(where: \.self) }

  /// Whether the focus is the kind of entity that the question asks for.
  var isExpectedEntity: Bool {
    switch expectation {
    case .person, .place: isNamed
    case .time, .year, .amount, .version: head.role == .number || head.role == .month
    case .thing, .alternative: isNamed && echo > 0
    case .reason, .yesOrNo: false
    }
  }

  /// The nearest words around the focus in its sentence, other than fillers.
  var previous: Int? { sentence[..<focus.lowerBound].last { !words[$0].isFiller } }
  var next: Int? {
    sentence[focus.upperBound...].first { !words[$0].isFiller && words[$0].role != .unit }
  }

  /// Whether the reply states the focus, so that it can be grouped with others that do.
  var holds: Bool {
    if isYesOrNo { return isUnconditional && !isRetracted }
    return isPlausible && !isSidePhrase && !hasRivalInSentence
      && unexplainedWords.allSatisfy(isTolerated) && !hasRivalSentence
  }

  /// Whether the focus is a whole phrase, and nothing is known to speak against it.
  var isPlausible: Bool {
    if words.indices.allSatisfy({ focus.contains($0) || words[$0].isFiller }) { return true }
    return isBrief && !isEcho && beginsPhrase && endsPhrase && !isListItem && !isDenied
      && !isReversed && !isRetracted
  }

  var isBrief: Bool { sentence.count - focus.count <= Self.otherWordsMax }

  /// Whether the answer is more likely elsewhere: `Based on the logs, Redis caused the outage`.
  var isSidePhrase: Bool {
    let others = sentence.filter { !focus.contains($0) && reply.isNew($0) }
    if expectation == .person || expectation == .place, !head.isName,
      others.contains(where: { words[$0].isName })
    {
      return true
    }
    // `A barrister takes silk when they become a Queen's Counsel`
    if let link = sentence[..<focus.lowerBound].last(where: {
      words[$0].isOne(of: ReplyWords.subordinators)
    }), !reply.isKnown[link], others.contains(where: { $0 < link }),
      !(link..<focus.lowerBound).contains(where: {
        reply.isKnown[$0] && words[$0].isTopical || words[$0 + 1].isSeparate
      })
    {
      return true
    }
    guard echo > 0, !others.isEmpty,
      !clause.contains(where: { reply.isKnown[$0] && words[$0].isTopical }), !isComplement
    else { return false }
    return !isExpectedEntity && previous != nil
      || others.contains { $0 >= focus.upperBound && clause.contains($0) && !words[$0].isEntity }
  }

  private var isUnconditional: Bool {
    guard let next else {
      return expectation == .yesOrNo || !words.indices.contains(where: reply.isNew)
    }
    let isReason = words[next].role == .cause
    return
      (isReason
      || words[1].isSeparate
        && (expectation == .yesOrNo || !words.indices.contains(where: reply.isNew)))
      && !words[sentence].contains { $0.role == .contrast || $0.isOne(of: WordRoles.conditions) }
  }

  /// Whether the focus merely repeats the question.
  var isEcho: Bool {
    focus.allSatisfy { reply.isKnown[$0] || words[$0].isFiller }
      && sentence.contains { !focus.contains($0) && !words[$0].isFiller }
      && (sentence.contains(where: reply.isNew) || next != nil
        || !words[focus.lowerBound - 1].isFiller)
  }

  // MARK: Phrase boundaries

  private func isModifier(_ index: Int) -> Bool {
    reply.isNew(index) || !reply.isKnown[index] && words[index].isOne(of: ReplyWords.modifiers)
  }

  /// `the Amazon River` for `Which river`, but not `Mexico City`.
  private func isClassifier(_ word: AnswerWord) -> Bool {
    reply.question.sequence.contains {
      $0.stem == word.stem && $0.role == .plain
        && (!$0.isName || word.isOne(of: WordRoles.landmarks))
    }
  }

  var beginsPhrase: Bool {
    guard let previous, clause.contains(previous) else { return true }
    let word = words[previous]
    if expectation == .year, head.isDatePart { return true }
    // `north of Paris`
    if word.isOne(of: WordRoles.particles) {
      return previous == 0 || !reply.isNew(previous - 1)
        || words[previous - 1].isOne(of: ReplyWords.neutral)
    }
    guard previous + 1 == focus.lowerBound, word.isTopical else { return true }
    if word.isOne(of: WordRoles.titles) { return focus.count > 1 || reply.isKnown[previous] }
    if reply.isKnown[previous], word.isName, head.isName {
      return word.flags.contains(.possessive)
        || isClassifier(word) && !word.isOne(of: ReplyWords.namePrefixes)
    }
    if reply.isKnown[previous] {
      return echo > 1 || head.role == .number && isClassifier(word)
        || words[sentence].contains(where: \.isFiller) && !word.isName
    }
    return !isModifier(previous) || head.isEntity && !word.isEntity
  }

  var endsPhrase: Bool {
    let (index, last) = (focus.upperBound, words[focus.upperBound - 1])
    guard clause.contains(index) else {
      return head.role != .month || next.map { words[$0].isDatePart } != true
    }
    let word = words[index]
    if last.flags.contains(.possessive), word.isTopical { return reply.isKnown[index] }
    if word.isOne(of: WordRoles.of), !isNamed || expectation != .person {
      return !(clause[(index + 1)...].first { !words[$0].isFiller }.map(reply.isNew) ?? false)
    }
    if word.isName, last.isName { return isClassifier(word) }
    return !isModifier(index) || last.isEntity && !word.isEntity && word.role != .generic
  }

  var isListItem: Bool {
    if let previous,
      words[previous].role == .contrast
        || words[previous].role == .conjunction && previous > 0 && reply.isNew(previous - 1)
    {
      return true
    }
    guard let next else { return false }
    // `Paris, France` is not a list unless an `and` follows.
    let items = sentence[next...].prefix {
      reply.isNew($0) && (isSameKind($0) || focus.lowerBound == 0)
    }
    if words[next].isSeparate, !items.isEmpty, !words[next].flags.contains(.inParentheses),
      !words[next].flags.contains(.pastTense),
      !isNamed || !words[next].isName || expectation == .person
    {
      return true
    }
    guard let link = sentence[items.upperBound...].first else { return false }
    if words[link].role == .contrast { return true }
    let item = sentence[(link + 1)...].first { !words[$0].isOne(of: ReplyWords.articles) }
    return words[link].role == .conjunction
      && item.map {
        (reply.isNew($0) || previous == nil && words[$0].isContent)
          && !words[$0].flags.contains(.pastTense)
      } == true
  }

  /// Whether a word could answer the question in place of the focus.
  func isSameKind(_ index: Int) -> Bool {
    let word = words[index]
    if head.role == .number {
      let isDay = index > 0 && words[index - 1].role == .month
      return word.role == .number && !isDay && word.isDatePart == head.isDatePart
    }
    return word.role == head.role && word.isName == head.isName
  }

  // MARK: Other words of the sentence

  /// Whether a name or number of the focus's kind comes before it, or a number beside it.
  var hasRivalInSentence: Bool {
    sentence.contains { index in
      guard !focus.contains(index), reply.isNew(index), isSameKind(index),
        !words[index].flags.contains(.inParentheses), !words[index].isOne(of: ReplyWords.neutral)
      else { return false }
      if head.role == .number {
        return index < clause.upperBound
          || !restatesQuestion && words[index].flags.contains(.afterColon)
      }
      // `on the track Money for Nothing on the album Brothers in Arms`, for `… which album?`
      if index > focus.upperBound, clause.contains(index), words[index].isName,
        !words[index - 1].isName, words[index - 1].isTopical,
        words[index - 1].stem == reply.question.sequence.last?.stem,
        previous.map({ words[$0].isTopical }) == true
      {
        return true
      }
      guard index < focus.lowerBound, !isDescription(index) else { return false }
      // What comes before `is` describes the subject: `The band led by Sting is The Police`.
      if restatesQuestion, isComplement,
        words[sentence].first?.isName == false || reply.isKnown[sentence.lowerBound],
        !words[index..<focus.lowerBound].contains(where: { $0.role == .aside }),
        sentence[index..<focus.lowerBound].contains(where: {
          reply.isKnown[$0] && words[$0].isTopical
        })
      {
        return false
      }
      if restatesQuestion, respellsQuestionWord(index) { return false }
      // In `the British author`, the name belongs to a word of the question.
      let end =
        sentence[index...].first { !reply.isNew($0) || $0 > index && words[$0].isSeparate } ?? index
      if reply.isKnown[end], words[end].isTopical, !words[end].isSeparate,
        index > sentence.lowerBound || words[end].isName
      {
        return false
      }
      return clause.contains(index) || clause.count { reply.isKnown[$0] && words[$0].isTopical } < 2
    } || head.flags.contains(.inParentheses)
  }

  /// `Davy Crockett` for the question's `Davey Crockett`.
  private func respellsQuestionWord(_ index: Int) -> Bool {
    guard words[index].isName else {
      return sentence[index..<focus.lowerBound].count { reply.isKnown[$0] && words[$0].isContent }
        >= 2
    }
    return index > sentence.lowerBound && !words[index].isSeparate && words[index - 1].isName
      && reply.isKnown[index - 1] && !words[index - 1].flags.contains(.possessive)
      && zip(reply.question.sequence, isMissing).contains { $0.isName && $1 }
  }

  /// Whether the focus follows `is` or `is known as`.
  var isComplement: Bool {
    words[clause.lowerBound..<focus.lowerBound].reversed().prefix { !$0.isContent }.contains {
      $0.isOne(of: WordRoles.copulas)
    }
  }

  /// The new words of the sentence that are no description, adjunct, counted noun or remark.
  var unexplainedWords: [Int] {
    sentence.filter { index in
      guard !focus.contains(index), reply.isNew(index), !isDescription(index),
        !words[index].isOne(of: ReplyWords.neutral)
      else { return false }
      if index >= clause.upperBound {
        let isReason =
          words[clause.upperBound].role == .cause || words[clause.upperBound].role == .negation
        let isQualifier =
          words[index].isEntity && (head.isEntity || words[index].flags.contains(.inParentheses))
          && !words[clause.upperBound].flags.contains(.afterColon)
        return !isReason && !isQualifier && !isExpectedEntity
          && !(echo > 0 && isComplement && head.role != .number)
      }
      if index == focus.upperBound, words[index - 1].role == .number {
        return words[index].qualifiesNumber || countsOtherNoun
      }
      if expectation == .alternative, index > focus.upperBound,
        words[focus.upperBound..<index].contains(where: { $0.isOne(of: WordRoles.than) })
      {
        return false
      }
      let lead = sentence[..<index].last { !words[$0].isEntity && !words[$0].isFiller }
      return
        !(words[index].isEntity
        && lead.map {
          isExpectedEntity
            ? words[$0].role == .preposition : isNamed && words[$0].isOne(of: ReplyWords.by)
        } == true)
    }
  }

  /// `8 eyes` for `How many legs`.
  var countsOtherNoun: Bool {
    guard head.role == .number, clause.contains(focus.upperBound), reply.isNew(focus.upperBound),
      reply.question.sequence.contains(where: {
        $0.stem == AnswerWord.stem(of: Array("many".utf8)[...])
      })
    else { return false }
    return clause[(focus.upperBound + 1)...].first.map { reply.isKnown[$0] && words[$0].isContent }
      != true
  }

  /// `the Irish playwright Samuel Beckett`
  private func isDescription(_ index: Int) -> Bool {
    guard index < focus.lowerBound, clause.contains(index), isNamed,
      words[index..<focus.lowerBound].allSatisfy(\.isTopical)
    else { return false }
    if words[index].isOne(of: WordRoles.titles) { return true }
    let lead = clause[..<index].last { !words[$0].isTopical }
    let introduces =
      lead.map { words[$0].isOne(of: ReplyWords.articles) || words[$0].isOne(of: ReplyWords.by) }
      == true
    return isExpectedEntity && introduces && (lead != sentence.lowerBound || restatesQuestion)
  }

  private func isTolerated(_ index: Int) -> Bool {
    // In another language, the word may be a negation.
    guard restatesQuestion,
      words[sentence].contains(where: { $0.role == .filler || $0.role == .preposition })
    else { return false }
    if head.role == .number, words[index].qualifiesNumber || countsOtherNoun { return false }
    if index >= clause.upperBound || words[index].isEntity { return true }
    return !replacesQuestionWord(index)
  }

  /// Whether a word is a predicate of its own, or stands where the question has another.
  func replacesQuestionWord(_ index: Int) -> Bool {
    let asked = reply.question.sequence
    let omitsUse = !words[sentence].contains { $0.isOne(of: ReplyWords.used) }
    let missing = asked.indices.filter {
      isMissing[$0] && !asked[$0].isEntity || omitsUse && asked[$0].isOne(of: ReplyWords.used)
    }
    if words[index].isOne(of: ReplyWords.last) { return true }
    let lead = sentence[..<index].last { !reply.isNew($0) }.map { words[$0] }
    let isInNounPhrase =
      lead.map {
        $0.isOne(of: ReplyWords.articles) || $0.role == .preposition
          || $0.flags.contains(.possessive)
      } ?? false
    let between = index < focus.lowerBound ? index..<focus.lowerBound : focus.upperBound..<index
    let governsFocus =
      clause.contains(index) && !between.contains { reply.isKnown[$0] && words[$0].isContent }
    let hasMissingVerb = missing.contains {
      $0 == 0 || asked[$0 - 1].role != .aside || expectation == .person
    }
    if !isInNounPhrase, governsFocus, hasMissingVerb { return true }
    let before = words[sentence.lowerBound..<index].last { !$0.isFiller }
    let after = words[index + 1..<sentence.upperBound].first { !$0.isFiller }
    return missing.contains {
      before?.isContent == true && asked[..<$0].last?.stem == before?.stem
        || after?.isContent == true && asked[($0 + 1)...].first?.stem == after?.stem
    }
  }
}
