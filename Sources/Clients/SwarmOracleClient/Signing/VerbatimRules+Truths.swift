internal import JSONSchema
package import JSONText
internal import Operations
internal import PanelCore

/// The keys of a ground truth. Members may normalize their answers, so they are those of the drafts
/// that state it.
extension VerbatimRules {
  package func keys(ofTruth truth: String, for prompt: JSONValue, among drafts: [JSONValue])
    -> [String]
  {
    let drafts = drafts.filter { $0["content"]?.string != nil || !calls(of: $0).isEmpty }
    var seen: Set<String> = []
    return rightDrafts(truth, prompt, among: drafts).map(key(of:))
      .filter { seen.insert($0).inserted }
  }

  private func rightDrafts(_ truth: String, _ prompt: JSONValue, among drafts: [JSONValue])
    -> [JSONValue]
  {
    let data = JSONValue(parsing: truth)
    if RequestKind(ofPrompt: prompt) == .tools, (data?["tool_calls"] ?? data) == [] {
      return drafts.filter { calls(of: $0).isEmpty }
    }
    guard let stating = draft(stating: truth, prompt, among: drafts) else { return [] }
    let expected = compared(stating, prompt)
    return drafts.filter { compared($0, prompt) == expected }
  }

  /// Whether these rules have given a draft its key.
  package func isVerbatim(_ draft: JSONValue) -> Bool {
    let verbatim = try? verbatimDraft(of: draft).1
    return verbatim.map(key(of:)) == key(of: draft)
  }

  private func key(of draft: JSONValue) -> String {
    (draft["comparedAs"] ?? draft["content"])?.string ?? ""
  }

  private func draft(stating truth: String, _ prompt: JSONValue, among drafts: [JSONValue])
    -> JSONValue?
  {
    if RequestKind(ofPrompt: prompt) == .tools,
      let calls = JSONValue(parsing: truth).flatMap(calls(in:))
    {
      let expected = compared(["toolCalls": .array(calls)], prompt)
      return drafts.first { compared($0, prompt) == expected }
    }
    return drafts.first { $0["value"]?.string == truth }
      ?? drafts.first { $0["content"]?.string == truth || hasDecision($0, truth, prompt) }
  }

  /// Returns what makes two drafts the same answer.
  private func compared(_ draft: JSONValue, _ prompt: JSONValue) -> [String] {
    let calls = calls(of: draft)
    guard calls.isEmpty else { return ["calls"] + decisions(of: calls, prompt) }
    guard let output = output(of: draft, prompt) else { return ["key", key(of: draft)] }
    return ["output", decision(in: output, outputSchema(of: prompt), prompt).compactText]
  }

  /// Whether a truth is a draft's output or arguments, or the value of their only compared field.
  private func hasDecision(_ draft: JSONValue, _ truth: String, _ prompt: JSONValue) -> Bool {
    let calls = calls(of: draft)
    guard calls.count <= 1, let output = calls.first?["arguments"] ?? output(of: draft, prompt)
    else { return false }
    let schema = calls.isEmpty ? outputSchema(of: prompt) : parameters(of: calls[0], in: prompt)
    let decided = decision(in: output, schema, prompt)
    let data = JSONValue(parsing: truth) ?? .string(truth)
    guard data.object == nil, let fields = decided.object else {
      return isData(data) && decision(in: data, schema, prompt) == decided
    }
    guard fields.count == 1 else { return false }
    let value = fields[0].value
    if value.bool != nil { return value.compactText == truth.lowercased() }
    return value.string == truth || value == data.normalized
  }

  /// Returns the JSON object or list in a draft's text. A typed answer is compared as a whole.
  private func output(of draft: JSONValue, _ prompt: JSONValue) -> JSONValue? {
    guard RequestKind(ofPrompt: prompt) != .typed else { return nil }
    return ["content", "value"].compactMap { draft[$0]?.string.flatMap(JSONValue.init(parsing:)) }
      .first(where: isData)
  }

  private func isData(_ value: JSONValue) -> Bool { value.object != nil || value.array != nil }

  private func outputSchema(of prompt: JSONValue) -> JSONValue? {
    prompt["response_format"]?["json_schema"]?["schema"]
  }

  private func calls(of draft: JSONValue) -> [JSONValue] {
    draft["toolCalls"].flatMap(calls(in:)) ?? []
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
      // Some servers leave the arguments of a tool without parameters empty.
      let parsed = arguments == "" ? [:] : arguments.string.flatMap(JSONValue.init(parsing:))
      return ["name": name, "arguments": parsed ?? arguments]
    }
    return !calls.isEmpty && calls.count == items.count ? calls : nil
  }
}
