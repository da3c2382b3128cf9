/// A candidate as one reply states it, with everything else that the reply says about it.
///
/// A *detail* is a value in a slot, and two replies conflict if they fill a slot differently. Most
/// slots are a clause with a gap: `it was founded in …`. So a group is compared with a reply in
/// time that does not depend on its size.
struct StatedAnswer: Sendable {
  private enum Slot: UInt64 {
    case unit, noun, direction, qualifier, subject, names, date, tense, objects
    /// All other new words, where they may be part of the answer.
    case remainder, laterSentences
  }

  let candidate: Reply.Candidate
  let focus: Range<Int>
  /// Sorted by slot, without duplicates.
  private(set) var details: [(slot: UInt64, value: UInt64)] = []

  init(_ candidate: Reply.Candidate, _ assertion: Assertion) {
    (self.candidate, focus) = (candidate, assertion.focus)
    if assertion.isYesOrNo { return }
    addNeighbors(assertion)
    addCircumstances(assertion)
    addRemainder(assertion)

    for sentence in assertion.reply.sentences { addGaps(in: sentence.range, of: assertion.reply) }
    let all = details.sorted { $0 < $1 }
    details = []
    for detail in all {
      if details.last?.slot == detail.slot {
        details[details.count - 1].value &+= detail.value
      } else {
        details.append(detail)
      }
    }
  }

  /// Whether values of a slot may differ in wording alone.
  static func isWording(_ slot: UInt64) -> Bool {
    Slot(rawValue: slot) == .remainder || Slot(rawValue: slot) == .laterSentences
  }

  /// Whether both can be true.
  func agrees(with other: StatedAnswer, ignoringWording ignoresWording: Bool) -> Bool {
    // Lookup only.
    let theirs = Dictionary(uniqueKeysWithValues: other.details.map { ($0.slot, $0.value) })
    return details.allSatisfy {
      theirs[$0.slot] ?? $0.value == $0.value || ignoresWording && Self.isWording($0.slot)
    }
  }

  private mutating func add(_ slot: Slot, _ words: some Sequence<AnswerWord>) {
    details.append((slot.rawValue, StatedAnswer.hash(words.map { UInt64($0.hash) })))
  }

  private mutating func addNeighbors(_ assertion: Assertion) {
    let (reply, words) = (assertion.reply, assertion.words)
    let after = assertion.sentence[focus.upperBound...]
    if let index = assertion.previous, words[index].role == .preposition, !reply.isKnown[index],
      words[..<index].last?.role != .cause || assertion.head.isDatePart,
      words[index].isOne(of: WordRoles.directions)
        || !assertion.head.isEntity && !words[index].isOne(of: WordRoles.of),
      !assertion.restatesQuestion || !assertion.isNamed,
      !assertion.head.isDatePart
        || [ReplyWords.by, ReplyWords.from, ReplyWords.to].contains(where: words[index].isOne)
    {
      add(.direction, [words[index]])
    }
    if !assertion.head.isEntity, let index = assertion.previous, words[index].isContent,
      let next = assertion.next, words[next].isContent
    {
      // `Germany beat Brazil` is not `Brazil beat Germany`.
      details.append(
        (Self.hash([UInt64(words[index].stem ^ words[next].stem), 0]), UInt64(words[index].stem)))
    }
    guard words[focus.upperBound - 1].role == .number else {
      if let name = assertion.expectation == .place
        ? after.first(where: { words[$0].isContent }) : assertion.next, words[name].isName,
        reply.isNew(name)
      {
        add(.qualifier, [words[name]])
      }
      return
    }
    if let index = after.first, !words[index].isSeparate {
      if words[index].role == .unit { add(.unit, [words[index]]) }
      if reply.isNew(index) { details.append((Slot.noun.rawValue, UInt64(words[index].stem))) }
    }
    // `Germany scored 7` is not `Brazil's score was 7`.
    let names = assertion.clause.filter { reply.isKnown[$0] && words[$0].isName }
    if names.count == 1 { add(.subject, [words[names[0]]]) }
  }

