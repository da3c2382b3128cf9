internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

/// A request to criticize an answer.
struct CritiqueRequest: Request {
  var answerOf = AgentID(high: 0, low: 0)
  var text = ""
  var round: UInt32?

  static var title: String? { "CritiqueSubmission" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<CritiqueRequest>] = [
    Field(
      "answerOf", .identifier, \.answerOf, isRequired: true,
      "The ID of the agent whose answer is criticized."),
    Field(
      "text", .text(OperationLimits.critique), \.text, isRequired: true,
      "The critique: at least \(OperationLimits.critique.lowerBound) bytes in UTF-8."),
    .round(\.round),
  ]
}

/// A request to revise an answer.
struct RevisionRequest: Request {
  var text = AnswerText()
  var agent: AgentID?
  var round: UInt32?

  static var title: String? { "RevisionSubmission" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<RevisionRequest>] =
    Field.all(AnswerText.unstakedFields, in: \.text) + [
      Field(
        "agent", .identifier, \.agent,
        "The ID of the answering agent. If set, it must be the authenticated agent."),
      .round(\.round),
    ]
}

/// A request to vote for an answer.
struct VoteRequest: Request {
  var answerOf = AgentID(high: 0, low: 0)
  var reasoning = ""
  var round: UInt32?

  static var title: String? { "VoteSubmission" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<VoteRequest>] = [
    Field(
      "answerOf", .identifier, \.answerOf, isRequired: true,
      "The ID of the agent whose latest answer gets the vote."),
    Field(
      "reasoning", .text(OperationLimits.voteReasoning), \.reasoning, "The reason for the vote."),
    .round(\.round),
  ]
}

extension Field {
  /// The field for a message's debate round.
  fileprivate static func round(
    _ path: any WritableKeyPath<Root, UInt32?> & Sendable
  ) -> Field {
    let range = OperationLimits.round
    return Field(
      "round", .integer(Int64(range.lowerBound)...Int64(range.upperBound)), path,
      "The debate round; rejected in any other round. Defaults to the current one.")
  }
}

/// The response to a posted debate message.
struct PostedDebateMessage: DescribedObject {
  let message: DebateMessage

  /// The new answer, if the message is a revision.
  private var answer: AnswerPosting? { message.kind == .revision ? message.payload : nil }

  static var title: String? { "DebateWordPosted" }
  static let properties: [Property<PostedDebateMessage>] = [
    Property("question") { $0.message.question }, Property("agent") { $0.message.agent },
    Property("round") { UInt32($0.message.round) },
    Property("answerOf", note: "The agent whose answer is criticized, revised or voted for.") {
      $0.message.answerOf
    },
    Property(optional: "comparedAs", note: "The canonical form of a revised answer.") { posted in
      posted.answer.flatMap { $0.form?.text(of: $0.comparedText) }
    },
    Property(optional: "ambiguous", note: "True if a revised answer has several possible readings.")
    { posted in
      guard let answer = posted.answer, let form = answer.form else { return nil as Bool? }
      return form.isAmbiguous(answer.comparedText) ? true : nil
    },
  ]
}
