/// Weighted voting for one topic: each agent's accuracy as learned from ground truth, and the
/// decision rule that uses it.
///
/// A decision blends two estimates. **Track records** weigh each answer by the log-odds that its
/// agent is right (Nitzan and Paroush 1982), from a prior of three right answers and two wrong
/// ones. **Confusion matrices** (Dawid and Skene 1979) exist for questions with one list of 2 to 10
/// choices, and gain weight as they fill. In both, agents with correlated errors share one vote
/// (`ErrorSketch`).
///
/// Deviation from both papers: weights are learned from ground truth only. Agreement is not
/// evidence, or a group that wins a few votes could inflate its own weights.
///
/// Invariants:
/// 1. The state is a sum over resolved questions: their order does not matter, nor that of answers.
/// 2. Results are integers, the same on every machine.
/// 3. While no truth is known, the choice with the most answers has the greatest probability.
///
/// `ExpertiseTests` checks 1 and 3, and `GoldenTests` checks 2.
///
/// Sums fit 64 bits for up to 2^30 answers.
package struct Expertise: Sendable {
  private static let priorCorrect: Int64 = 3
  private static let priorWrong: Int64 = 2
  /// The cap on distinct answers when estimating the chance of a correct guess.
  static let distinctMax = 8

  private var records: [AgentRecord]
  private var tables: ConfusionTables?

  /// Creates empty records for `agentCount` agents. `choiceCount` is the length of the list of
  /// choices that all questions share, or `nil` when they have none.
  package init(agentCount: Int, choiceCount: Int?) {
    records = [AgentRecord](repeating: AgentRecord(), count: agentCount)
    if let choiceCount, ConfusionTables.choices.contains(choiceCount) {
      tables = ConfusionTables(agentCount: agentCount, choiceCount: choiceCount)
    }
  }

  /// Wraps stored track records and, optionally, the same agents' confusion matrices.
  package init(records: [AgentRecord], tables: ConfusionTables?) {
    self.records = records
    self.tables = tables
  }

  /// The probability of each choice in 1/65,536, rounded down. O(answers × (64 + choices²)).
  package func decide(_ question: AnsweredQuestion) -> [Int64] { weigh(question).probabilities }

  /// Returns the probabilities with their intermediate values.
  package func weigh(_ question: AnsweredQuestion) -> Decision {
    decide(
      question, factors: ErrorSketch.tempered(independence(of: question)),
      pooled: tables?.pooled())
  }

  /// Learns from a question with ground truth. The caller must exclude the resolver's own answers.
  ///
  /// - Parameters:
  ///   - question: the answers and the ground truth.
  ///   - number: uniquely identifies the question.
  ///   - keys: uniquely identify the choices; their indices by default.
  ///   - fillsTables: whether the question uses the confusion matrices' list of choices.
  package mutating func learn(
    from question: AnsweredQuestion, number: UInt64, keys: [UInt64]? = nil,
    fillsTables: Bool = true
  ) {
    guard question.truth != .unknown else { return }
    for answer in question.answers {
      let isCorrect = question.truth == .choice(answer.choice)
      let key = keys?[answer.choice] ?? UInt64(answer.choice)
      records[answer.agent].count(
        error: isCorrect ? nil : ErrorSketch.hash(question: number, answer: key))
    }
    if fillsTables, case .choice(let truth) = question.truth {
      let belief = (0..<question.choiceCount).map { $0 == truth ? Score.one : 0 }
      tables?.count(question.answers, believing: belief)
    }
  }
}

extension Expertise {
  /// Returns the fraction of a vote that each answer counts as, in 1/256.
  func independence(of question: AnsweredQuestion) -> [Int64] {
    ErrorSketch.independence(of: question, records)
  }

  /// The pooled confusion statistics, for reuse across questions.
  var pooled: PooledConfusion? { tables?.pooled() }

  /// Updates only the error sketches from a question with ground truth.
  mutating func recordErrors(in question: AnsweredQuestion, number: UInt64) {
    for answer in question.answers where question.truth != .choice(answer.choice) {
      records[answer.agent].errors.record(
        ErrorSketch.hash(question: number, answer: UInt64(answer.choice)))
    }
  }

