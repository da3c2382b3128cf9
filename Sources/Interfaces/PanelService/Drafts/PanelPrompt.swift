internal import AnswerCore
internal import JSONSchema
internal import JSONText
internal import Operations
internal import PanelCore
internal import ServiceKit

/// A validated question to a panel: a chat request in OpenAI's form, and optionally an answer type.
struct PanelPrompt {
  /// The stored form. Members receive it without the field `swarm`.
  let json: JSONValue

  /// The last message of the user.
  var question: String? {
    let content = json["messages"]?.array?.last { $0["role"] == "user" }?["content"]
    return content?.string
      ?? content?.array?.map { $0["text"]?.string ?? "[image]" }.joined(separator: "\n")
  }

  var choices: [String] { json["choices"]?.array?.compactMap(\.string) ?? [] }

  /// The answer type; `nil` for an ordinary chat.
  var form: AnswerFormat? {
    guard choices.isEmpty else { return .inferred(from: choices) }
    return AnswerFormat.Kind.scalars.first { $0.name == json["type"]?.string }
      .map(lenient)
  }

  var wantsJSON: Bool { json["response_format"] != nil }

  /// The functions that a draft may call.
  var callableTools: [JSONValue] {
    guard json["tool_choice"] != "none" else { return [] }
    let forcedName = json["tool_choice"]?["function"]?["name"]
    return (json["tools"]?.array ?? []).compactMap { $0["function"] }
      .filter { forcedName == nil || $0["name"] == forcedName }
  }

  var requiresTool: Bool { json["tool_choice"] == "required" || json["tool_choice"]?.object != nil }

  var kind: RequestKind { RequestKind(ofPrompt: json) }
}

// MARK: - Validation

extension PanelPrompt {
  /// Keeps the fields of a chat request that concern the members, and ignores the others.
  init(chat: JSONValue, choices: [String]?, type: String?) throws(APIProblem) {
    guard let list = chat["messages"]?.array, !list.isEmpty else {
      throw APIProblem(field: "messages", rule: "required", "must be a non-empty list")
    }
    let messages = try list.enumerated().map { index, message throws(APIProblem) in
      try Self.message(message, at: "messages[\(index)]")
    }
    let (tools, toolChoice) = try Self.choice(chat["tool_choice"], among: Self.tools(chat))
    json = .present([
      "messages": .array(messages), "tools": tools,
      "tool_choice": toolChoice,
      "parallel_tool_calls": tools == nil ? nil : chat["parallel_tool_calls"],
      "response_format": try Self.format(chat), "stop": chat["stop"] == [] ? nil : chat["stop"],
      "max_tokens": try Self.tokenLimit(chat), "choices": choices.map { .strings($0) },
      "type": .text(choices == nil ? type : nil),
      "reasoning_effort": .text(chat["reasoning_effort"]?.string),
    ])
    try checkCombination()
    try Self.requireSupported(outputSchema, field: "response_format")
    let strictTools = callableTools.filter { $0["strict"]?.bool ?? false }
    for tool in strictTools {
      var schema = SchemaCheck(tool["parameters"], isStrict: true)
      schema.budget /= strictTools.count
      try Self.requireSupported(schema, field: "tools")
    }
  }

  /// Rejects a strict schema that cannot be checked, before any model is paid.
  private static func requireSupported(_ schema: SchemaCheck, field: String) throws(APIProblem) {
    guard let obstacle = schema.unsupportedPart() else { return }
    throw APIProblem(
      field: field, rule: "not-offered",
      "the strict schema cannot be checked: \(obstacle); omit strict")
  }

  private func checkCombination() throws(APIProblem) {
    guard
      [nil, "none", "auto"].contains(json["tool_choice"]) || requiresTool && callableTools != []
    else {
      throw APIProblem(
        field: "tool_choice", rule: "choice", "must be none, auto, required or one of the tools")
    }
    guard let form else { return }
    guard !wantsJSON, json["tools"] == nil else {
      throw APIProblem(
        field: choices.isEmpty ? "type" : "choices", rule: "conflict",
        "cannot be combined with tools or response_format")
    }
    guard form.kind.allows(choices: !choices.isEmpty), Set(choices).count == choices.count else {
      throw APIProblem(field: "choices", rule: "invalid", "must list distinct answers")
    }
  }

