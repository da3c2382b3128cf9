internal import AnswerCore
internal import Operations
internal import Primitives
package import Records

/// A snapshot of a question's answers, so that its outcome can be computed elsewhere: there may be
/// more answers than one event loop iteration can process.
///
/// It shares storage with the tables, which copy on write, so it retains only what the outcome
/// depends on.
package struct OutcomeInput: Sendable {
  fileprivate enum Location {
    case memory(
      ChunkedMap<UInt32, AnswerEntry>, messages: ChunkedMap<DebateEntryKey, DebateEntry>,
      features: AnswerTexts, lanes: [LaneID])
    case storage(EvictedAnswers)
    case cached(CountedAnswers)
  }

  package let question: QuestionID
  /// The cache key of the outcome.
  package let version: OutcomeVersion
  let posted: QuestionEntry.Posting
  /// Whether guesses of the matcher are left out.
  let isStrict: Bool
  /// Whether newcomers lose ties, and have no say in how established agents' answers are grouped.
  let protectsEstablished: Bool
  /// The statistics from all ground truth, including this question's.
  let statistics: AccuracyStatistics
  /// The update from this question's own ground truth, if any.
  let accuracyUpdate: AccuracyUpdate?
  /// The index of the question's choice list in the statistics, if it has one.
  let list: UInt32?
  let agents: ChunkedList<AgentEntry>
  /// For each lane that stamps reference, the first lane of the same node.
  let owners: [UInt32]
  let readSnapshot: ReadSnapshot?
  fileprivate var location: Location

  /// Whether the answers are evicted, so that only `decide(reading:into:)` finds them.
  package var isEvicted: Bool { if case .storage = location { true } else { false } }

  /// Returns a copy that uses previously read answers, if they are still current.
  package func reusing(_ answers: CountedAnswers?) -> OutcomeInput {
    guard case .storage(let evicted) = location, let version = evicted.version, let answers,
      answers.question == question, answers.version == version
    else { return self }
    var input = self
    input.location = .cached(answers)
    return input
  }

  /// Computes the outcome of the counted answers. O(n log n) in the answers.
  package func decide() -> QuestionOutcome { explain().outcome }

  /// Computes the outcome, reading evicted answers and appending them to `loadedAnswers`. Throws
  /// `AnswersChanged` if the stored answers have changed since the snapshot.
  package func decide(
    reading source: some RowSource, into loadedAnswers: inout [CountedAnswers]
  ) throws -> QuestionOutcome {
    try explain(reading: source, into: &loadedAnswers).outcome
  }

  /// Computes and explains the outcome of the counted answers.
  ///
  /// Weights come from each agent's track record on other questions, so that a resolved question
  /// never justifies itself.
  package func explain() -> ExplainedOutcome {
    switch location {
    case .memory: explain(countedInMemory)
    case .cached(let answers): explain(answers)
    case .storage: preconditionFailure("a decision needs evicted answers")
    }
  }

  /// Explains the outcome, reading evicted answers like `decide(reading:into:)`.
  package func explain(
    reading source: some RowSource, into loadedAnswers: inout [CountedAnswers]
  ) throws -> ExplainedOutcome {
    explain(try counted(reading: source, into: &loadedAnswers))
  }

  /// Returns the counted answers, from memory or storage.
  func counted(
    reading source: some RowSource, into loadedAnswers: inout [CountedAnswers]
  ) throws -> CountedAnswers {
    if case .cached(let answers) = location { return answers }
    guard case .storage(let evicted) = location else { return countedInMemory }
    let stored = try source.answers(to: question)
    guard stored.list.count == evicted.count, stored.checksum == evicted.checksum,
      let counted = counted(stored, evicted)
    else { throw AnswersChanged(question: question, checksum: evicted.checksum) }
    loadedAnswers.append(counted)
    return counted
  }

  /// Returns the outcome so far, and whether the missing answers can no longer change it; see
  /// `isSettled`. The answers must be resident.
  package func decideEarly() -> (outcome: ExplainedOutcome, isSettled: Bool) {
    let counted = countedInMemory
    let explained = explain(counted)
    return (explained, isSettled(explained, counted))
  }

  func explain(_ answers: CountedAnswers) -> ExplainedOutcome {
    guard let terms = posted.terms else { return weighByScores(answers.list) }
    return terms.policy == nil ? weighByExpertise(answers) : weighByVote(answers, terms)
  }

  /// Combines an outcome with the agents that contributed to it.
  func explained(
    _ outcome: TentativeOutcome, _ votes: [CastVote], _ reasons: [AnswerReasons], answers: Int,
    blend: OutcomeBlend? = nil, similarity: [UInt32] = []
  ) -> ExplainedOutcome {
    ExplainedOutcome(
      outcome: QuestionOutcome(
        outcome: outcome, agents: votes.prefix(answers).map { agents[Int($0.agent)].agent }),
      keys: votes.prefix(answers).map(\.key), reasons: Array(reasons.prefix(answers)),
      finalVotes: votes.indices.dropFirst(answers).map {
        ExplainedVote(
          agent: agents[Int(votes[$0].agent)].agent, key: votes[$0].key, reasons: reasons[$0])
      }, blend: blend, similarityMillionths: similarity)
  }

  var countedInMemory: CountedAnswers {
    guard case .memory(let answers, let messages, let features, let lanes) = location else {
      preconditionFailure("a decision needs evicted answers")
    }
    var counted: [(agent: UInt32, answer: AnswerEntry)] = []
    for (agent, answer) in answers where answer.standing.contains(.counted) {
      counted.append((agent, answer))
    }
    counted.sort { $0.answer.stamp.precedes($1.answer.stamp, lanes) }
    return CountedAnswers(
      question: question, version: nil,
      list: counted.map { agent, answer in
        CountedAnswers.Answer(
          agent: agent, key: answer.key, spelling: answer.spelling, standing: answer.standing,
          words: answer.words)
      }, messages: messages.map { ($0.key, $0.value) },
      features: messages.isEmpty ? features : Self.current(features, answers, messages),
      asksForText: posted.asksForText)
  }

  /// Leaves out the features of replaced answers, which a vote could name. They depend on the order
  /// in which operations arrived.
  private static func current(
    _ features: AnswerTexts, _ answers: ChunkedMap<UInt32, AnswerEntry>,
    _ messages: ChunkedMap<DebateEntryKey, DebateEntry>
  ) -> AnswerTexts {
    let revised = messages.compactMap { $0.key.kind == .revision ? $0.value.key : nil }
    var current = AnswerTexts()
    for key in answers.map(\.value.key) + revised { current[key] = features[key] }
    return current
  }

  /// The delegates that have not answered yet.
  var missingDelegates: [UInt32] {
    guard case .memory(let answers, _, _, _) = location else { return [] }
    let delegates = (posted.admitted ?? []).filter { !answers.search($0).isFound }
    return delegates.sorted()
  }

  /// Returns each agent's position in the last debate round in which it stated one: its vote, or
  /// else its revised answer. Ordered by agent ID.
  func debateVotes(in counted: CountedAnswers) -> [CastVote] {
    let rounds = posted.terms?.rounds ?? 0
    // Messages ascend by round, with votes after revisions, so an agent's last one wins.
    var lastMessages = ChunkedMap<UInt32, DebateEntry>()
    for (key, message) in counted.messages {
      guard key.round <= rounds, key.kind != .critique, posted.admits(key.agent),
        mayAnswer(key.agent), posted.offers(message.key), !message.key.isPassOrFailure,
        message.refusal == nil
      else { continue }
      lastMessages[key.agent] = message
    }
    // Indices of agents differ from node to node.
    return lastMessages.map {
      CastVote(agent: $0.key, key: $0.value.key, spelling: $0.value.spelling, words: $0.value.words)
    }
    .sorted { agents[Int($0.agent)].agent < agents[Int($1.agent)].agent }
  }

  /// Returns the stored answers that count; `nil` if one is from an unknown agent.
  private func counted(
    _ stored: StoredAnswers, _ evicted: EvictedAnswers
  ) -> CountedAnswers? {
    var counted: [(answer: CountedAnswers.Answer, stamp: OperationStamp)] = []
    for answer in stored.list {
      guard let agent = evicted.agents[answer.agent] else { return nil }
      guard let judgement = evicted.judgement, mayAnswer(agent) else { continue }
      let standing = judgement.standing(of: answer, by: agent, before: evicted.resolutionStamp)
      guard standing.contains(.counted) else { continue }
      counted.append((CountedAnswers.Answer(answer, by: agent, standing), answer.stamp))
    }
    counted.sort { $0.stamp < $1.stamp }
    var messages: [(DebateEntryKey, DebateEntry)] = []
    var areAgentsKnown = true
    for message in stored.messages where message.kind != .critique {
      // An unregistered agent's messages do not count, but it may register at any time.
      guard let agent = evicted.agents[message.agent] else {
        areAgentsKnown = false
        continue
      }
      messages.append(message.position(of: agent))
    }
    messages.sort { $0.0 < $1.0 }
    return CountedAnswers(
      question: question, version: areAgentsKnown ? evicted.version : nil,
      list: counted.map(\.answer), messages: messages, features: stored.features,
      asksForText: posted.asksForText)
  }

  /// Returns the node at which an agent registered, as the index of its first lane.
  func owner(of agent: UInt32) -> UInt32 {
    registration(of: agent).map { owners[Int($0.stamp.lane)] } ?? .max
  }

  /// The registration that readers see.
  private func registration(of agent: UInt32) -> AgentEntry.Registration? {
    if case .registration(agent, let old)? = readSnapshot?.fact { return old }
    return agents[Int(agent)].registration
  }

  /// Whether readers see that an agent may answer.
  private func mayAnswer(_ agent: UInt32) -> Bool {
    registration(of: agent)?.capabilities.contains(.answer) ?? false
  }
}

