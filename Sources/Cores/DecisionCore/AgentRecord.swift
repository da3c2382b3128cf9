/// One agent's track record in one topic, measured against ground truth.
///
/// A sum over its answers to resolved questions, so updates are reversible and commutative.
package struct AgentRecord: Sendable {
  /// The number of correct answers, scaled by `Score.one`.
  var correct: Int64 = 0
  /// The number of answers, scaled by `Score.one`.
  var total: Int64 = 0
  var errors = ErrorSketch()

  package init() {}

  /// Restores a stored record. `errorSums` is empty or has `ErrorSketch.width` elements.
  package init(answers: UInt32, correct: UInt32, errorSums: [Int32]) {
    precondition(correct <= answers, "\(correct) right answers of \(answers)")
    self.correct = Int64(correct) * Score.one
    total = Int64(answers) * Score.one
    errors = ErrorSketch(count: Int32(clamping: answers - correct), sums: errorSums)
  }

  /// The number of answers to questions with ground truth.
  package var answers: UInt32 { UInt32(total / Score.one) }
  package var correctAnswers: UInt32 { UInt32(correct / Score.one) }
  /// Whether this record makes its agent established; see `Voter.isEstablished`.
  package var isEstablished: Bool { Voter.isEstablished(answers: answers, correct: correctAnswers) }
  /// The sums of its errors, see `ErrorSketch`.
  package var errorSums: [Int32] { errors.allSums }

  /// Adds an answer to a resolved question, or removes it if `times` is −1. `error` is the
  /// `ErrorSketch.hash` of a wrong answer, or `nil` for a correct one.
  package mutating func count(error: UInt64?, times: Int64 = 1) {
    total += times * Score.one
    if let error {
      errors.record(error, times: Int32(times))
    } else {
      correct += times * Score.one
    }
  }
}
