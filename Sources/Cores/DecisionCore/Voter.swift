/// An agent that takes part in a `WeightedVote`, with what declared truths have shown about it.
package struct Voter: Sendable {
  /// The record that a newcomer is assumed to have: three right answers and two wrong ones.
  private static let assumed: (right: Int64, wrong: Int64) = (3, 2)
  /// The pseudo-count of each row of a confusion matrix.
  private static let assumedInRow: Int64 = 4
  /// The least weight, in 1/1,024 bit: where all records are bad, all answers count alike.
  private static let weightMin: Int64 = 16
  /// The number of right answers that make a track record.
  private static let establishedMin = 3

  /// The answer that it gives, numbered from 0.
  package var choice = 0
  /// The node at which it registered, numbered from 0.
  package var owner = 0
  /// Its answers to other questions of the topic whose truth was declared.
  package var answers: UInt32 = 0
  /// The number of right answers.
  package var right: UInt32 = 0
  /// Its errors.
  package var errors = ErrorRecord()
  /// Its confusion matrix, one row per true choice; `nil` unless the choices recur.
  package var table: [UInt32]?

  package init() {}

  /// Whether it has a track record: at least three right answers, and more right than wrong ones.
  package var isEstablished: Bool { right >= Voter.establishedMin && right > answers - right }

  /// The root of how often it is wrong, in 1/4,096.
  var errorRateRoot: Int64 {
    let all = Int64(answers) + Voter.assumed.right + Voter.assumed.wrong
    return Score.root(Int64(answers - right) << 24 / all)
  }

  private var odds: (right: Int64, wrong: Int64) {
    (Int64(right) + Voter.assumed.right, Int64(answers - right) + Voter.assumed.wrong)
  }

  /// The log-odds that it is right (Nitzan and Paroush 1982), in 1/1,024 bit; `alternatives` is the
  /// logarithm of how many wrong answers there are to choose from.
  func weightByRecord(alternatives: Int64) -> Int64 {
    Voter.bounded(Score.log2(odds.right) - Score.log2(odds.wrong), alternatives)
  }

  /// The same by how much more often it says its choice when that is true than when it is not
  /// (Dawid and Skene 1979), and how much that counts beside the record, which counts 65,536.
  func weightByTable(choiceCount count: Int, alternatives: Int64) -> (weight: Int64, trust: Int64)?
  {
    guard let table else { return nil }
    precondition(table.count == count * count, "a table of another list")
    let accuracy = odds.right * Score.one / (odds.right + odds.wrong)
    var (hit, miss, all): (Int64, Int64, Int64) = (1, 1, 0)
    for truth in 0..<count {
      let row = table[truth * count..<(truth + 1) * count].reduce(0) { $0 + Int64($1) }
      let expected = truth == choice ? accuracy : (Score.one - accuracy) / Int64(count - 1)
      let said = Int64(table[truth * count + choice]) * Score.one + Voter.assumedInRow * expected
      let rate = said / (row + Voter.assumedInRow)
      if truth == choice { hit += rate } else { miss += rate }
      all += row
    }
    return (
      Voter.bounded(Score.log2(hit) - Score.log2(miss), alternatives),
      4 * Score.one * all / (all + 2 * Int64(table.count) + 1)
    )
  }

  private static func bounded(_ odds: Int64, _ alternatives: Int64) -> Int64 {
    max(min(odds, Score.oddsMax) + alternatives, weightMin)
  }
}

/// Track records learned from ground truth, for replaying a crowd without live tables.
package struct VoterRoll: Sendable {
  private var voters: [Voter]
  private let offeredCount: Int?

  /// Knows nothing yet. `offeredCount` is the length of the list of choices that all questions
  /// share, or `nil` when they have none; with `hasTables` their answers are numbered by it.
  package init(agentCount: Int, offeredCount: Int?, hasTables: Bool = true) {
    var voter = Voter()
    if hasTables, let count = offeredCount, ConfusionTables.choices.contains(count) {
      voter.table = [UInt32](repeating: 0, count: count * count)
    }
    voters = [Voter](repeating: voter, count: agentCount)
    self.offeredCount = offeredCount
  }

  /// The share of each choice in millionths, as nodes decide in the mode `hybrid`.
  package func decide(_ question: AnsweredQuestion) -> [Int64] {
    let voting = question.answers.map { answer in
      var voter = voters[answer.agent]
      voter.choice = answer.choice
      return voter
    }
    return WeightedVote(voting, choiceCount: question.choiceCount, offeredCount: offeredCount)
      .sharesMillionths
  }

  /// Learns from a question if its truth was declared; `number` tells it from all others.
  package mutating func learn(from question: AnsweredQuestion, number: UInt64) {
    guard question.truth != .unknown else { return }
    for answer in question.answers {
      voters[answer.agent].answers += 1
      if question.truth == .choice(answer.choice) {
        voters[answer.agent].right += 1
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
