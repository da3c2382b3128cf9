/// Weighted voting for one topic: each agent's accuracy as learned from declared truths, and the
/// decision rule that uses it.
///
/// A decision blends two opinions. **Records** weigh each answer by the log-odds that its agent is
/// right (Nitzan and Paroush 1982), from a prior of three right answers and two wrong ones.
/// **Tables** of what agents say when something else is true (Dawid and Skene 1979) exist for
/// questions with one list of 2 to 10 choices, and count as far as they are filled. In both, agents
/// whose errors coincide share one vote (`ErrorSketch`).
///
/// Deviation from both papers: only declared truths teach. What a swarm merely agrees on is no
/// evidence, or a group that wins a few votes would make experts of itself.
///
/// Invariants:
/// 1. The state is a sum over declared truths: their order does not matter, nor that of answers.
/// 2. Results are integers, the same on every machine.
/// 3. While no truth is known, the choice with the most answers has the greatest probability.
///
/// `ExpertiseTests` checks 1 and 3, and `GoldenTests` checks 2.
///
/// Sums fit 64 bits for up to 2^30 answers.
package struct Expertise: Sendable {
  private static let rightAssumed: Int64 = 3
  private static let wrongAssumed: Int64 = 2
  /// More different answers say no more about how hard it is to hit one.
  private static let differentMax = 8

  private var records: [AgentRecord]
  private var tables: ConfusionTables?

  /// Knows nothing yet of `agentCount` agents. `choiceCount` is the length of the list of choices
  /// that all questions share, or `nil` when they have none.
  package init(agentCount: Int, choiceCount: Int?) {
    records = [AgentRecord](repeating: AgentRecord(), count: agentCount)
    if let choiceCount, ConfusionTables.choices.contains(choiceCount) {
      tables = ConfusionTables(agentCount: agentCount, choiceCount: choiceCount)
    }
  }

  /// Takes records of agents as they were kept, and tables of the same agents, if there are any.
  package init(records: [AgentRecord], tables: ConfusionTables?) {
    self.records = records
    self.tables = tables
  }

  /// The probability of each choice in 1/65,536, rounded down. O(answers × (64 + choices²)).
  package func decide(_ question: AnsweredQuestion) -> [Int64] { weigh(question).probabilities }

  /// The same with all that led to it.
  package func weigh(_ question: AnsweredQuestion) -> Decision {
    decide(
      question, factors: ErrorSketch.tempered(independence(of: question)),
      habits: tables?.habits())
  }

  /// Learns from a question whose truth was declared. Answers of whoever declared it must be left
  /// out.
  ///
  /// - Parameters:
  ///   - question: what was said, and what is true.
  ///   - number: tells the question from all others.
  ///   - names: tell each choice from all others; without them their numbers do.
  ///   - fillsTables: whether the question has the list of choices that the tables are for.
  package mutating func learn(
    from question: AnsweredQuestion, number: UInt64, names: [UInt64]? = nil,
    fillsTables: Bool = true
  ) {
    guard question.truth != .unknown else { return }
    for answer in question.answers {
      let isRight = question.truth == .choice(answer.choice)
      let name = names?[answer.choice] ?? UInt64(answer.choice)
      records[answer.agent].count(
        error: isRight ? nil : ErrorSketch.hash(question: number, answer: name))
    }
    if fillsTables, case .choice(let truth) = question.truth {
      let belief = (0..<question.choiceCount).map { $0 == truth ? Score.one : 0 }
      tables?.count(question.answers, believing: belief)
    }
  }
}

extension Expertise {
  /// How much evidence, in 1/1,024 bit, answers can at most be that are still to come from agents
  /// with these records, beside so many others.
  package static func mostWeight(of records: [AgentRecord], besides count: Int) -> [Int64] {
    let expertise = Expertise(records: records, tables: nil)
    let factor = ErrorSketch.tempered([Int64](repeating: 256, count: max(count, 1)))[0]
    return records.indices.map { expertise.weight(of: $0, amongDifferent: differentMax, factor) }
  }

