import AnswerCore
import DecisionCore
import Operations
import Primitives
import Records
import SwarmState

/// What declared truths have shown about an agent in a category.
struct TopicReading: Equatable {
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

/// Everything that the live tables say, to be compared.
struct Reading: Equatable {
  var records: [TopicReading] = []
  var agents: [AgentSummary?] = []
  var tokens: [AgentSummary?] = []
  var scores: [Score?] = []
  var questions: [QuestionSummary?] = []
  var answers: [AnswerSummary?] = []
  var outcomes: [QuestionOutcome?] = []
  var members: [Member] = []
  var sessionsEnds: [UInt64] = []

  init() {}

  init(of tables: LiveTables, deciding: Bool = true) {
    agents = Workload.agents.map { tables.agent($0) }
    tokens = Workload.tokens.map { tables.agent(forTokenDigest: $0) }
    scores = Workload.agents.map { tables.score($0) }
    questions = Workload.questions.map { question in
      // Answers that sleep are no more told apart.
      var summary = tables.question(question)
      summary?.answersSealed = 0
      return summary
    }
    members = tables.members
    sessionsEnds = Workload.agents.map { tables.sessionsEnd(of: $0) }
    records = Workload.agents.flatMap { agent in
      QuestionCategory.allCases.map { TopicReading(tables.record(of: agent, in: $0)) }
    }
    guard deciding else { return }
    answers = Workload.questions.flatMap { question in
      Workload.agents.map { tables.answer(question, $0) }
    }
    outcomes = Workload.questions.map { tables.reading(of: $0)?.decide() }
  }
}

/// The rules of the ledger restated over a whole set of operations, without any state.
struct Oracle {
  typealias Fact<Content> = (content: Content, stamp: OperationStamp)

  let registrations: [Fact<AgentRegistration>]
  let postings: [Fact<QuestionPosting>]
  let answers: [Fact<AnswerPosting>]
  let resolutions: [Fact<Resolution>]
  let announcements: [Fact<MemberAnnouncement>]
  let words: [Fact<DebateMessage>]
  let ends: [Fact<SessionRevocation>]
  /// The keys of answers that were never opened, by their stamps.
  let seals: [OperationStamp: AnswerKey]
  /// When the others were that had been sealed, in milliseconds, by the stamps of the seals.
  let openings: [OperationStamp: UInt64]

  init(_ operations: [Placed]) {
    var registrations: [Fact<AgentRegistration>] = []
    var postings: [Fact<QuestionPosting>] = []
    var answers: [Fact<AnswerPosting>] = []
    var resolutions: [Fact<Resolution>] = []
    var announcements: [Fact<MemberAnnouncement>] = []
    var words: [Fact<DebateMessage>] = []
    var ends: [Fact<SessionRevocation>] = []
    var seals: [OperationStamp: AnswerKey] = [:]
    var openings: [OperationStamp: UInt64] = [:]
    for placed in operations.sorted(by: { $0.stamp < $1.stamp }) {
      switch placed.operation {
      case .register(let content): registrations.append((content, placed.stamp))
      case .ask(let content): postings.append((content, placed.stamp))
      case .answer(let content): answers.append((content, placed.stamp))
      case .resolve(let content): resolutions.append((content, placed.stamp))
      case .announce(let content): announcements.append((content, placed.stamp))
      case .commit(let content):
        let opened = Oracle.opened(content, at: placed.stamp, operations)
        if let opened {
          // An answer that is opened at once was opened a millisecond later.
          openings[placed.stamp] = max(opened.time, placed.stamp.time.milliseconds + 1)
        } else {
          seals[placed.stamp] = content.key
        }
        answers.append((opened?.posting ?? Oracle.hidden(content), placed.stamp))
      case .debate(let content): words.append((content, placed.stamp))
      case .revokeSessions(let content): ends.append((content, placed.stamp))
      default: break
      }
    }
    self.registrations = registrations
    self.postings = postings
    self.answers = answers
    self.resolutions = resolutions
    self.announcements = announcements
    self.words = words
    self.ends = ends
    self.seals = seals
    self.openings = openings
  }

