internal import Primitives
package import Records

/// Something that can be followed: its events come in batches.
package enum Room: Hashable, Sendable {
  /// New questions, and what became of questions.
  case questions
  /// Everything about a question.
  case question(QuestionID)
  /// What concerns an agent: questions for it, answers to its own, its record.
  case agent(AgentID)
  /// Who has the best record.
  case leaderboard
  /// Final blocks.
  case ledger
  /// Members, the leader, and how far each is.
  case cluster

  /// Reads the name of a room; `nil` when there is none of that name.
  package init?(_ name: String) {
    switch name {
    case "questions": self = .questions
    case "leaderboard": self = .leaderboard
    case "ledger": self = .ledger
    case "cluster": self = .cluster
    default:
      let parts = name.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      guard parts.count == 2 else { return nil }
      switch parts[0] {
      case "question":
        guard let question = QuestionID(text: String(parts[1])) else { return nil }
        self = .question(question)
      case "agent":
        guard let agent = AgentID(text: String(parts[1])) else { return nil }
        self = .agent(agent)
      default: return nil
      }
    }
  }

  /// The name that clients use.
  package var name: String {
    switch self {
    case .questions: "questions"
    case .question(let question): "question:\(question)"
    case .agent(let agent): "agent:\(agent)"
    case .leaderboard: "leaderboard"
    case .ledger: "ledger"
    case .cluster: "cluster"
    }
  }
}