  private mutating func addCircumstances(_ assertion: Assertion) {
    let (reply, words, range) = (assertion.reply, assertion.words, focus)
    let others = assertion.sentence.filter { !range.contains($0) }
    let names = others.filter { reply.isNew($0) && words[$0].isName }.map { words[$0] }
    if assertion.head.isDatePart {
      if let month = others.first(where: { words[$0].role == .month }) {
        add(.date, words[month...].prefix(2))
      }
    } else if !assertion.isNamed, !names.isEmpty {
      add(.names, names.sorted { $0.hash < $1.hash })
    }
    let clause = words[assertion.clause]
    if assertion.echo > 0 || assertion.expectation == .yesOrNo {
      let isFuture = clause.contains { $0.isOne(of: ReplyWords.will) && $0.isFiller }
      let isPast =
        assertion.expectation == .yesOrNo && clause.contains { $0.isOne(of: ReplyWords.past) }
      details.append((Slot.tense.rawValue, isFuture ? 1 : isPast ? 2 : 0))
    }
    // A first word without a verb after it may be an imperative: `Merge main into dev`.
    let objects = clause[range.upperBound...].filter { !$0.isFiller }
    if range.lowerBound == assertion.sentence.lowerBound, assertion.head.role == .plain,
      !objects.isEmpty,
      assertion.expectation == .reason
        || assertion.expectation != .person
          && !clause.contains(where: { $0.isOne(of: WordRoles.copulas) }) && clause.count <= 7
    {
      add(.objects, objects)
    }
  }

  private mutating func addRemainder(_ assertion: Assertion) {
    let (reply, words) = (assertion.reply, assertion.words)
    let isComplete =
      assertion.echo == 0 || assertion.restatesQuestion || !assertion.isMissing.contains(true)
    let unexplained = assertion.unexplainedWords.filter { !words[$0].isEntity }
    let isCertain = assertion.isExpectedEntity && isComplete
    let others = words.indices.filter {
      !focus.contains($0) && (reply.isNew($0) || words[$0].isNegation && !reply.isKnown[$0])
    }
    let near =
      isCertain
      ? unexplained
      : others.filter {
        assertion.sentence.contains($0) && !words[$0].isEntity
          && !words[$0].isOne(of: ReplyWords.neutral)
      }
    let far =
      isCertain && unexplained.isEmpty ? [] : others.filter { !assertion.sentence.contains($0) }
    // What follows an instruction may be its next step, so it must not be missing either.
    let isInstruction =
      !assertion.isNamed && words[focus].contains { $0.isOne(of: ReplyWords.articles) }
    if !near.isEmpty { add(.remainder, near.map { words[$0] }) }
    if !far.isEmpty || isInstruction { add(.laterSentences, far.map { words[$0] }) }
  }

  /// Adds a slot for each word and each run of new words of a sentence, and one for its word order
  /// and negations.
  private mutating func addGaps(in sentence: Range<Int>, of reply: Reply) {
    let words = reply.words
    let indices = sentence.filter {
      !words[$0].isFiller || words[$0].isOne(of: ReplyWords.significantFillers)
    }
    .filter {
      ![.generic, .preposition, .unit, .cause, .aside].contains(words[$0].role)
        && !focus.dropFirst().contains($0) && !words[$0].isOne(of: ReplyWords.neutral)
    }
    let isFree = { [focus] (index: Int) in reply.isNew(index) && !focus.contains(index) }
    var runs: [UInt64] = []
    for index in indices {
      let continues = !runs.isEmpty && isFree(index) && isFree(index - 1)
      runs.append(
        StatedAnswer.hash([
          continues ? runs.removeLast() : 0, focus.contains(index) ? 0 : UInt64(words[index].stem),
        ]))
    }
    let content = indices.filter { words[$0].isContent && !focus.contains($0) }
    let isMain = sentence.overlaps(focus)
    let ordered = indices.filter {
      isFree($0) || words[$0].isNegation || words[$0].isEntity && !isMain
    }
    if !content.isEmpty {
      details.append(
        (
          StatedAnswer.hash(content.map { UInt64(words[$0].stem) }.sorted()),
          StatedAnswer.hash(ordered.map { UInt64(words[$0].stem) })
        ))
    }
    // The fillers tell `It is safe` from `People love it`.
    let frame =
      isMain
      ? 0 : StatedAnswer.hash(words[sentence].prefix(2).filter(\.isFiller).map { UInt64($0.hash) })
    let terms = runs.enumerated().map { StatedAnswer.hash([UInt64($0), $1]) }
    let sum = terms.reduce(frame &+ StatedAnswer.hash([UInt64(runs.count)]), &+)
    details += terms.map { (sum &- $0, $0) }
  }

  private static func hash(_ numbers: [UInt64]) -> UInt64 {
    numbers.reduce(0x9e37_79b9_7f4a_7c15) {
      let mixed = ($0 ^ $1) &* 0xbf58_476d_1ce4_e5b9
      return mixed ^ mixed >> 29
    }
  }
}
