internal import JSONText

/// The deviations from a standard request that a server has asked for.
struct ServerDialect: OptionSet, Sendable {
  let rawValue: UInt8

  static let completionTokens = ServerDialect(rawValue: 1)
  static let noTokenLimit = ServerDialect(rawValue: 2)
  static let noTemperature = ServerDialect(rawValue: 4)
  static let noSchema = ServerDialect(rawValue: 8)
  static let noFormat = ServerDialect(rawValue: 16)
  static let noSystemRole = ServerDialect(rawValue: 32)
  static let noParallelFlag = ServerDialect(rawValue: 64)

  /// The deviation that an error message calls for, given the request that it rejects.
  static func remedy(for message: String, to request: JSONValue) -> ServerDialect {
    let text = message.lowercased()
    let names = { (words: [String]) in words.contains { text.contains($0) } }
    if request["max_tokens"] != nil, names(["max_completion_tokens"]), !names(["too large"]) {
      return .completionTokens
    }
    if request["temperature"] != nil, names(["temperature"]) { return .noTemperature }
    if names(["parallel_tool_calls"]) { return .noParallelFlag }
    if let format = request["response_format"],
      names([
        "response_format", "response format", "schema", "json_object", "json mode",
        "structured output",
      ])
    {
      return format["type"] == "json_schema" ? .noSchema : .noFormat
    }
    // The limit is above the model's, or leaves no room for the prompt.
    if names(["max_tokens", "max_completion_tokens", "max_new_tokens", "in the completion"]) {
      return request["max_tokens"] != nil && names(["unsupported", "not supported"])
        ? .completionTokens : .noTokenLimit
    }
    return names(["system role", "'system'", "developer instruction", "roles must alternate"])
      ? .noSystemRole : []
  }

  /// Returns the fields of a request, with its messages, in this dialect.
  func render(_ standard: ChatRequest) -> JSONValue {
    var request = standard
    var format = request.fields["response_format"]
    if format != nil, !isDisjoint(with: [.noSchema, .noFormat]) {
      request.instruct(request.formatHint)
      format = contains(.noFormat) ? nil : ["type": "json_object"]
    }
    if contains(.noSystemRole) { request.foldSystemMessage() }
    let fields = request.fields
    let limit = contains(.noTokenLimit) ? nil : fields["max_tokens"]
    return fields.merging([
      "messages": .array(request.messages), "response_format": format,
      "temperature": contains(.noTemperature) ? nil : fields["temperature"],
      "max_tokens": contains(.completionTokens) ? nil : limit,
      "max_completion_tokens": contains(.completionTokens) ? limit : nil,
      "parallel_tool_calls": contains(.noParallelFlag) ? nil : fields["parallel_tool_calls"],
    ])
  }
}
