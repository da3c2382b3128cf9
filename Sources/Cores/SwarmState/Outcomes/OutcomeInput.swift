internal import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// The answers to a question at one moment, to be decided on wherever there is time: a question can
/// have more of them than one turn of a node may look at.
///
/// It shares what it holds with the tables, which copy the little that changes meanwhile. So it
/// holds no more of them than an outcome follows from.
package struct OutcomeInput: Sendable {
  fileprivate enum Place {
    case memory(
      ChunkedMap<UInt32, AnswerEntry>, words: ChunkedMap<WordPlace, WordEntry>,
      texts: AnswerTexts?, lanes: [LaneID])
    case storage(EvictedAnswers)
    case known(CountedAnswers)
  }

  /// The question.
  package let question: QuestionID
  /// By what its outcome is known again.
  package private(set) var version: OutcomeVersion
  let posted: QuestionEntry.Posted
  /// What all declared truths have taught, the question's own among them.
  let lessons: AccuracyStatistics
  /// What the question's own truth has taught, if it is declared.
  let lesson: Lesson?
  /// The place of the question's list of choices among the lessons, if it has one.
  let list: UInt32?
  let agents: ChunkedList<AgentEntry>
  /// Of each lane that stamps name the first one of the same node.
  let owners: [UInt32]
  fileprivate let earlier: EarlierView?
  /// Where the answers are.
  fileprivate var place: Place
  /// Answers that do not count, whatever the tables say.
  fileprivate var refused = RefusedAnswers()

  /// Whether the answers are at rest, so that only `decide(reading:into:)` finds them.
  package var isEvicted: Bool { if case .storage = place { true } else { false } }

  /// The same with answers that were read before, if they still are those.
  package func knowing(_ answers: CountedAnswers?) -> OutcomeInput {
    guard case .storage(let sleeping) = place, let version = sleeping.version, let answers,
      answers.question == question, answers.version == version
    else { return self }
    var reading = self
    reading.place = .known(answers)
    return reading
  }

  /// The same without the answers that the ledger has refused. O(those).
  package func without(_ refused: RefusedAnswers) -> OutcomeInput {
    var reading = self
    reading.refused = refused
    reading.version.refused = refused.reduce(0) { $0 &+ $1.key.high &+ $1.key.low }
    return reading
  }

  /// What the answers that count amount to. O(n log n) in the answers.
  package func decide() -> QuestionOutcome { explain().outcome }

  /// The same, wherever the answers are; adds to `read` what had to be read. Throws
  /// `AnswersChanged` when storage has others by now.
  package func decide(
    reading source: some RowSource, into read: inout [CountedAnswers]
  ) throws -> QuestionOutcome {
    try explain(reading: source, into: &read).outcome
  }

  /// What the answers that count amount to, and why.
  ///
  /// Each weighs by what other questions say of its agent, so that a resolved question never
  /// justifies itself.
  package func explain() -> ExplainedOutcome {
    switch place {
    case .memory: explain(countedInMemory)
    case .known(let answers): explain(withoutRefused(answers))
    case .storage: preconditionFailure("answers that sleep are to be decided on")
    }
  }

  /// The same, wherever the answers are, like `decide(reading:into:)`.
  package func explain(
    reading source: some RowSource, into read: inout [CountedAnswers]
  ) throws -> ExplainedOutcome {
    explain(try counted(reading: source, into: &read))
  }

  /// The answers that count, wherever they are.
  func counted(
    reading source: some RowSource, into read: inout [CountedAnswers]
  ) throws -> CountedAnswers {
    if case .known(let answers) = place { return withoutRefused(answers) }
    guard case .storage(let sleeping) = place else { return countedInMemory }
    let stored = try source.answers(to: question)
    guard stored.list.count == sleeping.count, stored.mark == sleeping.mark,
      let counted = counted(stored, sleeping)
    else { throw AnswersMoved(question: question, mark: sleeping.mark) }
    read.append(counted)
    return withoutRefused(counted)
  }

  private func withoutRefused(_ answers: CountedAnswers) -> CountedAnswers {
    if refused.isEmpty { return answers }
    var answers = answers
    answers.list.removeAll { refused.contains(agents[Int($0.agent)].agent) }
    return answers
  }

  /// What the answers that count amount to while some are still to come, and whether these change
  /// nothing any more; see `isSettled`. The answers must be in memory.
  package func decideEarly() -> (outcome: ExplainedOutcome, isSettled: Bool) {
    let counted = countedInMemory
    let explained = explain(counted)
    return (explained, isSettled(explained, counted))
  }

  func explain(_ answers: CountedAnswers) -> ExplainedOutcome {
    guard let terms = posted.terms else { return weighByScores(answers.list) }
    return terms.policy == nil ? weighByLessons(answers) : weighByVote(answers, terms)
  }

  /// The rule for questions of earlier rules, see `AnswerWeight`.
  private func weighByScores(_ answers: [CountedAnswers.Answer]) -> ExplainedOutcome {
    let weighed = answers.map { answer in
      let score = earlier?.scores[answer.agent] ?? agents[Int(answer.agent)].score
      return WeighedAnswer(
        key: answer.key,
        resolved: score.resolvedAnswers - (answer.standing.contains(.resolved) ? 1 : 0),
        correct: score.correct - (answer.standing.contains(.correct) ? 1 : 0),
        spelling: answer.spelling)
    }
    let outcome = TentativeOutcome.decide(
      answers: weighed, minimumAnswers: Int(posted.minimumAnswers))
    let reasons = weighed.map { answer in
      AnswerReasons(
        resolvedAnswers: answer.resolved, correct: answer.correct, independence: 256,
        weight: AnswerWeight.weight(
          correct: answer.correct, resolved: answer.resolved,
          distinctAnswers: outcome.groups.count))
    }
    let voices = answers.map { Voice(agent: $0.agent, key: $0.key, spelling: $0.spelling) }
    return explained(outcome, voices, reasons, answers: answers.count)
  }

  /// Puts an outcome together with the agents behind it.
  func explained(
    _ outcome: TentativeOutcome, _ voices: [Voice], _ reasons: [AnswerReasons], answers: Int,
    blend: OutcomeBlend? = nil, nearness: [UInt32] = []
  ) -> ExplainedOutcome {
    ExplainedOutcome(
      outcome: QuestionOutcome(
        outcome: outcome, agents: voices.prefix(answers).map { agents[Int($0.agent)].agent }),
      keys: voices.prefix(answers).map(\.key), reasons: Array(reasons.prefix(answers)),
      lastWords: voices.indices.dropFirst(answers).map {
        ExplainedWord(
          agent: agents[Int(voices[$0].agent)].agent, key: voices[$0].key, reasons: reasons[$0])
      }, blend: blend, nearnessMillionths: nearness)
  }

  private var countedInMemory: CountedAnswers {
    guard case .memory(let answers, let words, let texts, let lanes) = place else {
      preconditionFailure("answers that sleep are to be decided on")
    }
    var counted: [(agent: UInt32, answer: AnswerEntry)] = []
    for (agent, answer) in answers
    where answer.standing.contains(.counted) && !refused.contains(agents[Int(agent)].agent) {
      counted.append((agent, answer))
    }
    counted.sort { $0.answer.stamp.precedes($1.answer.stamp, lanes) }
    return CountedAnswers(
      question: question, version: nil,
      list: counted.map { agent, answer in
        CountedAnswers.Answer(
          agent: agent, key: answer.key, spelling: answer.spelling, standing: answer.standing,
          words: answer.words)
      }, words: words.map { ($0.key, $0.value) },
      // order: there may be no texts; nothing is walked over.
      texts: texts.map { texts in
        CountedAnswers.texts(
          (answers.map(\.value.key)
            + words.compactMap { $0.key.kind == .revision ? $0.value.key : nil })
            .map { ($0, texts[$0]) })
      })
  }

  /// The delegates from whom an answer is still to come.
  var missing: [UInt32] {
    guard case .memory(let answers, _, _, _) = place else { return [] }
    let silent = (posted.delegates ?? []).filter { !answers.search($0).isFound }
    return silent.sorted()
  }

  /// What each agent held to be right in the last round in which it said so, if the question has
  /// such rounds: its vote, or else its new answer. In the order of the agents' names.
  func lastWords(in counted: CountedAnswers) -> [Voice] {
    let rounds = posted.terms?.rounds ?? 0
    // Ascending by round, and votes after new answers: the last one of an agent stays.
    var last = ChunkedMap<UInt32, WordEntry>()
    for (place, word) in counted.words {
      guard place.round <= rounds, place.kind != .critique, posted.asks(place.agent),
        mayAnswer(place.agent), posted.offers(word.key)
      else { continue }
      last[place.agent] = word
    }
    // Indices of agents differ from node to node.
    return last.map { Voice(agent: $0.key, key: $0.value.key, spelling: $0.value.spelling) }
      .sorted { agents[Int($0.agent)].agent < agents[Int($1.agent)].agent }
  }

  /// The same of answers that were read; `nil` when one is by an agent that nobody knows.
  private func counted(
    _ stored: StoredAnswers, _ sleeping: EvictedAnswers
  ) -> CountedAnswers? {
    var counted: [(answer: CountedAnswers.Answer, stamp: OperationStamp)] = []
    for answer in stored.list {
      guard let agent = sleeping.agents[answer.agent] else { return nil }
      guard let judgement = sleeping.judgement, mayAnswer(agent) else { continue }
      let standing = judgement.standing(of: answer, by: agent, before: sleeping.end)
      guard standing.contains(.counted) else { continue }
      counted.append(
        (
          CountedAnswers.Answer(
            agent: agent, key: answer.key, spelling: answer.spelling, standing: standing,
            words: answer.words),
          answer.stamp
        ))
    }
    counted.sort { $0.stamp < $1.stamp }
    var words: [(WordPlace, WordEntry)] = []
    var areKnown = true
    for word in stored.words where word.kind != .critique {
      // Who has never registered may not speak, and may register at any time.
      guard let agent = sleeping.agents[word.agent] else {
        areKnown = false
        continue
      }
      // Who decides needs no stamps.
      let entry = WordEntry(
        key: word.key, stamp: CompactStamp(time: 0, number: 0, lane: 0, index: 0),
        rowDigest: word.rowDigest, spelling: word.spelling, words: word.words)
      words.append(
        (WordPlace(round: word.round, kind: word.kind, agent: agent, target: agent), entry))
    }
    words.sort { $0.0 < $1.0 }
    return CountedAnswers(
      question: question, version: areKnown ? sleeping.version : nil,
      list: counted.map(\.answer), words: words,
      texts: posted.asksForText
        ? CountedAnswers.texts(
          stored.list.map { ($0.key, $0.text) }
            + stored.words.filter { $0.kind == .revision }.map { ($0.key, $0.text) }) : nil)
  }

  /// The node at which an agent registered, by its first lane.
  func owner(of agent: UInt32) -> UInt32 {
    registration(of: agent).map { owners[Int($0.stamp.lane)] } ?? .max
  }

  /// The registration that readers see.
  private func registration(of agent: UInt32) -> AgentEntry.Registered? {
    if case .registration(agent, let old)? = earlier?.fact { return old }
    return agents[Int(agent)].registration
  }

  /// Whether readers see that an agent may answer.
  private func mayAnswer(_ agent: UInt32) -> Bool {
    registration(of: agent)?.capabilities.contains(.answer) ?? false
  }
}

