/// The state shared by the demo's threads.
struct DemoState: Sendable {
  /// One agent's result for a question.
  enum Reply: Sendable {
    /// The answer is final.
    case answered(value: String)
    /// The agent's program produced no answer.
    case abstained(String)
  }

  /// The replies by question and agent; `nil` while there is none.
  var replies: [[Reply?]]
  /// The number of settled questions.
  var settledCount = 0
  /// The number of answers acknowledged as final.
  var acknowledged = 0
  /// The number of times that an agent failed over to another node.
  var failovers = 0
  /// The reason that the demo failed, if it did.
  var failure: String?
  /// Whether the user interrupted the demo.
  var isCancelled = false

  init(questions: Int, agents: Int) {
    replies = Array(repeating: Array(repeating: nil, count: agents), count: questions)
  }

  var shouldStop: Bool { isCancelled || failure != nil }

  /// Whether every agent has replied to a question.
  func isComplete(_ question: Int) -> Bool { replies[question].allSatisfy { $0 != nil } }

  /// Returns the number of acknowledged answers to a question.
  func answers(to question: Int) -> Int {
    replies[question].count { reply in
      switch reply {
      case .answered: true
      case .abstained, nil: false
      }
    }
  }

  /// Records the first failure.
  mutating func fail(_ reason: String) { failure = failure ?? reason }
}
