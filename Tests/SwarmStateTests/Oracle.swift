import AnswerCore
import DecisionCore
import Operations
import Primitives
import Records
import SwarmState

/// An agent's track record in one category, learned from ground truth.
struct CategoryRecord: Equatable {
  let answers: UInt32
  let right: UInt32
  let errorSums: [Int32]

  init(_ record: AgentRecord) {
    answers = record.answers
    right = record.correctAnswers
    errorSums = record.errorSums
  }

  init(answers: Int, right: Int, errorSums: [Int]) {
    self.answers = UInt32(answers)
    self.right = UInt32(right)
    self.errorSums = errorSums.map { Int32($0) }
  }
}

/// The observable state of the live tables, for comparison.
struct ObservedState: Equatable {
  var records: [CategoryRecord] = []
  var agents: [AgentSummary?] = []
  var tokens: [AgentSummary?] = []
  var scores: [Score?] = []
  var questions: [QuestionSummary?] = []
  var answers: [AnswerSummary?] = []
  var outcomes: [QuestionOutcome?] = []
  var members: [Member] = []
  var revocationTimes: [UInt64] = []

  init() {}

  init(of tables: LiveTables, deciding: Bool = true) {
    agents = Workload.agents.map { tables.agent($0) }
    tokens = Workload.tokens.map { tables.agent(forTokenDigest: $0) }
    scores = Workload.agents.map { tables.score($0) }
    questions = Workload.questions.map { question in
      // The count of unrevealed commitments is not tracked for evicted answers.
      var summary = tables.question(question)
      summary?.answersUnrevealed = 0
      return summary
    }
    members = tables.members
    revocationTimes = Workload.agents.map { tables.sessionCutoff(of: $0) }
    records = Workload.agents.flatMap { agent in
      QuestionCategory.allCases.map { CategoryRecord(tables.record(of: agent, in: $0)) }
    }
    guard deciding else { return }
    answers = Workload.questions.flatMap { question in
      Workload.agents.map { tables.answer(question, $0) }
    }
    outcomes = Workload.questions.map { tables.outcomeInput(of: $0)?.decide() }
  }
}

/// A stateless reference model that applies the ledger's rules to a complete set of operations.
struct Oracle {
  typealias Fact<Content> = (content: Content, stamp: OperationStamp)

  let registrations: [Fact<AgentRegistration>]
  let postings: [Fact<QuestionPosting>]
  let answers: [Fact<AnswerPosting>]
  let resolutions: [Fact<Resolution>]
  let announcements: [Fact<MemberAnnouncement>]
  let messages: [Fact<DebateMessage>]
  let revocations: [Fact<SessionRevocation>]
  /// The keys of commitments that were never revealed, by stamp.
  let unrevealedKeys: [OperationStamp: AnswerKey]
  /// Reveal times in milliseconds, by the stamp of the commitment.
  let revealTimes: [OperationStamp: UInt64]

  init(_ operations: [StampedOperation]) {
    var registrations: [Fact<AgentRegistration>] = []
    var postings: [Fact<QuestionPosting>] = []
    var answers: [Fact<AnswerPosting>] = []
    var resolutions: [Fact<Resolution>] = []
    var announcements: [Fact<MemberAnnouncement>] = []
    var messages: [Fact<DebateMessage>] = []
    var revocations: [Fact<SessionRevocation>] = []
    var unrevealedKeys: [OperationStamp: AnswerKey] = [:]
    var revealTimes: [OperationStamp: UInt64] = [:]
    for placed in operations.sorted(by: { $0.stamp < $1.stamp }) {
      switch placed.operation {
      case .register(let content): registrations.append((content, placed.stamp))
      case .ask(let content): postings.append((content, placed.stamp))
      case .answer(let content): answers.append((content, placed.stamp))
      case .resolve(let content): resolutions.append((content, placed.stamp))
      case .announce(let content): announcements.append((content, placed.stamp))
      case .commit(let content):
        let revealed = Oracle.revealed(content, at: placed.stamp, operations)
        if let revealed {
          // A reveal counts as at least one millisecond later than its commitment.
          revealTimes[placed.stamp] = max(revealed.time, placed.stamp.time.milliseconds + 1)
        } else {
          unrevealedKeys[placed.stamp] = content.key
        }
        answers.append((revealed?.posting ?? Oracle.placeholder(content), placed.stamp))
      case .debate(let content): messages.append((content, placed.stamp))
      case .revokeSessions(let content): revocations.append((content, placed.stamp))
      default: break
      }
    }
    self.registrations = registrations
    self.postings = postings
    self.answers = answers
    self.resolutions = resolutions
    self.announcements = announcements
    self.messages = messages
    self.revocations = revocations
    self.unrevealedKeys = unrevealedKeys
    self.revealTimes = revealTimes
  }

