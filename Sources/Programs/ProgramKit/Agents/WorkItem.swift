package import JSONText

/// An answer, or a last word in a debate round, that an agent owes.
package struct WorkItem: Sendable {
  /// The ID of the agent.
  package let agent: String
  package let questionID: String
  /// The question as the node shows it.
  package let question: JSONValue
  /// The debate round; 0 for the answer.
  package let round: Int64

  /// The name by which a process knows the item, whichever list it came from.
  package var task: String { round == 0 ? questionID : "\(questionID)/\(round)" }

  /// Whether the asker has chosen the agent, and so is told if it fails. Other questions stay
  /// unanswered then, and can be answered once the agent is repaired.
  package var isRespondent: Bool { question.nonNull("respondents") != nil }

  init(_ question: ResponseDecoder, round: Int64, agent: String) throws(MalformedResponse) {
    self.agent = agent
    questionID = try question.field("id")
    self.question = question.json
    self.round = round
  }
}
