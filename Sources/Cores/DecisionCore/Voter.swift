/// An agent in a `WeightedVote`, with its track record against ground truth.
package struct Voter: Sendable {
  /// The prior: three correct answers and two wrong ones.
  private static let prior: (right: Int64, wrong: Int64) = (3, 2)
  /// The pseudo-count of each row of a confusion matrix.
  private static let rowPseudoCount: Int64 = 4
  /// The minimum weight, in 1/1,024 bit. If all track records are bad, all answers count equally.
  private static let weightMin: Int64 = 16
  /// The number of correct answers required for an established track record.
  private static let establishedMin = 3

  /// The zero-based index of the agent's answer.
  package var choice = 0
  /// The zero-based index of the node at which the agent registered.
  package var owner = 0
  /// The number of its answers to other resolved questions of the topic.
  package var answers: UInt32 = 0
  /// The number of right answers.
  package var correct: UInt32 = 0
  package var errors = ErrorRecord()
  /// Its confusion matrix, one row per true choice; `nil` unless the choices recur.
  package var table: [UInt32]?
  /// Whether it has a track record in another topic, which the vote is to respect.
  package var isEstablishedElsewhere = false

  package init() {}

  /// Whether it has a track record: at least three right answers, and more right than wrong ones.
  /// One from another topic counts unless most of its answers in this topic were wrong.
  package var isEstablished: Bool {
    if Voter.isEstablished(answers: answers, correct: correct) { return true }
    return isEstablishedElsewhere && correct >= answers - correct
  }

  static func isEstablished(answers: UInt32, correct: UInt32) -> Bool {
    correct >= establishedMin && correct > answers - correct
  }

  /// The square root of the error rate, in 1/4,096.
  var errorRateRoot: Int64 {
    let total = Int64(answers) + Voter.prior.right + Voter.prior.wrong
    return Score.root(Int64(answers - correct) << 24 / total)
  }

  private var odds: (right: Int64, wrong: Int64) {
    (Int64(correct) + Voter.prior.right, Int64(answers - correct) + Voter.prior.wrong)
  }

  /// Returns the log-odds that the agent is correct (Nitzan and Paroush 1982), in 1/1,024 bit.
  /// `alternatives` is the logarithm of the number of wrong choices.
  func weightByRecord(alternatives: Int64) -> Int64 {
    Voter.clampedWeight(Score.log2(odds.right) - Score.log2(odds.wrong), alternatives)
  }

  /// Returns the log-likelihood ratio of the agent's choice from its confusion matrix (Dawid and
  /// Skene 1979), and that estimate's weight relative to the track record, which weighs 65,536.
  func weightByTable(choiceCount count: Int, alternatives: Int64) -> (weight: Int64, trust: Int64)?
  {
    guard let table else { return nil }
    precondition(table.count == count * count, "a table of another list")
    let accuracy = odds.right * Score.one / (odds.right + odds.wrong)
    var hit: Int64 = 1
    var miss: Int64 = 1
    var total: Int64 = 0
    for truth in 0..<count {
      let row = table[truth * count..<(truth + 1) * count].reduce(0) { $0 + Int64($1) }
      let expected = truth == choice ? accuracy : (Score.one - accuracy) / Int64(count - 1)
      let smoothed =
        Int64(table[truth * count + choice]) * Score.one + Voter.rowPseudoCount * expected
      let rate = smoothed / (row + Voter.rowPseudoCount)
      if truth == choice { hit += rate } else { miss += rate }
      total += row
    }
    return (
      Voter.clampedWeight(Score.log2(hit) - Score.log2(miss), alternatives),
      4 * Score.one * total / (total + 2 * Int64(table.count) + 1)
    )
  }

  private static func clampedWeight(_ odds: Int64, _ alternatives: Int64) -> Int64 {
    max(min(odds, Score.oddsMax) + alternatives, weightMin)
  }
}

/// Track records learned from ground truth, for replaying a crowd without live tables.
package struct VoterRoll: Sendable {
  private var voters: [Voter]
  private let optionCount: Int?

  /// Creates empty records. `optionCount` is the length of the list of choices that all questions
  /// share, or `nil` if they have none. With `hasTables`, answers are indices into that list.
  package init(agentCount: Int, optionCount: Int?, hasTables: Bool = true) {
    var voter = Voter()
    if hasTables, let count = optionCount, ConfusionTables.choices.contains(count) {
      voter.table = [UInt32](repeating: 0, count: count * count)
    }
    voters = [Voter](repeating: voter, count: agentCount)
    self.optionCount = optionCount
  }

  /// The share of each choice in millionths, as nodes decide in the mode `hybrid`.
  package func decide(_ question: AnsweredQuestion) -> [Int64] {
    let participants = question.answers.map { answer in
      var voter = voters[answer.agent]
      voter.choice = answer.choice
      return voter
    }
    return WeightedVote(participants, choiceCount: question.choiceCount, optionCount: optionCount)
      .sharesMillionths
  }

  /// Learns from a question if it has ground truth. `number` uniquely identifies the question.
  package mutating func learn(from question: AnsweredQuestion, number: UInt64) {
    guard question.truth != .unknown else { return }
    for answer in question.answers {
      voters[answer.agent].answers += 1
      if question.truth == .choice(answer.choice) {
        voters[answer.agent].correct += 1
      } else {
        let hash = ErrorSketch.hash(question: number, answer: UInt64(answer.choice))
        voters[answer.agent].errors.count(error: hash)
      }
      if case .choice(let truth) = question.truth {
        voters[answer.agent].table?[truth * question.choiceCount + answer.choice] += 1
      }
    }
  }
}