  /// Rebuilds track records and confusion matrices from each question's beliefs. Keeps the error
  /// sketches.
  mutating func recount(_ questions: [AnsweredQuestion], believing beliefs: [[Int64]]) {
    for agent in records.indices {
      records[agent].correct = 0
      records[agent].total = 0
    }
    tables?.clear()
    for (question, belief) in zip(questions, beliefs) {
      for answer in question.answers {
        records[answer.agent].correct += belief[answer.choice]
        records[answer.agent].total += Score.one
      }
      tables?.count(question.answers, believing: belief)
    }
  }

  /// Decides with precomputed independence factors.
  func decide(_ question: AnsweredQuestion, factors: [Int64], pooled: PooledConfusion?) -> Decision
  {
    guard !question.answers.isEmpty else {
      let zeros = [Int64](repeating: 0, count: question.choiceCount)
      return Decision(
        probabilities: zeros, byRecords: zeros, byTables: nil, weightOfTables: 0, factors: [],
        weights: [])
    }
    let votes = question.votes
    let weights = weights(question, votes: votes, factors: factors)
    let byRecords = Expertise.probabilities(question, votes: votes, weights: weights)
    guard let tables, let pooled else {
      return Decision(
        probabilities: byRecords, byRecords: byRecords, byTables: nil, weightOfTables: 0,
        factors: factors, weights: weights)
    }
    precondition(
      question.choiceCount == tables.count,
      "\(question.choiceCount) choices, the tables have \(tables.count)")
    let (byTables, weight) = tables.posterior(
      on: question.answers, factors: factors,
      accuracies: question.answers.map { accuracy(of: $0.agent) }, pooled: pooled)
    let blended = zip(byRecords, byTables).map { records, tables in
      (records * Score.one + tables * weight) / (Score.one + weight)
    }
    return Decision(
      probabilities: blended, byRecords: byRecords, byTables: byTables, weightOfTables: weight,
      factors: factors, weights: weights)
  }

  /// Returns an agent's correct and wrong answer counts, including the prior.
  private func record(of agent: Int) -> (right: Int64, wrong: Int64) {
    let correct = records[agent].correct + Expertise.priorCorrect * Score.one
    let total = records[agent].total + (Expertise.priorCorrect + Expertise.priorWrong) * Score.one
    return (correct, total - correct)
  }

  /// Returns an agent's accuracy, clamped to 1/64...63/64.
  private func accuracy(of agent: Int) -> Int64 {
    let (correct, wrong) = record(of: agent)
    let minimum = Score.one / 64
    return min(max(correct * Score.one / (correct + wrong), minimum), Score.one - minimum)
  }

  /// Returns each answer's weight from its agent's track record, in 1/1,024 bit.
  private func weights(
    _ question: AnsweredQuestion, votes: [Int64], factors: [Int64]
  ) -> [Int64] {
    let distinct = votes.reduce(0) { $0 + ($1 > 0 ? 1 : 0) }
    return zip(question.answers, factors).map {
      weight(of: $0.agent, amongDistinct: distinct, $1)
    }
  }

  /// Returns the weight of an agent's answer, given `count` distinct answers.
  func weight(of agent: Int, amongDistinct count: Int, _ factor: Int64) -> Int64 {
    let alternatives = Score.log2(Int64(min(max(count, 2), Expertise.distinctMax) - 1))
    let (correct, wrong) = record(of: agent)
    let odds = Score.log2(correct) - Score.log2(wrong)
    let clamped = min(max(odds, -Score.oddsMax), Score.oddsMax)
    return (max(0, clamped + alternatives) * factor) >> 8
  }

  private static func probabilities(
    _ question: AnsweredQuestion, votes: [Int64], weights: [Int64]
  ) -> [Int64] {
    var scores = [Int64](repeating: 0, count: votes.count)
    for (answer, weight) in zip(question.answers, weights) { scores[answer.choice] += weight }
    if scores.allSatisfy({ $0 == 0 }) { scores = votes.map { $0 * Score.bit } }
    return Score.probabilities(scores) { votes[$0] > 0 }
  }
}
