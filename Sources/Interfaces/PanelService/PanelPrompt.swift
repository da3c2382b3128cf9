internal import AnswerCore
internal import JSONText
internal import ServiceKit

/// A validated question to a panel: a chat request in OpenAI's form, and optionally an answer type.
struct PanelPrompt {
  /// The size limit of a prompt as JSON.
  static let bytesMax = 256 << 10

  /// The stored form, which members receive.
  let json: JSONValue

  /// The last message of the user.
  var question: String? {
    json["messages"]?.array?.last { $0["role"] == "user" }?["content"]?.string
  }

  var choices: [String] { json["choices"]?.array?.compactMap(\.string) ?? [] }

  /// The answer type; `nil` for an ordinary chat.
  var form: AnswerFormat? {
    guard choices.isEmpty else { return .inferred(from: choices) }
    return AnswerFormat.Kind.allCases.first { $0.name == json["type"]?.string }
      .map { AnswerFormat($0).lenient }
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

  /// Returns the display form and the canonical form of a short answer.
  func read(value: String) throws(APIProblem) -> (shown: String, canonical: String) {
    guard let form else {
      let data = wantsJSON ? JSONValue(parsing: value)?.normalized.compactText : nil
      return (value, data ?? AnswerFormat(.short).lenient.text(of: value))
    }
    guard choices.isEmpty else {
      guard let index = form.choice(named: value, among: choices) else {
        throw APIProblem(field: "value", rule: "choice", "must be one of the choices")
      }
      return (choices[index], choices[index])
    }
    guard form.fault(in: value) == nil else {
      throw APIProblem(field: "value", rule: "format", "must be of type \(form.kind.name)")
    }
    // The canonical text of a number lacks its unit, which only its key has.
    let (text, key) = (form.text(of: value), form.key(of: value))
    return (value, form.kind.isNumber && key != form.key(of: text) ? "\(text) \(key)" : text)
  }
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
    let tools = try Self.tools(chat)
    json = .present([
      "messages": .array(messages), "tools": tools,
      "tool_choice": tools == nil ? nil : chat["tool_choice"],
      "parallel_tool_calls": tools == nil ? nil : chat["parallel_tool_calls"],
      "response_format": try Self.format(chat), "stop": chat["stop"] == [] ? nil : chat["stop"],
      "max_tokens": try Self.tokenLimit(chat), "choices": choices.map { .strings($0) },
      "type": .text(choices == nil ? type : nil),
    ])
    try checkCombination()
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
    let texts = try (content.array ?? [content]).map { part throws(APIProblem) in
      guard let text = (part["text"] ?? part["refusal"] ?? part).string else {
        throw APIProblem(
          field: path + ".content", rule: "type",
          "must be text; panels do not accept images, audio or files")
      }
      return text
    }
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
      "content": .string(texts.joined(separator: "\n")), "name": input["name"],
      "tool_calls": calls.isEmpty ? nil : .array(calls), "tool_call_id": input["tool_call_id"],
    ])
  }

  private static func tools(_ chat: JSONValue) throws(APIProblem) -> JSONValue? {
    guard chat.nonNull("functions") ?? [] == [] else {
      throw APIProblem(field: "functions", rule: "not-offered", "is not supported; use tools")
    }
    guard let tools = chat.nonNull("tools"), tools != [] else { return nil }
    guard tools.array?.allSatisfy({ $0["function"]?["name"]?.string != nil }) == true else {
      throw APIProblem(
        field: "tools", rule: "type", "must be a list of named functions; no tool is built in")
    }
    return tools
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