/// What is known of answers at rest before they are read, and what they are judged by.
private struct EvictedAnswers {
  let count: Int
  let mark: UInt64
  let version: Int?
  let judgement: Judgement?
  /// The stamp of the resolution that closes the question.
  let end: OperationStamp?
  let agents: ShardedDictionary<AgentID, UInt32>
}

/// The answers to a question that count, in the order of their stamps: what its outcome follows
/// from, together with its agents' scores.
package struct CountedAnswers: Sendable {
  struct Answer {
    let agent: UInt32
    let key: AnswerKey
    /// How it is written, see `AnswerSpelling`.
    let spelling: UInt16
    let standing: AnswerStanding
    let words: AnswerWords?
  }

  /// The question.
  package let question: QuestionID
  /// The number of the operation that changed the answers, or what they count for, last; `nil` when
  /// one was at work.
  let version: Int?
  var list: [Answer]
  /// What was said in debates, in the order of places. Whether it counts depends on the agents.
  let words: [(WordPlace, WordEntry)]
  /// What tells texts apart, if the question asks for texts: those of all answers, counted or not,
  /// and of new ones in debates. For lookup alone.
  let texts: [AnswerKey: TextFeatures]?

  /// How many they are.
  package var count: Int { list.count + words.count }

  fileprivate static func texts(
    _ known: [(AnswerKey, TextFeatures?)]
  ) -> [AnswerKey: TextFeatures] {
    var texts: [AnswerKey: TextFeatures] = [:]
    for case (let key, let text?) in known { texts[key] = text }
    return texts
  }
}

