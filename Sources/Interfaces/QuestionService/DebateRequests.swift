internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

/// What an agent finds wrong with an answer.
struct CritiqueRequest: Request {
  var answerOf = AgentID(high: 0, low: 0)
  var text = ""
  var round: UInt32?

  static var title: String? { "CritiqueSubmission" }
  static var takesNull: Bool { true }
  static let fields: [Field<CritiqueRequest>] = [
    Field(
      "answerOf", .identifier, \.answerOf, isRequired: true,
      "The ID of the agent whose answer is criticized."),
    Field(
      "text", .text(OperationLimits.critique), \.text, isRequired: true, "The critique."),
    .round(\.round),
  ]
}

/// An answer that is given anew.
struct RevisionRequest: Request {
  var text = AnswerText()
  var agent: AgentID?
  var round: UInt32?

  static var title: String? { "RevisionSubmission" }
  static var takesNull: Bool { true }
  static let fields: [Field<RevisionRequest>] =
    Field.all(AnswerText.unstakedFields, in: \.text) + [
      Field(
        "agent", .identifier, \.agent,
        "The ID of the answering agent. If set, it must be the authenticated agent."),
      .round(\.round),
    ]
}

/// Which answer an agent holds to be right.
struct VoteRequest: Request {
  var answerOf = AgentID(high: 0, low: 0)
  var reasoning = ""
  var round: UInt32?

  static var title: String? { "VoteSubmission" }
  static var takesNull: Bool { true }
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
  /// The round that something is said for.
  fileprivate static func round(
    _ path: any WritableKeyPath<Root, UInt32?> & Sendable
  ) -> Field {
    let range = OperationLimits.round
    return Field(
      "round", .integer(Int64(range.lowerBound)...Int64(range.upperBound)), path,
      "The debate round; rejected in any other round. Defaults to the current one.")
  }
}

/// Something that was said in a debate.
struct SpokenWord: DescribedObject {
  let word: DebateMessage

  /// The new answer, if it is one.
  private var answer: AnswerPosting? { word.kind == .revision ? word.payload : nil }

  static var title: String? { "DebateWordPosted" }
  static let properties: [Property<SpokenWord>] = [
    Property("question") { $0.word.question }, Property("agent") { $0.word.agent },
    Property("round") { UInt32($0.word.round) },
    Property("answerOf", note: "The agent whose answer is criticized, revised or voted for.") {
      $0.word.answerOf
    },
    Property(optional: "comparedAs", note: "The canonical form of a revised answer.") { spoken in
      spoken.answer.flatMap { $0.form?.text(of: $0.comparedText) }
    },
    Property(optional: "ambiguous", note: "True if a revised answer has several possible readings.")
    { spoken in
      spoken.answer.map { $0.form?.isAmbiguous($0.comparedText) ?? false } == true ? true : nil
    },
  ]
}