  /// Normalizes a chat message. Clients send earlier replies back with fields that some model
  /// servers reject, and some servers support neither content parts nor the role `developer`.
  private static func message(_ input: JSONValue, at path: String) throws(APIProblem) -> JSONValue {
    let roles = ["system", "developer", "user", "assistant", "tool"]
    guard let role = input["role"]?.string, roles.contains(role) else {
      throw APIProblem(
        field: path + ".role", rule: "choice", "must be one of: " + roles.joined(separator: ", "))
    }
    let content = input.nonNull("content") ?? (role == "assistant" || role == "tool" ? "" : .null)
    let parts = try (content.array ?? [content]).map { part throws(APIProblem) in
      try Self.part(part, allowsImage: role == "user" || role == "tool", at: path + ".content")
    }
    let texts = parts.compactMap { $0["text"]?.string }
    let calls = (input["tool_calls"]?.array ?? []).map { call -> JSONValue in
      let function = call["function"]
      let arguments = function?.nonNull("arguments") ?? ""
      return .present([
        "id": call["id"], "type": "function",
        "function": .present([
          "name": function?["name"], "arguments": arguments == "" ? "{}" : arguments,
        ]),
      ])
    }
    return .present([
      "role": .string(role == "developer" ? "system" : role),
      "content": texts.count == parts.count
        ? .string(texts.joined(separator: "\n")) : .array(parts), "name": input["name"],
      "tool_calls": calls.isEmpty ? nil : .array(calls), "tool_call_id": input["tool_call_id"],
    ])
  }

  private static func part(_ part: JSONValue, allowsImage: Bool, at path: String) throws(APIProblem)
    -> JSONValue
  {
    if let text = (part.nonNull("text") ?? part["refusal"] ?? part).string {
      return ["type": "text", "text": .string(text)]
    }
    let image = part["image_url"]
    guard allowsImage, let url = (image?["url"] ?? image)?.string,
      url.prefix(11).lowercased() == "data:image/"
    else {
      throw APIProblem(
        field: path, rule: "type",
        "must be text, or a user's or tool's image as a data:image/ URL; panels fetch no URL,"
          + " and accept no audio or files")
    }
    return [
      "type": "image_url",
      "image_url": .present(["url": .string(url), "detail": image?["detail"] ?? part["detail"]]),
    ]
  }

  private static func tools(_ chat: JSONValue) throws(APIProblem) -> JSONValue? {
    if let functions = chat.nonNull("functions"), functions != [] {
      throw APIProblem(field: "functions", rule: "not-offered", "is not supported; use tools")
    }
    guard let tools = chat.nonNull("tools"), tools != [] else { return nil }
    guard tools.array?.allSatisfy({ $0["function"]?["name"]?.string != nil }) == true else {
      throw APIProblem(
        field: "tools", rule: "type", "must be a list of named functions; no tool is built in")
    }
    return tools
  }

  /// Rewrites `allowed_tools` and the Responses API's form of a named function, which most model
  /// servers do not know.
  private static func choice(_ choice: JSONValue?, among tools: JSONValue?) throws(APIProblem)
    -> (tools: JSONValue?, choice: JSONValue?)
  {
    guard let list = tools?.array else { return (nil, nil) }
    guard let choice, choice.object != nil, choice["function"]?["name"] == nil else {
      return (tools, choice)
    }
    if let name = choice["name"] {
      return (tools, ["type": "function", "function": ["name": name]])
    }
    let subset = choice["allowed_tools"] ?? choice
    let names = (subset["tools"]?.array ?? []).map { ($0["function"] ?? $0)["name"] }
    let allowed = list.filter { names.contains($0["function"]?["name"]) }
    guard choice["type"] == "allowed_tools", !allowed.isEmpty else {
      throw APIProblem(field: "tool_choice", rule: "choice", "must name one of the tools")
    }
    return (.array(allowed), subset["mode"]?.string.map { .string($0) })
  }

  private static func format(_ chat: JSONValue) throws(APIProblem) -> JSONValue? {
    guard let format = chat.nonNull("response_format"), format["type"] != "text" else { return nil }
    let hasSchema = format["type"] == "json_schema" && format["json_schema"]?.object != nil
    guard hasSchema || format["type"] == "json_object" else {
      throw APIProblem(
        field: "response_format", rule: "choice",
        "must be of type text, json_object, or json_schema with its schema")
    }
    return format
  }

  private static func tokenLimit(_ chat: JSONValue) throws(APIProblem) -> JSONValue? {
    // Clients of local servers write -1 for no limit.
    guard let limit = chat.nonNull("max_completion_tokens") ?? chat.nonNull("max_tokens"),
      limit.integer != -1
    else { return nil }
    guard let count = limit.fixedPoint(scale: 0), count > 0 else {
      throw APIProblem(field: "max_tokens", rule: "range", "must be a positive integer")
    }
    return .integer(min(count, 1 << 20))
  }
}
