internal import AnswerCore
internal import JSONText
internal import Operations
package import ServiceKit

/// A question to a panel.
package struct ConsultRequest: Request {
  var text: String?
  var panel: String?
  var chat: String?
  var choices: [String]?
  var type: String?
  var compare: [String]?
  var asksEveryone = false
  var procedure = RequestedProcedure()
  var join = "open"
  var waitMilliseconds: UInt64 = 0

  package init() {}

  package static var title: String? { "ConsultationRequest" }
  package static var acceptsNull: Bool { true }
  package static let fields: [Field<ConsultRequest>] =
    [
      Field(
        "text", .bytes(1...PanelLimits.requestBytesMax), \.text,
        "The question. Required without chat."),
      Field(
        "panel", .token(OperationLimits.collection), \.panel,
        "The panel's name. Defaults to the only one that the agent may ask, or else swarm."),
      Field(
        "chat", .json(0...PanelLimits.requestBytesMax, depth: JSONLimits.schemaDepth), \.chat,
        "Instead of text, a chat completion request with messages, tools or response_format."),
      Field(
        "choices", .lines(each: OperationLimits.choice, count: OperationLimits.choiceCount),
        \.choices, "The allowed answers."),
      Field(
        "type", .choice(AnswerFormat.Kind.scalars.map(\.name)), \.type,
        "The answer type. Omit it and choices for an ordinary chat reply."),
    ] + Field.all(RequestedProcedure.fields, in: \.procedure) + [
      Field(
        "join", .choice(["never", "open", "recent"]), \.join, defaultValue: "open",
        "Without an Idempotency-Key, whether to return the agent's last identical consultation:"
          + " while it is open, or also for ten minutes afterwards."),
      .wait(\.waitMilliseconds, for: "for the result"),
      Field(
        "compare", .lines(each: PanelComparison.pointerLength, count: PanelComparison.pointerCount),
        \.compare,
        "JSON pointers to the fields of structured output or tool arguments that are compared."),
      Field(
        "askEveryone", .flag, \.asksEveryone,
        "Asks and awaits every member, so that the truth counts in the panel's track record."),
    ]

  func prompt() throws(APIProblem) -> PanelPrompt {
    guard (text == nil) != (chat == nil), text?.allSatisfy(\.isWhitespace) != true else {
      throw APIProblem(field: "text", rule: "required", "send either a non-blank text or chat")
    }
    let singleMessage: JSONValue = ["messages": [["role": "user", "content": .text(text)]]]
    let chatJSON = chat.map { JSONValue(parsing: $0) ?? .null } ?? singleMessage
    try RequestedComparison.checkPointers(compare ?? [])
    return try PanelPrompt(chat: chatJSON, choices: choices, type: type)
  }

  /// Returns the panel's options with the request's changes.
  func options(for panel: PanelDefinition) -> ConsultationOptions {
    let requested = procedure.applied(to: panel.procedure)
    var options = procedure.applied(to: panel.options(under: requested))
    options.asksEveryone = asksEveryone
    return options
  }

  /// Returns what identifies the request, besides its prompt.
  func parameters(for panel: PanelDefinition) -> JSONValue {
    .array(
      [
        .string(panel.name), .text(procedure.decide), .number(procedure.rounds),
        .number(procedure.seconds),
      ] + optionParameters)
  }

  /// Empty if unused. Fingerprints are stored, so this must not change.
  private var optionParameters: [JSONValue] {
    let values: [JSONValue] = [
      .number(procedure.graceSeconds), .number(procedure.minConfidence),
      compare.map { .strings($0) } ?? .null, asksEveryone ? .bool(true) : .null,
    ]
    return values.allSatisfy(\.isNull) ? [] : values
  }
}