/// The metadata of evicted answers, and the criteria for judging them once they are read.
private struct EvictedAnswers {
  let count: Int
  let checksum: UInt64
  let version: Int?
  let judgement: Judgement?
  /// The stamp of the resolution that closes the question.
  let resolutionStamp: OperationStamp?
  let agents: ShardedDictionary<AgentID, UInt32>
}

/// The counted answers to a question, in stamp order. With the agents' scores, they determine its
/// outcome.
package struct CountedAnswers: Sendable {
  struct Answer {
    let agent: UInt32
    let key: AnswerKey
    /// A fingerprint of its spelling, see `AnswerSpelling`.
    let spelling: UInt16
    let standing: AnswerStanding
    let words: AnswerWords?
  }

  package let question: QuestionID
  /// The number of the last operation that changed the answers or their standing; `nil` if an
  /// operation was in progress.
  let version: Int?
  var list: [Answer]
  /// The debate messages in key order. Whether one counts depends on its agent.
  var messages: [(DebateEntryKey, DebateEntry)]
  /// The features of all answers, counted or not, and of debate revisions.
  fileprivate let features: AnswerTexts
  fileprivate let asksForText: Bool

  /// The number of answers and debate messages.
  package var count: Int { list.count + messages.count }

  /// The bytes of the values that it holds. O(n).
  package var valueByteCount: Int { features.reduce(0) { $0 + ($1.value.value?.utf8.count ?? 0) } }

  /// The sketches of the answers, if the question asks for text. Used only for lookup. O(n).
  var texts: [AnswerKey: TextFeatures]? {
    guard asksForText else { return nil }
    var sketches: [AnswerKey: TextFeatures] = [:]
    for (key, feature) in features { sketches[key] = feature.sketch }
    return sketches
  }

  /// Returns the compared text of the structured answer, number or date that has a key.
  func value(of key: AnswerKey) -> String? { features[key]?.value }

  /// Returns the compared text of a vote; see `value(of:)` of a key.
  func value(of vote: CastVote) -> String? { value(of: vote.ownKey ?? vote.key) }
}

