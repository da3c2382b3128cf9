internal import AnswerCore
internal import JSONSchema
internal import JSONText
internal import Operations
internal import PanelCore
internal import Replies
internal import ServiceKit

/// A member's reply to a task: a draft, a ballot or a pass.
struct ContributionRequest: Request {
  /// A draft without a value is its own short answer if it has at most this many words.
  private static let shortWordsMax = 5
  private static let draftBytes = 0...PanelLimits.draftBytesMax

  var content: String?
  var toolCalls: String?
  var value: String?
  var reasoning: String?
  var critique: String?
  var against: String?
  var scores: String?
  var pass: String?
  var cause: String?
  var code: String?
  var retryAfterSeconds: Int?
  var inputTokens: UInt32 = 0
  var outputTokens: UInt32 = 0

  static var title: String? { "ContributionRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<ContributionRequest>] = [
    Field(
      "content", .bytes(draftBytes), \.content,
      "The reply, as the asker receives it. With a pass, the truncated reply or the refusal."),
    Field(
      "toolCalls", .json(draftBytes, depth: JSONLimits.schemaDepth), \.toolCalls,
      "A draft's tool calls: a list of objects with name and arguments."),
    Field(
      "value", .scalar(0...1_000, allowsLines: true), \.value,
      "A draft's short answer, which is compared with the others."),
    Field("reasoning", .output(0...4_000), \.reasoning, "The reason for a draft, ballot or pass."),
    Field("critique", .output(0...4_000), \.critique, "In a debate, a critique of a candidate."),
    Field("against", .token(1...2), \.against, "The label of the criticized candidate."),
    Field(
      "scores", .json(0...1_024), \.scores,
      "A ballot: an object with an integer from 0 to 10 for each candidate's label."),
    Field(
      "pass", .choice(Contribution.Kind.passes.map(\.name)), \.pass,
      "Skips the step, so that nobody waits for this member."),
    Field(
      "inputTokens", .integer(0...Int64(PanelLimits.tokens.upperBound)), \.inputTokens,
      defaultValue: "0", "The input tokens that the model used."),
    Field(
      "outputTokens", .integer(0...Int64(PanelLimits.tokens.upperBound)), \.outputTokens,
      defaultValue: "0", "The output tokens that the model used."),
    Field(
      "cause", .choice(PassCause.allCases.map(\.rawValue)), \.cause,
      "The cause of a pass. Inferred from reasoning if omitted."),
    Field("code", .token(1...64), \.code, "With the cause invalid, the provider's error code."),
    Field(
      "retryAfterSeconds", .integer(1...3_600), \.retryAfterSeconds,
      "With a temporary cause, the time until the member can answer again."),
  ]

  /// Returns a ballot's scores in the order of its candidates.
  func ballot(candidates count: Int) throws(APIProblem) -> [UInt8] {
    let json = JSONValue(parsing: scores ?? "")
    let labels = (0..<count).map(TaskContent.label)
    let values = labels.compactMap { json?[$0]?.fixedPoint(scale: 0).flatMap(UInt8.init(exactly:)) }
    guard json?.object?.count == count, values.count(where: { $0 <= PanelLimits.scoreMax }) == count
    else {
      throw APIProblem(
        field: "scores", rule: "invalid",
        "must have an integer from 0 to 10 for each of " + labels.joined(separator: ", "))
    }
    return values
  }

  /// The stored form of a pass.
  var storedPass: JSONValue {
    .present([
      "reasoning": .text(reasoning == "" ? nil : reasoning), "cause": .text(cause),
      "content": .text(cause == nil ? nil : content), "code": .text(code),
      "retryAfterSeconds": .number(retryAfterSeconds),
    ])
  }

  /// Checks a draft against its prompt, and returns its stored form. Drafts are compared by the
  /// field `comparedAs`, or else by `content`.
  func draft(for prompt: PanelPrompt) throws(APIProblem) -> (Contribution.Kind, JSONValue) {
    let content = content.flatMap { $0.allSatisfy(\.isWhitespace) ? nil : $0 }
    let value = value == "" ? nil : value
    if let calls = try calls(for: prompt) {
      return (.toolCall, Self.draft(calls: calls, content: content, for: prompt))
    }
    guard let text = content ?? value else {
      throw APIProblem(field: "content", rule: "required", "is required in a draft")
    }
    if prompt.wantsJSON {
      _ = try Self.data(JSONValue(parsing: text), of: prompt.outputSchema, field: "content")
    }
    if value == nil || prompt.wantsJSON, let data = prompt.data(inText: text) {
      let schema = prompt.outputSchema
      let decision = prompt.decision(in: data, schema)
      return (
        .answer,
        .present([
          "content": .string(text), "comparedAs": .string(decision.compactText),
          "fields": Self.storedFields(decision, prompt),
          "closedFields": Self.list(prompt.closedFields(in: data, schema)),
          "unmatched": Self.unmatchedPointers(in: [(data, schema)], prompt),
        ])
      )
    }
    let isChat = prompt.votesOnClosedFields && prompt.form == nil
    let stated = value ?? (isChat ? ReplyText.soleAnswer(in: text) : nil)
    let (kind, draft) = try Self.draft(text, value: stated, hasContent: content != nil, for: prompt)
    guard let key = PanelPrompt.storedKey(of: draft).flatMap(prompt.key(ofImitation:)) else {
      return (kind, draft)
    }
    return (kind, draft.merging(["comparedAs": .string(key)]))
  }