  /// Returns the committed answer, if a later operation in the same lane reveals it.
  private static func revealed(
    _ answer: AnswerCommitment, at stamp: OperationStamp, _ operations: [StampedOperation]
  ) -> (posting: AnswerPosting, time: UInt64)? {
    for placed in operations {
      guard case .reveal(let reveal)? = placed.operation, placed.stamp.lane == stamp.lane,
        (placed.stamp.number, placed.stamp.index) > (stamp.number, stamp.index),
        reveal.commitment == answer
      else { continue }
      return (reveal.posting, placed.stamp.time.milliseconds)
    }
    return nil
  }

  private static func placeholder(_ answer: AnswerCommitment) -> AnswerPosting {
    AnswerPosting(
      question: answer.question, agent: answer.agent, value: "", content: "", reasoning: "",
      confidenceMillionths: 0, stakeMillionths: answer.stakeMillionths)
  }

  func registration(_ agent: AgentID) -> Fact<AgentRegistration>? {
    registrations.first { $0.content.agent == agent }
  }

  func may(_ agent: AgentID, _ capability: Capabilities) -> Bool {
    registration(agent)?.content.capabilities.contains(capability) ?? false
  }

  func posting(_ question: QuestionID) -> Fact<QuestionPosting>? {
    postings.first { $0.content.question == question }
  }

  func answer(_ question: QuestionID, _ agent: AgentID) -> Fact<AnswerPosting>? {
    answers.first { $0.content.question == question && $0.content.agent == agent }
  }

  /// Returns a value's canonical key, using the workload's table of equivalent values.
  func canonicalKey(_ value: String, _ form: AnswerFormat?) -> AnswerKey {
    let known = Workload.values.first { $0.0 == value }
    guard let form else { return CanonicalAnswer.key(of: known?.1 ?? value.lowercased()) }
    return form.key(of: form.kind == .short ? known?.2 ?? value.lowercased() : value)
  }

  func offers(_ posting: QuestionPosting, _ key: AnswerKey) -> Bool {
    posting.choices.isEmpty || posting.choices.contains { canonicalKey($0, posting.form) == key }
  }

  func canonicalKey(_ answer: AnswerPosting) -> AnswerKey {
    canonicalKey(answer.value, answer.form)
  }
  func canonicalKey(_ resolution: Resolution) -> AnswerKey {
    canonicalKey(resolution.value, resolution.form)
  }

  func effectiveResolution(_ question: QuestionID) -> Fact<Resolution>? {
    guard let posting = posting(question) else { return nil }
    // Only a resolver's first resolution of a question counts.
    let messages = Workload.agents.compactMap { resolver in
      resolutions.first { $0.content.question == question && $0.content.resolver == resolver }
    }
    return messages.sorted { $0.stamp < $1.stamp }.first {
      may($0.content.resolver, .resolve) && offers(posting.content, canonicalKey($0.content))
    }
  }

  func counts(_ answer: Fact<AnswerPosting>) -> Bool {
    if unrevealedKeys[answer.stamp] != nil { return false }
    if let revealed = revealTimes[answer.stamp] {
      guard posting(answer.content.question)?.content.terms?.mode == .bft else { return false }
      let truth = effectiveResolution(answer.content.question)?.stamp.time.milliseconds
      if revealed >= truth ?? .max { return false }
    }
    let question = answer.content.question
    guard let posting = posting(question)?.content else { return false }
    return may(posting.asker, .ask) && may(answer.content.agent, .answer)
      && answer.stamp.time.milliseconds <= posting.deadlineMilliseconds
      && offers(posting, canonicalKey(answer.content))
      && (effectiveResolution(question).map { answer.stamp < $0.stamp } ?? true)
  }