  /// How much of a vote each answer is, in 1/256.
  func independence(of question: AnsweredQuestion) -> [Int64] {
    ErrorSketch.independence(of: question, records)
  }

  /// What all tables say together, for decisions on several questions.
  var habits: Habits? { tables?.habits() }

  /// Remembers who was wrong in a question with a declared truth, and nothing else.
  mutating func noteErrors(in question: AnsweredQuestion, number: UInt64) {
    for answer in question.answers where question.truth != .choice(answer.choice) {
      records[answer.agent].errors.note(
        ErrorSketch.hash(question: number, answer: UInt64(answer.choice)))
    }
  }

  /// Forgets records and tables, and counts them anew from what is believed of each question. The
  /// errors stay.
  mutating func recount(_ questions: [AnsweredQuestion], believing beliefs: [[Int64]]) {
    for agent in records.indices { (records[agent].right, records[agent].seen) = (0, 0) }
    tables?.clear()
    for (question, belief) in zip(questions, beliefs) {
      for answer in question.answers {
        records[answer.agent].right += belief[answer.choice]
        records[answer.agent].seen += Score.one
      }
      tables?.count(question.answers, believing: belief)
    }
  }

  /// Decides when it is known how much of a vote each answer is.
  func decide(_ question: AnsweredQuestion, factors: [Int64], habits: Habits?) -> Decision {
    guard !question.answers.isEmpty else {
      let nothing = [Int64](repeating: 0, count: question.choiceCount)
      return Decision(
        probabilities: nothing, byRecords: nothing, byTables: nil, weightOfTables: 0, factors: [],
        weights: [])
    }
    let votes = question.votes
    let weights = weights(question, votes: votes, factors: factors)
    let byRecords = Expertise.probabilities(question, votes: votes, weights: weights)
    guard let tables, let habits else {
      return Decision(
        probabilities: byRecords, byRecords: byRecords, byTables: nil, weightOfTables: 0,
        factors: factors, weights: weights)
    }
    precondition(
      question.choiceCount == tables.count,
      "\(question.choiceCount) choices, the tables have \(tables.count)")
    let (byTables, weight) = tables.opinion(
      on: question.answers, factors: factors,
      accuracies: question.answers.map { accuracy(of: $0.agent) }, habits: habits)
    let blended = zip(byRecords, byTables).map { records, tables in
      (records * Score.one + tables * weight) / (Score.one + weight)
    }
    return Decision(
      probabilities: blended, byRecords: byRecords, byTables: byTables, weightOfTables: weight,
      factors: factors, weights: weights)
  }

  /// Assumed and counted answers of an agent: the right ones, and the others.
  private func record(of agent: Int) -> (right: Int64, wrong: Int64) {
    let right = records[agent].right + Expertise.rightAssumed * Score.one
    let all = records[agent].seen + (Expertise.rightAssumed + Expertise.wrongAssumed) * Score.one
    return (right, all - right)
  }

  /// How often an agent is right, held to 1/64...63/64.
  private func accuracy(of agent: Int) -> Int64 {
    let (right, wrong) = record(of: agent)
    let least = Score.one / 64
    return min(max(right * Score.one / (right + wrong), least), Score.one - least)
  }

  /// How much evidence each answer is by the record of its agent, in 1/1,024 bit.
  private func weights(
    _ question: AnsweredQuestion, votes: [Int64], factors: [Int64]
  ) -> [Int64] {
    let different = votes.reduce(0) { $0 + ($1 > 0 ? 1 : 0) }
    return zip(question.answers, factors).map {
      weight(of: $0.agent, amongDifferent: different, $1)
    }
  }

  /// How much evidence an agent's answer is among so many different ones.
  private func weight(of agent: Int, amongDifferent count: Int, _ factor: Int64) -> Int64 {
    let alternatives = Score.log2(Int64(min(max(count, 2), Expertise.differentMax) - 1))
    let (right, wrong) = record(of: agent)
    let odds = Score.log2(right) - Score.log2(wrong)
    let held = min(max(odds, -Score.oddsMax), Score.oddsMax)
    return (max(0, held + alternatives) * factor) >> 8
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