  /// Returns the stored form of tool calls.
  private static func draft(
    calls: [JSONValue], content: String?, for prompt: PanelPrompt
  ) -> JSONValue {
    let parts = calls.map {
      (data: $0["arguments"] ?? [:], schema: prompt.schema(ofCall: $0, of: calls.count))
    }
    return .present([
      "content": .text(content), "toolCalls": .array(calls),
      "comparedAs": .string(prompt.key(ofCalls: calls)),
      "fields": calls.count == 1 ? storedFields(prompt.decision(inCall: calls[0]), prompt) : nil,
      "closedFields": list(prompt.closedFields(ofCalls: calls)),
      "unmatched": unmatchedPointers(in: parts, prompt),
    ])
  }

  private static func unmatchedPointers(
    in parts: [(data: JSONValue, schema: SchemaCheck)], _ prompt: PanelPrompt
  ) -> JSONValue? {
    list(prompt.votesOnClosedFields ? SchemaCheck.unmatched(prompt.pointers, in: parts) : [])
  }

  private static func list(_ texts: [String]) -> JSONValue? {
    texts.isEmpty ? nil : .strings(texts)
  }

  static func isShort(_ text: String) -> Bool {
    text.utf8.count <= 48 && text.split(whereSeparator: \.isWhitespace).count <= shortWordsMax
  }

  /// Returns the stored form of a short answer or of prose.
  private static func draft(
    _ text: String, value: String?, hasContent: Bool, for prompt: PanelPrompt
  ) throws(APIProblem) -> (Contribution.Kind, JSONValue) {
    let bare = prompt.comparesDecisions ? PanelPrompt.withoutFence(text) : text
    let isShort = isShort(bare)
    let stated =
      prompt.shortAnswer(inProse: (value ?? text).trimmed)
    guard let shortAnswer = stated ?? value ?? (isShort || prompt.form != nil ? text.trimmed : nil)
    else {
      return (
        .prose,
        .present([
          "content": .string(text),
          "comparedAs": bare.utf8.count == text.utf8.count ? nil : .string(bare),
        ])
      )
    }
    guard shortAnswer.utf8.count <= 65_536 else {
      throw APIProblem(field: "value", rule: "required", "is required beside so long a content")
    }
    let (displayText, canonical) = try prompt.read(value: shortAnswer)
    return (
      .answer,
      [
        "content": .string(hasContent || stated != nil ? text : displayText),
        "value": .string(displayText),
        "comparedAs": .string(canonical),
      ]
    )
  }

  private func calls(for prompt: PanelPrompt) throws(APIProblem) -> [JSONValue]? {
    guard let json = toolCalls.flatMap(JSONValue.init(parsing:)), json != [] else {
      guard prompt.requiresTool else { return nil }
      throw APIProblem(field: "toolCalls", rule: "required", "the request requires a tool call")
    }
    let limit = prompt.json["parallel_tool_calls"]?.bool == false ? 1 : 32
    guard let calls = json.array, calls.count <= limit else {
      throw APIProblem(field: "toolCalls", rule: "count", "must be a list of at most \(limit)")
    }
    let tools = prompt.callableTools
    return try calls.map { call throws(APIProblem) in
      guard let tool = tools.first(where: { $0["name"] == call["name"] }) else {
        throw APIProblem(field: "toolCalls", rule: "choice", "calls a tool that is not offered")
      }
      // OpenAI's protocol sends arguments as a JSON string, which some servers leave empty.
      var arguments: JSONValue? = call.nonNull("arguments") ?? [:]
      if let text = arguments?.string {
        arguments = ["", "null"].contains(text.trimmed) ? [:] : JSONValue(parsing: text)
      }
      var schema = SchemaCheck(tool["parameters"], isStrict: tool["strict"]?.bool ?? false)
      schema.budget /= calls.count
      var coercion = schema
      let data = try Self.data(
        arguments.map { coercion.coerced($0, schema.root) }, of: schema,
        field: "toolCalls.arguments")
      return .present(["name": call["name"], "arguments": data])
    }
  }

  private static func storedFields(_ decision: JSONValue, _ prompt: PanelPrompt) -> JSONValue? {
    prompt.comparesDecisions ? SchemaCheck.listedFields(of: decision) : nil
  }

  private static func data(
    _ value: JSONValue?, of schema: SchemaCheck, field: String
  ) throws(APIProblem) -> JSONValue {
    guard let value, value.depth <= JSONLimits.valueDepth else {
      throw APIProblem(field: field, rule: "format", "must be valid JSON and nothing else")
    }
    if let fault = schema.violation(by: value) {
      throw APIProblem(field: field, rule: "format", "does not match the schema: \(fault)")
    }
    return value
  }
}

extension Contribution.Kind {
  var name: String { "\(self)" }
}