  /// Returns whether an answer is correct, or `nil` if it does not count toward accuracy.
  func isCorrect(_ answer: Fact<AnswerPosting>) -> Bool? {
    guard counts(answer), let resolution = effectiveResolution(answer.content.question),
      resolution.content.resolver != answer.content.agent
    else { return nil }
    return canonicalKey(resolution.content) == canonicalKey(answer.content)
  }

  /// Returns an agent's first answer to each question except `question`.
  func kept(by agent: AgentID, except question: QuestionID? = nil) -> [Fact<AnswerPosting>] {
    Workload.questions.filter { $0 != question }.compactMap { answer($0, agent) }
  }

  func score(_ agent: AgentID, except question: QuestionID? = nil) -> Score {
    let kept = kept(by: agent, except: question)
    return Score(
      answersCounted: UInt32(kept.count { counts($0) }),
      resolvedAnswers: UInt32(kept.count { isCorrect($0) != nil }),
      correct: UInt32(kept.count { isCorrect($0) == true }))
  }
}

// MARK: - Expected state

extension Oracle {
  var state: ObservedState {
    var state = ObservedState()
    state.agents = Workload.agents.map { registration($0).map(summary) }
    state.tokens = Workload.tokens.map { token in
      registrations.first {
        $0.content.tokenDigest == token && registration($0.content.agent)?.stamp == $0.stamp
      }.map(summary)
    }
    state.scores = Workload.agents.map { registration($0) == nil ? nil : score($0) }
    state.questions = Workload.questions.map(question)
    state.answers = Workload.questions.flatMap { question in
      Workload.agents.map { agent in
        answer(question, agent).map { fact in
          AnswerSummary(
            key: unrevealedKeys[fact.stamp] ?? canonicalKey(fact.content),
            confidenceMillionths: fact.content.confidenceMillionths, isCounted: counts(fact),
            isCorrect: isCorrect(fact), stamp: fact.stamp)
        }
      }
    }
    state.outcomes = Workload.questions.map(outcome)
    state.records = Workload.agents.flatMap { agent in
      QuestionCategory.allCases.map { category in
        let record = record(of: agent, in: category)
        return CategoryRecord(
          answers: record.answers, right: record.right, errorSums: record.errorSums)
      }
    }
    state.revocationTimes = Workload.agents.map { agent in
      revocations.filter { $0.content.agent == agent }.map { revocation in
        let latest = revocation.stamp.time.milliseconds + 2_000
        return revocation.content.beforeMilliseconds > latest
          ? latest : revocation.content.beforeMilliseconds
      }.max() ?? 0
    }
    state.members = Workload.nodes.compactMap { node in
      let facts = announcements.filter { $0.content.node == node }
      guard let first = facts.first, let last = facts.last else { return nil }
      return Member(
        node: node, role: first.content.role, transportAddress: last.content.transportAddress,
        apiAddress: last.content.apiAddress, firstStamp: first.stamp, lastStamp: last.stamp)
    }
    return state
  }

  private func summary(_ fact: Fact<AgentRegistration>) -> AgentSummary {
    AgentSummary(
      agent: fact.content.agent, name: fact.content.name,
      capabilities: fact.content.capabilities,
      grantedCapabilities: fact.content.grantedCapabilities, stamp: fact.stamp)
  }

  private func question(_ question: QuestionID) -> QuestionSummary? {
    guard let fact = posting(question) else { return nil }
    let kept = Workload.agents.compactMap { answer(question, $0) }
    return QuestionSummary(
      question: question, asker: fact.content.asker, askerMayAsk: may(fact.content.asker, .ask),
      category: fact.content.category, deadlineMilliseconds: fact.content.deadlineMilliseconds,
      minimumAnswers: fact.content.minimumAnswers, choices: fact.content.choices,
      terms: fact.content.terms, answers: UInt32(kept.count), answersUnrevealed: 0,
      answersCounted: UInt32(kept.count { counts($0) }),
      resolution: effectiveResolution(question).map {
        ResolutionSummary(
          resolver: $0.content.resolver, value: $0.content.value,
          key: canonicalKey($0.content), stamp: $0.stamp)
      },
      stamp: fact.stamp)
  }

