package import Records

/// The subjects whose erasure erases a text.
package struct TextOwner: Hashable, Sendable {
  /// The agent that wrote a text, as far as its erasure takes the text along.
  package enum Author: Hashable, Sendable {
    /// Questions, their choices and their ground truth outlive their authors.
    case nobody
    /// An agent's profile, answers and debate messages go with it.
    case agent(AgentID)
    /// The event was stored without its author.
    case unknown
  }

  package let question: QuestionID?
  package let author: Author

  package init(question: QuestionID?, author: Author = .nobody) {
    self.question = question
    self.author = author
  }
}

extension SwarmOperation {
  /// The owner of its texts; `nil` if it has none that the operator can erase.
  package var textOwner: TextOwner? {
    switch self {
    case .register(let body): TextOwner(question: nil, author: .agent(body.agent))
    case .ask, .resolve: TextOwner(question: question)
    case .answer, .commit, .reveal, .debate:
      TextOwner(question: question, author: author.map { .agent($0) } ?? .nobody)
    case .close, .request, .revoke, .share, .panel, .announce, .define, .change, .revokeSessions,
      .replaceKey, .memory, .retention, .tick:
      nil
    }
  }
}
