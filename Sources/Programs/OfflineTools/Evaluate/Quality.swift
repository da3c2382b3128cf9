internal import DecisionCore

/// The quality metrics of a rule's outcomes.
struct Quality: Sendable {
  /// The fraction of questions with the correct outcome; tied choices share the credit.
  let accuracy: Double
  /// The Brier score: the mean squared error of the probabilities, from 0 to 2.
  let brier: Double
  /// The largest fraction of questions that can be decided at the target precision, most certain
  /// first.
  let coverage: Double

  /// Scores the outcomes of questions with ground truth. `questions` must not be empty.
  init(_ outcomes: [[Double]], of questions: [AnsweredQuestion], precisionPercent: Int) {
    precondition(!questions.isEmpty, "no question to judge")
    let count = Double(questions.count)
    let scores = zip(outcomes, questions).map { outcome, question in
      (right: Quality.credit(outcome, question.truth), certainty: outcome.max() ?? 0)
    }
    accuracy = scores.reduce(0) { $0 + $1.right } / count
    brier =
      zip(outcomes, questions).reduce(0) { $0 + Quality.squaredError($1.0, $1.1.truth) } / count
    let order = scores.sorted { $0.certainty > $1.certainty }
    var credit = 0.0
    var coveredCount = 0
    for (index, outcome) in order.enumerated() {
      credit += outcome.right
      // Equally certain outcomes are decided together.
      if index + 1 < order.count, order[index + 1].certainty == outcome.certainty { continue }
      if credit * 100 >= Double(precisionPercent * (index + 1)) { coveredCount = index + 1 }
    }
    coverage = Double(coveredCount) / count
  }

  private static func credit(_ outcome: [Double], _ truth: GroundTruth) -> Double {
    guard case .choice(let truth) = truth, let largest = outcome.max(), outcome[truth] == largest
    else {
      return 0
    }
    return 1 / Double(outcome.count { $0 == largest })
  }

  private static func squaredError(_ outcome: [Double], _ truth: GroundTruth) -> Double {
    let squares = outcome.reduce(0) { $0 + $1 * $1 }
    // (1 − p)² instead of p²; a ground truth that no agent answered has probability 0.
    guard case .choice(let truth) = truth else { return squares + 1 }
    return squares + 1 - 2 * outcome[truth]
  }
}
