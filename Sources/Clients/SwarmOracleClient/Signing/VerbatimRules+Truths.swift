internal import JSONSchema
internal import JSONText

/// The key of a ground truth. Members may normalize their answers, so it is that of a draft that
/// states the truth.
extension VerbatimRules {
  func key(ofTruth truth: String, for prompt: JSONValue, among drafts: [JSONValue]) -> String {
    let draft =
      drafts.first { $0["value"]?.string == truth }
      ?? drafts.first { $0["content"]?.string == truth || hasDecision($0, truth, prompt) }
    return draft?["comparedAs"]?.string ?? draft?["content"]?.string ?? truth
  }

  /// Whether a truth is JSON that equals a draft's output or tool calls in all compared fields.
  private func hasDecision(_ draft: JSONValue, _ truth: String, _ prompt: JSONValue) -> Bool {
    guard let data = JSONValue(parsing: truth), data.object != nil || data.array != nil else {
      return false
    }
    if let calls = draft["toolCalls"].flatMap(calls) {
      let stated = self.calls(in: data) ?? [calls[0].merging(["arguments": data])]
      return decisions(of: stated, prompt) == decisions(of: calls, prompt)
    }
    guard let output = draft["content"]?.string.flatMap(JSONValue.init(parsing:)) else {
      return false
    }
    let schema = prompt["response_format"]?["json_schema"]?["schema"]
    return decision(in: data, schema, prompt) == decision(in: output, schema, prompt)
  }

  private func decision(in data: JSONValue, _ schema: JSONValue?, _ prompt: JSONValue) -> JSONValue
  {
    var check = SchemaCheck(schema)
    return check.fields(of: data, at: pointers(of: prompt))
      ?? check.decision(in: data, check.root, omitsReasons: true).normalized
  }

  private func decisions(of calls: [JSONValue], _ prompt: JSONValue) -> [String] {
    let texts = calls.map { call in
      let decision = decision(
        in: call["arguments"] ?? [:], parameters(of: call, in: prompt), prompt)
      return JSONValue.array([call["name"] ?? .null, decision]).compactText
    }
    // Approving A and rejecting B differs from the reverse, even if only the verdicts are compared.
    let isLabelled = calls.count > 1 && !pointers(of: prompt).isEmpty
    return texts.sorted()
      + (isLabelled ? closedFields(of: ["toolCalls": .array(calls)], for: prompt) : [])
  }

  /// Returns the calls in a draft's form or OpenAI's; `nil` if it is other data.
  private func calls(in data: JSONValue) -> [JSONValue]? {
    let items = data["tool_calls"]?.array ?? data.array ?? [data]
    let calls = items.compactMap { item -> JSONValue? in
      let call = item["function"] ?? item
      guard let name = call["name"], let arguments = call["arguments"] else { return nil }
      return [
        "name": name, "arguments": arguments.string.flatMap(JSONValue.init(parsing:)) ?? arguments,
      ]
    }
    return !calls.isEmpty && calls.count == items.count ? calls : nil
  }
}
