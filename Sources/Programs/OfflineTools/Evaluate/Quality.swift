internal import DecisionCore

/// How good a rule's outcomes are.
struct Quality: Sendable {
  /// The part of the questions with the right outcome; choices that are equally probable share it.
  let accuracy: Double
  /// The mean of the squared differences between probabilities and truth, the Brier score, 0 to 2.
  let brier: Double
  /// The largest part of the questions that can be decided with the wanted precision, the most
  /// certain ones first.
  let coverage: Double

  /// Judges outcomes of questions whose truth is known, of which there is at least one.
  init(_ outcomes: [[Double]], of questions: [AnsweredQuestion], precisionPercent: Int) {
    precondition(!questions.isEmpty, "no question to judge")
    let count = Double(questions.count)
    let judged = zip(outcomes, questions).map { outcome, question in
      (right: Quality.right(outcome, question.truth), certainty: outcome.max() ?? 0)
    }
    accuracy = judged.reduce(0) { $0 + $1.right } / count
    brier =
      zip(outcomes, questions).reduce(0) { $0 + Quality.distance($1.0, $1.1.truth) } / count
    let order = judged.sorted { $0.certainty > $1.certainty }
    var (right, covered) = (0.0, 0)
    for (place, outcome) in order.enumerated() {
      right += outcome.right
      // Equally certain ones are decided together.
      if place + 1 < order.count, order[place + 1].certainty == outcome.certainty { continue }
      if right * 100 >= Double(precisionPercent * (place + 1)) { covered = place + 1 }
    }
    coverage = Double(covered) / count
  }

  private static func right(_ outcome: [Double], _ truth: GroundTruth) -> Double {
    guard case .choice(let truth) = truth, let most = outcome.max(), outcome[truth] == most else {
      return 0
    }
    return 1 / Double(outcome.count { $0 == most })
  }

  private static func distance(_ outcome: [Double], _ truth: GroundTruth) -> Double {
    let squares = outcome.reduce(0) { $0 + $1 * $1 }
    // (1 − p)² instead of p²; a truth that nobody gave had no probability.
    guard case .choice(let truth) = truth else { return squares + 1 }
    return squares + 1 - 2 * outcome[truth]
  }
}
