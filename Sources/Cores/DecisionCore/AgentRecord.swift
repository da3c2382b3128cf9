/// What declared truths have shown about one agent in one topic.
///
/// A sum over its answers to questions with a declared truth: each can be taken back, and their
/// order does not matter.
package struct AgentRecord: Sendable {
  /// Right answers to such questions, times `Score.one`.
  var right: Int64 = 0
  /// All its answers to such questions, times `Score.one`.
  var seen: Int64 = 0
  /// Which errors it made.
  var errors = ErrorSketch()

  package init() {}

  /// Takes a record as it was kept: answers, how many of them were right, and the sums of the
  /// errors of the others, as many as `ErrorSketch.width` or none at all.
  package init(answers: UInt32, right: UInt32, errorSums: [Int32]) {
    precondition(right <= answers, "\(right) right answers of \(answers)")
    self.right = Int64(right) * Score.one
    seen = Int64(answers) * Score.one
    errors = ErrorSketch(count: Int32(clamping: answers - right), sums: errorSums)
  }

  /// Answers to questions with a declared truth.
  package var answers: UInt32 { UInt32(seen / Score.one) }
  /// How many of them were right.
  package var rightAnswers: UInt32 { UInt32(right / Score.one) }
  /// The sums of its errors, see `ErrorSketch`.
  package var errorSums: [Int32] { errors.allSums }

  /// Adds an answer to a question whose truth was declared, or takes it back with −1 for `times`.
  /// `error` is what `ErrorSketch.hash` gives for a wrong answer, and `nil` for a right one.
  package mutating func count(error: UInt64?, times: Int64 = 1) {
    seen += times * Score.one
    if let error {
      errors.note(error, times: Int32(times))
    } else {
      right += times * Score.one
    }
  }
}