  private func outcome(_ question: QuestionID) -> QuestionOutcome? {
    guard let fact = posting(question) else { return nil }
    let counted = Workload.agents.compactMap { answer(question, $0) }.filter { counts($0) }
      .sorted { $0.stamp < $1.stamp }
    if fact.content.terms != nil {
      return QuestionOutcome(
        outcome: decision(on: question, fact.content, counted),
        agents: counted.map(\.content.agent))
    }
    let weighed = counted.map { answer in
      let score = score(answer.content.agent, except: question)
      return WeighedAnswer(
        key: canonicalKey(answer.content),
        resolved: score.resolvedAnswers, correct: score.correct,
        spelling: spelling(of: answer.content))
    }
    return QuestionOutcome(
      outcome: TentativeOutcome.decide(
        answers: weighed, minimumAnswers: Int(fact.content.minimumAnswers)),
      agents: counted.map(\.content.agent))
  }
}

// MARK: - Questions with a form

extension Oracle {
  private func spelling(of answer: AnswerPosting) -> UInt16 {
    AnswerSpelling.fingerprint(value: answer.value, content: answer.content)
  }

  /// Returns the answers that count toward accuracy, if the question has a form.
  private func gradedAnswers(_ question: QuestionID) -> [(
    agent: AgentID, key: AnswerKey, right: Bool
  )] {
    guard posting(question)?.content.terms != nil else { return [] }
    return Workload.agents.compactMap { agent in
      guard let fact = answer(question, agent), let isRight = isCorrect(fact) else { return nil }
      return (agent, canonicalKey(fact.content), isRight)
    }
  }

  /// Computes an agent's track record in a category, optionally leaving out one question.
  private func record(
    of agent: AgentID, in category: QuestionCategory, except excluded: QuestionID? = nil
  ) -> (answers: Int, right: Int, errorSums: [Int]) {
    var record = (answers: 0, right: 0, errorSums: [Int](repeating: 0, count: 64))
    for question in Workload.questions
    where question != excluded && posting(question)?.content.category == category {
      for answer in gradedAnswers(question) where answer.agent == agent {
        record.answers += 1
        if answer.right {
          record.right += 1
        } else {
          let hash = DecisionOracle.error(question: question.high, answer: answer.key.high)
          record.errorSums[Int(hash >> 58)] += hash % 2 == 1 ? -1 : 1
        }
      }
    }
    return record
  }

  /// Returns the choice keys of a question that uses confusion matrices.
  private func list(_ posting: QuestionPosting) -> [AnswerKey]? {
    guard let terms = posting.terms, terms.isRecurring, !posting.choices.isEmpty else { return nil }
    return posting.choices.map { canonicalKey($0, terms.form) }
  }

  /// Returns the category's other resolved questions with the same choices, and each ground truth's
  /// index.
  private func truths(
    of list: [AnswerKey], _ category: QuestionCategory, except excluded: QuestionID
  ) -> [(question: QuestionID, truth: Int)] {
    Workload.questions.compactMap { question in
      guard question != excluded, let known = posting(question)?.content,
        known.category == category,
        self.list(known) == list, let truth = effectiveResolution(question),
        let index = list.firstIndex(of: canonicalKey(truth.content))
      else { return nil }
      return (question, index)
    }
  }

  /// Returns an agent's confusion matrix, indexed by ground truth, then answer.
  private func table(
    of agent: AgentID, _ list: [AnswerKey], _ truths: [(question: QuestionID, truth: Int)]
  ) -> [[Int]] {
    var table = list.map { _ in list.map { _ in 0 } }
    for (question, truth) in truths {
      for answer in gradedAnswers(question) where answer.agent == agent {
        guard let chosen = list.firstIndex(of: answer.key) else { continue }
        table[truth][chosen] += 1
      }
    }
    return table
  }