extension StoredAnswers {
  fileprivate var features: AnswerTexts {
    var features = AnswerTexts()
    for answer in list {
      if let feature = answer.text { features.keep(feature, for: answer.key) }
    }
    for message in messages {
      if let feature = message.text { features.keep(feature, for: message.key) }
    }
    return features
  }
}

extension CountedAnswers.Answer {
  init(_ answer: StoredAnswer, by agent: UInt32, _ standing: AnswerStanding) {
    self.init(
      agent: agent, key: answer.key, spelling: answer.spelling, standing: standing,
      words: answer.words)
  }
}

/// An agent's support for an answer.
struct CastVote {
  let agent: UInt32
  /// The answer's key; for equivalent texts, the key of their group.
  var key: AnswerKey
  /// A fingerprint of its spelling, see `AnswerSpelling`.
  let spelling: UInt16
  /// The index of the agent's first answer among the counted ones; `nil` if it has none.
  var answer: Int?
  var words: AnswerWords?
  /// What matching has ignored to put it into its group.
  var guess = Guess.none
  /// The key of a structured answer, once `key` is that of its group.
  var ownKey: AnswerKey?
}

/// A mismatch between an evicted question's stored answers and its snapshot: an answer arrived in
/// between, or storage is corrupt.
package struct AnswersChanged: Error, Hashable {
  package let question: QuestionID
  /// The expected checksum of its answers.
  package let checksum: UInt64
}

