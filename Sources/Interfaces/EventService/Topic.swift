internal import Primitives
package import Records

/// A stream of events that clients can subscribe to.
package enum Topic: Hashable, Sendable {
  /// New, resolved and closed questions.
  case questions
  /// All events of one question.
  case question(QuestionID)
  /// An agent's events: questions for it, answers to its own questions, and its track record.
  case agent(AgentID)
  /// The agents with the best track records.
  case leaderboard
  /// Final blocks.
  case ledger
  /// The members, the leader, and replication lag.
  case cluster

  /// Parses a topic name; `nil` if it is unknown.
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