  /// Returns each agent's vote after the debate: agents that answered, in answer order, then the
  /// others. Empty without a debate.
  private func finalVotes(
    on question: QuestionID, _ posting: QuestionPosting, _ counted: [Fact<AnswerPosting>]
  ) -> [(agent: AgentID, key: AnswerKey, spelling: UInt16)] {
    var last: [AgentID: (key: AnswerKey, spelling: UInt16)] = [:]
    for round in UInt8(1)...3 where round <= posting.terms?.rounds ?? 0 {
      for kind in [DebateMessageKind.revision, .vote] {
        for agent in Workload.agents where may(agent, .answer) {
          let message = messages.first {
            $0.content.question == question && $0.content.round == round
              && $0.content.kind == kind && $0.content.agent == agent
          }?.content
          guard let message, offers(posting, message.key) else { continue }
          last[agent] = (message.key, spelling(of: message.payload))
        }
      }
    }
    if last.isEmpty { return [] }
    let first = counted.map { fact in
      let agent = fact.content.agent
      let message = last[agent] ?? (canonicalKey(fact.content), spelling(of: fact.content))
      return (agent: agent, key: message.key, spelling: message.spelling)
    }
    let others = Workload.agents.compactMap { agent in
      last[agent].map { (agent: agent, key: $0.key, spelling: $0.spelling) }
    }
    return first + others.filter { other in !first.contains { $0.agent == other.agent } }
  }

  private func decision(
    on question: QuestionID, _ posting: QuestionPosting, _ counted: [Fact<AnswerPosting>]
  ) -> TentativeOutcome {
    let first = counted.map {
      (agent: $0.content.agent, key: canonicalKey($0.content), spelling: spelling(of: $0.content))
    }
    let last = finalVotes(on: question, posting, counted)
    let choices = list(posting) ?? Array(Set((first + last).map(\.key))).sorted()
    let decisions = (last.isEmpty ? [first] : [first, last]).map {
      decision(on: question, posting, $0, choices)
    }
    return TentativeOutcome.decide(
      answers: (first + last).map { WrittenAnswer(key: $0.key, spelling: $0.spelling) },
      initialCount: counted.count, minimumAnswers: Int(posting.minimumAnswers)
    ) { keys, _ in
      AnswerWeighing(
        weights: decisions.flatMap(\.weights).map { FixedPoint(raw: Int64($0) * 64) },
        probabilities: keys.map { key in
          let index = choices.firstIndex(of: key) ?? 0
          return decisions.reduce(0) { $0 + Int64($1.probabilities[index]) }
            / Int64(decisions.count)
        })
    }
  }

  private func decision(
    on question: QuestionID, _ posting: QuestionPosting,
    _ given: [(agent: AgentID, key: AnswerKey, spelling: UInt16)], _ choices: [AnswerKey]
  ) -> (weights: [Int], probabilities: [Int]) {
    let list = list(posting)
    let truths = list.map { self.truths(of: $0, posting.category, except: question) } ?? []
    let tables = Workload.agents.map { agent in
      list.map { table(of: agent, $0, truths) } ?? []
    }
    let respondents = given.map { vote in
      let record = record(of: vote.agent, in: posting.category, except: question)
      return DecisionOracle.Respondent(
        chosen: choices.firstIndex(of: vote.key) ?? 0, answers: record.answers,
        right: record.right, errorSums: record.errorSums,
        table: tables[Workload.agents.firstIndex(of: vote.agent) ?? 0])
    }
    let pooledTable = (list ?? []).indices.map { truth in
      choices.indices.map { given in tables.reduce(0) { $0 + $1[truth][given] } }
    }
    let decision = DecisionOracle(
      choiceCount: choices.count, respondents: respondents, pooledTable: pooledTable,
      truths: choices.indices.map { choice in truths.count { $0.truth == choice } }
    ).decide()
    guard posting.terms?.mode == .bft else { return decision }
    return (
      decision.weights, shares(of: decision.weights, given.map(\.agent), respondents, choices.count)
    )
  }

  /// Returns each choice's share of the total weight after per-owner caps.
  private func shares(
    of weights: [Int], _ agents: [AgentID], _ respondents: [DecisionOracle.Respondent],
    _ choices: Int
  ) -> [Int] {
    let isEqual = weights.allSatisfy { $0 == 0 }
    let lanes = agents.map { registration($0)?.stamp.lane }
    let capped = OwnerShares.cap(
      weights.map { isEqual ? 1_024 : Int64($0) }, of: lanes.map { lanes.firstIndex(of: $0) ?? 0 })
    let total = max(capped.reduce(0, +), 1)
    return (0..<choices).map { choice in
      let sum = zip(capped, respondents).reduce(Int64(0)) { $1.1.chosen == choice ? $0 + $1.0 : $0 }
      return Int(total.dividingFullWidth(sum.multipliedFullWidth(by: 65_536)).quotient)
    }
  }
}