extension LiveTables {
  /// Returns a snapshot of the answers to a posted question.
  package func outcomeInput(of question: QuestionID) -> OutcomeInput? {
    guard let index = indexes.questions[question] else {
      return view(of: question)?.outcomeInput(of: question)
    }
    guard let posted = visiblePosting(of: index) else { return nil }
    return OutcomeInput(
      question: question, version: visibleVersion(of: index), posted: posted,
      isStrict: matchesStrictly(posted), protectsEstablished: protectsEstablished(posted.terms),
      statistics: visibleStatistics,
      accuracyUpdate: visibleJudgement(of: index)?.accuracyUpdate,
      list: posted.list.flatMap { indexes.choiceLists[$0] },
      agents: agents, owners: lanes.owners, readSnapshot: work.readSnapshot,
      location: questions[Int(index)].isResident
        ? .memory(
          visibleAnswers(to: index), messages: questions[Int(index)].messages,
          features: texts[index] ?? AnswerTexts(), lanes: lanes.ids)
        : .storage(evictedAnswers(to: index)))
  }

  private func evictedAnswers(to question: UInt32) -> EvictedAnswers {
    let entry = questions[Int(question)]
    let judgement = visibleJudgement(of: question)
    return EvictedAnswers(
      count: Int(entry.answerCount), checksum: entry.checksum,
      version: work.readSnapshot == nil ? entry.version : nil, judgement: judgement,
      resolutionStamp: judgement?.resolution.map { lanes.expand($0.stamp) }, agents: indexes.agents)
  }

  /// Returns the checksum of a question's answers, which changes when one is added or replaced.
  package func checksum(of question: QuestionID) -> UInt64 {
    indexes.questions[question].map { questions[Int($0)].checksum } ?? stored(question)?.totals
      .checksum ?? 0
  }
}

extension UInt32 {
  /// Takes a question's own answer out of a count.
  func lessOne(if isIncluded: Bool = true) -> UInt32 { isIncluded && self > 0 ? self - 1 : self }
}
