internal import JSONText
internal import Operations
internal import PanelCore
internal import ServiceKit

/// A member's reply to a task: a draft, a ballot or a pass.
struct ContributionRequest: Request {
  /// A draft without a value is its own short answer if it has at most this many words.
  private static let shortWordsMax = 5
  private static let draftBytes = 0...65_536

  var content: String?
  var toolCalls: String?
  var value: String?
  var reasoning: String?
  var critique: String?
  var against: String?
  var scores: String?
  var pass: String?
  var cause: String?
  var inputTokens: UInt32 = 0
  var outputTokens: UInt32 = 0

  static var title: String? { "ContributionRequest" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<ContributionRequest>] = [
    Field("content", .bytes(draftBytes), \.content, "A draft's text, as the asker receives it."),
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
  ]

  /// The anonymous name of a candidate: A to Z, then AA and so on.
  static func label(_ position: Int) -> String {
    let letter = String(UnicodeScalar(UInt8(65 + position % 26)))
    return position < 26 ? letter : "A" + letter
  }

  /// Returns a ballot's scores in the order of its candidates.
  func ballot(candidates count: Int) throws(APIProblem) -> [UInt8] {
    let (json, labels) = (JSONValue(parsing: scores ?? ""), (0..<count).map(Self.label))
    let values = labels.compactMap { json?[$0]?.fixedPoint(scale: 0).flatMap(UInt8.init(exactly:)) }
    guard json?.object?.count == count, values.count(where: { $0 <= PanelLimits.scoreMax }) == count
    else {
      throw APIProblem(
        field: "scores", rule: "invalid",
        "must have an integer from 0 to 10 for each of " + labels.joined(separator: ", "))
    }
    return values
  }

  /// Checks a draft against its prompt, and returns its stored form. Drafts are compared by the
  /// field `comparedAs`, or else by `content`.
  func draft(for prompt: PanelPrompt) throws(APIProblem) -> (Contribution.Kind, JSONValue) {
    let content = content.flatMap { $0.allSatisfy(\.isWhitespace) ? nil : $0 }
    let value = value == "" ? nil : value
    if let calls = try calls(for: prompt) {
      let forms = calls.map {
        "\($0["name"]?.string ?? "")(\($0["arguments"]?.normalized.compactText ?? ""))"
      }
      let canonical = JSONValue.string(forms.sorted().joined(separator: " "))
      return (
        .toolCall,
        .present(["content": .text(content), "toolCalls": .array(calls), "comparedAs": canonical])
      )
    }
    guard let text = content ?? value else {
      throw APIProblem(field: "content", rule: "required", "is required in a draft")
    }
    if prompt.wantsJSON {
      let schema = prompt.json["response_format"]?["json_schema"]?["schema"]
      let data = try Self.data(JSONValue(parsing: text), of: schema, field: "content")
      return (
        .answer, ["content": .string(text), "comparedAs": .string(data.normalized.compactText)]
      )
    }
    let isShort =
      text.utf8.count <= 48
      && text.split(whereSeparator: \.isWhitespace).count <= Self.shortWordsMax
    guard let shortAnswer = value ?? (isShort || prompt.form != nil ? text.trimmed : nil) else {
      return (.prose, ["content": .string(text)])
    }
    let (displayText, canonical) = try prompt.read(value: shortAnswer)
    return (
      .answer,
      [
        "content": .string(content ?? displayText), "value": .string(displayText),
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
      if let text = arguments?.string { arguments = text.isEmpty ? [:] : JSONValue(parsing: text) }
      let data = try Self.data(arguments, of: tool["parameters"], field: "toolCalls.arguments")
      return .present(["name": call["name"], "arguments": data])
    }
  }

  private static func data(
    _ value: JSONValue?, of schema: JSONValue?, field: String
  ) throws(APIProblem) -> JSONValue {
    guard let value, value.depth <= JSONLimits.valueDepth else {
      throw APIProblem(field: field, rule: "format", "must be valid JSON and nothing else")
    }
    if let fault = SchemaCheck.violation(by: value, of: schema ?? ["type": "object"]) {
      throw APIProblem(field: field, rule: "format", "does not match the schema: \(fault)")
    }
    return value
  }
}

extension Contribution.Kind {
  var name: String { "\(self)" }
}