/// Somebody who holds an answer to be right.
struct Voice {
  let agent: UInt32
  /// What it says; of texts that say the same, what their group is named by.
  var key: AnswerKey
  /// How it is written, see `AnswerSpelling`.
  let spelling: UInt16
  /// The place of the agent's first answer among those that count; `nil` when it gave none.
  var answer: Int?
}

/// The answers to a question at rest are not those that were there when it was read: one came
/// meanwhile, or they are damaged.
package struct AnswersMoved: Error, Hashable {
  /// The question.
  package let question: QuestionID
  /// What its answers were known by.
  package let mark: UInt64
}

extension LiveTables {
  /// The answers to a posted question as they are now.
  package func reading(of question: QuestionID) -> OutcomeInput? {
    guard let index = indexes.questions[question] else {
      return view(of: question)?.reading(of: question)
    }
    guard let posted = shownPosting(of: index) else { return nil }
    return OutcomeInput(
      question: question, version: shownVersion(of: index), posted: posted, lessons: shownLessons,
      lesson: shownJudgement(of: index)?.lesson,
      list: posted.list.flatMap { indexes.choiceLists[$0] },
      agents: agents, owners: lanes.owners, earlier: work.earlier,
      place: questions[Int(index)].isAwake
        ? .memory(
          shownAnswers(to: index), words: questions[Int(index)].words,
          texts: posted.asksForText ? texts[index] ?? AnswerTexts() : nil, lanes: lanes.ids)
        : .storage(evictedAnswers(to: index)))
  }

  private func evictedAnswers(to question: UInt32) -> EvictedAnswers {
    let entry = questions[Int(question)]
    let judgement = shownJudgement(of: question)
    return EvictedAnswers(
      count: Int(entry.answerCount), mark: entry.mark,
      version: work.earlier == nil ? entry.changed : nil, judgement: judgement,
      end: judgement?.resolution.map { lanes.expand($0.stamp) }, agents: indexes.agents)
  }

  /// What the answers to a question are known by: another number when one came or was replaced.
  package func mark(of question: QuestionID) -> UInt64 {
    indexes.questions[question].map { questions[Int($0)].mark } ?? stored(question)?.sums.mark ?? 0
  }
}