  /// What a sealed answer says, if its lane has said so later.
  private static func opened(
    _ answer: AnswerCommitment, at stamp: OperationStamp, _ operations: [Placed]
  ) -> (posting: AnswerPosting, time: UInt64)? {
    for placed in operations {
      guard case .reveal(let opening)? = placed.operation, placed.stamp.lane == stamp.lane,
        (placed.stamp.number, placed.stamp.index) > (stamp.number, stamp.index),
        opening.commitment == answer
      else { continue }
      return (opening.posting, placed.stamp.time.milliseconds)
    }
    return nil
  }

  private static func hidden(_ answer: AnswerCommitment) -> AnswerPosting {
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

  /// The key of a value's class by the table of the workload.
  func meaning(_ value: String, _ form: AnswerFormat?) -> AnswerKey {
    let known = Workload.values.first { $0.0 == value }
    guard let form else { return CanonicalAnswer.key(of: known?.1 ?? value.lowercased()) }
    return form.key(of: form.kind == .short ? known?.2 ?? value.lowercased() : value)
  }

  func offers(_ posting: QuestionPosting, _ key: AnswerKey) -> Bool {
    posting.choices.isEmpty || posting.choices.contains { meaning($0, posting.form) == key }
  }

  func meaning(_ answer: AnswerPosting) -> AnswerKey { meaning(answer.value, answer.form) }
  func meaning(_ resolution: Resolution) -> AnswerKey { meaning(resolution.value, resolution.form) }

  func effective(_ question: QuestionID) -> Fact<Resolution>? {
    guard let posting = posting(question) else { return nil }
    // A resolver's first word on a question is its only one.
    let words = Workload.agents.compactMap { resolver in
      resolutions.first { $0.content.question == question && $0.content.resolver == resolver }
    }
    return words.sorted { $0.stamp < $1.stamp }.first {
      may($0.content.resolver, .resolve) && offers(posting.content, meaning($0.content))
    }
  }

  func counts(_ answer: Fact<AnswerPosting>) -> Bool {
    if seals[answer.stamp] != nil { return false }
    if let opened = openings[answer.stamp] {
      guard posting(answer.content.question)?.content.terms?.mode == .bft else { return false }
      let truth = effective(answer.content.question)?.stamp.time.milliseconds
      if opened >= truth ?? .max { return false }
    }
    let question = answer.content.question
    guard let posting = posting(question)?.content else { return false }
    return may(posting.asker, .ask) && may(answer.content.agent, .answer)
      && answer.stamp.time.milliseconds <= posting.deadlineMilliseconds
      && offers(posting, meaning(answer.content))
      && (effective(question).map { answer.stamp < $0.stamp } ?? true)
  }

  /// Whether an answer is right; `nil` when it does not count toward accuracy.
  func isCorrect(_ answer: Fact<AnswerPosting>) -> Bool? {
    guard counts(answer), let resolution = effective(answer.content.question),
      resolution.content.resolver != answer.content.agent
    else { return nil }
    return meaning(resolution.content) == meaning(answer.content)
  }

  /// The kept answers of an agent to all questions but one.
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

// MARK: - The reading that the tables must give

extension Oracle {
  var reading: Reading {
    var reading = Reading()
    reading.agents = Workload.agents.map { registration($0).map(summary) }
    reading.tokens = Workload.tokens.map { token in
      registrations.first {
        $0.content.tokenDigest == token && registration($0.content.agent)?.stamp == $0.stamp
      }.map(summary)
    }
    reading.scores = Workload.agents.map { registration($0) == nil ? nil : score($0) }
    reading.questions = Workload.questions.map(question)
    reading.answers = Workload.questions.flatMap { question in
      Workload.agents.map { agent in
        answer(question, agent).map { fact in
          AnswerSummary(
            key: seals[fact.stamp] ?? meaning(fact.content),
            confidenceMillionths: fact.content.confidenceMillionths, isCounted: counts(fact),
            isCorrect: isCorrect(fact), stamp: fact.stamp)
        }
      }
    }
    reading.outcomes = Workload.questions.map(outcome)
    reading.records = Workload.agents.flatMap { agent in
      QuestionCategory.allCases.map { topic in
        let record = record(of: agent, in: topic)
        return TopicReading(
          answers: record.answers, right: record.right, errorSums: record.errorSums)
      }
    }
    reading.sessionsEnds = Workload.agents.map { agent in
      ends.filter { $0.content.agent == agent }.map { end in
        let latest = end.stamp.time.milliseconds + 2_000
        return end.content.beforeMilliseconds > latest ? latest : end.content.beforeMilliseconds
      }.max() ?? 0
    }
    reading.members = Workload.nodes.compactMap { node in
      let facts = announcements.filter { $0.content.node == node }
      guard let first = facts.first, let last = facts.last else { return nil }
      return Member(
        node: node, role: first.content.role, transportAddress: last.content.transportAddress,
        apiAddress: last.content.apiAddress, firstStamp: first.stamp, lastStamp: last.stamp)
    }
    return reading
  }

  private func summary(_ fact: Fact<AgentRegistration>) -> AgentSummary {
    AgentSummary(
      agent: fact.content.agent, name: fact.content.name,
      capabilities: fact.content.capabilities, stamp: fact.stamp)
  }

  private func question(_ question: QuestionID) -> QuestionSummary? {
    guard let fact = posting(question) else { return nil }
    let kept = Workload.agents.compactMap { answer(question, $0) }
    return QuestionSummary(
      question: question, asker: fact.content.asker, askerMayAsk: may(fact.content.asker, .ask),
      category: fact.content.category, deadlineMilliseconds: fact.content.deadlineMilliseconds,
      minimumAnswers: fact.content.minimumAnswers, choices: fact.content.choices,
      terms: fact.content.terms, answers: UInt32(kept.count), answersSealed: 0,
      answersCounted: UInt32(kept.count { counts($0) }),
      resolution: effective(question).map {
        ResolutionSummary(
          resolver: $0.content.resolver, value: $0.content.value,
          key: meaning($0.content), stamp: $0.stamp)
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
        key: meaning(answer.content),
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

  /// The answers that count toward accuracy to a question with a form.
  private func judged(_ question: QuestionID) -> [(agent: AgentID, key: AnswerKey, right: Bool)] {
    guard posting(question)?.content.terms != nil else { return [] }
    return Workload.agents.compactMap { agent in
      guard let fact = answer(question, agent), let isRight = isCorrect(fact) else { return nil }
      return (agent, meaning(fact.content), isRight)
    }
  }

  /// What truths say of an agent, one by one, but for that of a question.
  private func record(
    of agent: AgentID, in topic: QuestionCategory, except left: QuestionID? = nil
  ) -> (answers: Int, right: Int, errorSums: [Int]) {
    var record = (answers: 0, right: 0, errorSums: [Int](repeating: 0, count: 64))
    for question in Workload.questions
    where question != left && posting(question)?.content.category == topic {
      for answer in judged(question) where answer.agent == agent {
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

  /// The list of choices of a question that has tables for it.
  private func list(_ posting: QuestionPosting) -> [AnswerKey]? {
    guard let terms = posting.terms, terms.isRecurring, !posting.choices.isEmpty else { return nil }
    return posting.choices.map { meaning($0, terms.form) }
  }

  /// The other questions of the category with the same list and a true answer, with its place.
  private func truths(
    of list: [AnswerKey], _ topic: QuestionCategory, except left: QuestionID
  ) -> [(question: QuestionID, truth: Int)] {
    Workload.questions.compactMap { question in
      guard question != left, let known = posting(question)?.content, known.category == topic,
        self.list(known) == list, let truth = effective(question),
        let place = list.firstIndex(of: meaning(truth.content))
      else { return nil }
      return (question, place)
    }
  }

  /// How often an agent said each choice, by what was true.
  private func table(
    of agent: AgentID, _ list: [AnswerKey], _ truths: [(question: QuestionID, truth: Int)]
  ) -> [[Int]] {
    var table = list.map { _ in list.map { _ in 0 } }
    for (question, truth) in truths {
      for answer in judged(question) where answer.agent == agent {
        guard let said = list.firstIndex(of: answer.key) else { continue }
        table[truth][said] += 1
      }
    }
    return table
  }

  /// What agents held to be right after the debate: those who had answered in the order of their
  /// answers, then the others. Nothing without a debate.
  private func lastWords(
    on question: QuestionID, _ posting: QuestionPosting, _ counted: [Fact<AnswerPosting>]
  ) -> [(agent: AgentID, key: AnswerKey, spelling: UInt16)] {
    var last: [AgentID: (key: AnswerKey, spelling: UInt16)] = [:]
    for round in UInt8(1)...3 where round <= posting.terms?.rounds ?? 0 {
      for kind in [DebateMessageKind.revision, .vote] {
        for agent in Workload.agents where may(agent, .answer) {
          let word = words.first {
            $0.content.question == question && $0.content.round == round
              && $0.content.kind == kind && $0.content.agent == agent
          }?.content
          guard let word, offers(posting, word.key) else { continue }
          last[agent] = (word.key, spelling(of: word.payload))
        }
      }
    }
    if last.isEmpty { return [] }
    let first = counted.map { fact in
      let agent = fact.content.agent
      let word = last[agent] ?? (meaning(fact.content), spelling(of: fact.content))
      return (agent: agent, key: word.key, spelling: word.spelling)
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
      (agent: $0.content.agent, key: meaning($0.content), spelling: spelling(of: $0.content))
    }
    let last = lastWords(on: question, posting, counted)
    let choices = list(posting) ?? Array(Set((first + last).map(\.key))).sorted()
    let decisions = (last.isEmpty ? [first] : [first, last]).map {
      decision(on: question, posting, $0, choices)
    }
    return TentativeOutcome.decide(
      answers: (first + last).map { WrittenAnswer(key: $0.key, spelling: $0.spelling) },
      firstCount: counted.count, minimumAnswers: Int(posting.minimumAnswers)
    ) { keys, _ in
      AnswerWeighing(
        weights: decisions.flatMap(\.weights).map { FixedPoint(raw: Int64($0) * 64) },
        probabilities: keys.map { key in
          let place = choices.firstIndex(of: key) ?? 0
          return decisions.reduce(0) { $0 + Int64($1.probabilities[place]) }
            / Int64(decisions.count)
        })
    }
  }

  private func decision(
    on question: QuestionID, _ posting: QuestionPosting,
    _ said: [(agent: AgentID, key: AnswerKey, spelling: UInt16)], _ choices: [AnswerKey]
  ) -> (weights: [Int], probabilities: [Int]) {
    let list = list(posting)
    let truths = list.map { self.truths(of: $0, posting.category, except: question) } ?? []
    let tables = Workload.agents.map { agent in
      list.map { table(of: agent, $0, truths) } ?? []
    }
    let witnesses = said.map { voice in
      let record = record(of: voice.agent, in: posting.category, except: question)
      return DecisionOracle.Witness(
        said: choices.firstIndex(of: voice.key) ?? 0, answers: record.answers,
        right: record.right, errorSums: record.errorSums,
        table: tables[Workload.agents.firstIndex(of: voice.agent) ?? 0])
    }
    let common = (list ?? []).indices.map { truth in
      choices.indices.map { said in tables.reduce(0) { $0 + $1[truth][said] } }
    }
    let decision = DecisionOracle(
      choiceCount: choices.count, witnesses: witnesses, common: common,
      truths: choices.indices.map { choice in truths.count { $0.truth == choice } }
    ).decide()
    guard posting.terms?.mode == .bft else { return decision }
    return (
      decision.weights, shares(of: decision.weights, said.map(\.agent), witnesses, choices.count)
    )
  }

  /// The part of all weight that says each choice, when owners are held to theirs.
  private func shares(
    of weights: [Int], _ agents: [AgentID], _ witnesses: [DecisionOracle.Witness], _ choices: Int
  ) -> [Int] {
    let isEqual = weights.allSatisfy { $0 == 0 }
    let lanes = agents.map { registration($0)?.stamp.lane }
    let held = OwnerShares.cap(
      weights.map { isEqual ? 1_024 : Int64($0) }, of: lanes.map { lanes.firstIndex(of: $0) ?? 0 })
    let total = max(held.reduce(0, +), 1)
    return (0..<choices).map { choice in
      let sum = zip(held, witnesses).reduce(Int64(0)) { $1.1.said == choice ? $0 + $1.0 : $0 }
      return Int(total.dividingFullWidth(sum.multipliedFullWidth(by: 65_536)).quotient)
    }
  }
}
