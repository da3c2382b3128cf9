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
    if RequestKind(ofPrompt: prompt) == .tools, GroundTruth.namesNoCall(truth) {
      return drafts.filter { calls(of: $0).isEmpty }
    }
    guard let stating = draft(stating: truth, prompt, among: drafts) else { return [] }
    let expected = compared(stating, prompt)
    // A node gives a short text a value, and an SDK does not.
    let isText = { (draft: JSONValue) in
      draft["content"]?.string == truth && draft["value"] == nil && draft["toolCalls"] == nil
    }
    let isCall = stating["toolCalls"] != nil
    return drafts.filter { compared($0, prompt) == expected || (!isCall && isText($0)) }
  }

  /// Whether these rules have given a draft its key.
  package func isVerbatim(_ draft: JSONValue) -> Bool {
    let verbatim = try? verbatimDraft(of: draft).1
    return verbatim.map(key(of:)) == key(of: draft)
  }

  func key(of draft: JSONValue) -> String {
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
    let pointers = pointers(of: prompt)
    guard calls.isEmpty else {
      return [
        "calls", key(ofCalls: calls, for: prompt) { $0.gradedDecision(in: $1, at: pointers) },
      ]
    }
    guard let output = output(of: draft, prompt) else { return ["key", key(of: draft)] }
    return [
      "output", outputSchema(of: prompt).gradedDecision(in: output, at: pointers).compactText,
    ]
  }

  /// Whether a truth is a draft's output or arguments, or the value of their only compared field.
  private func hasDecision(_ draft: JSONValue, _ truth: String, _ prompt: JSONValue) -> Bool {
    let calls = calls(of: draft)
    guard calls.count <= 1, let output = calls.first?["arguments"] ?? output(of: draft, prompt)
    else { return false }
    let schema = calls.isEmpty ? outputSchema(of: prompt) : schema(of: calls[0], in: prompt)
    let pointers = pointers(of: prompt)
    let data = JSONValue(parsing: truth) ?? .string(truth)
    guard data.object == nil, let fields = schema.decision(in: output, at: pointers).object else {
      let graded = { schema.gradedDecision(in: $0, at: pointers) }
      return isData(data) && graded(data) == graded(output)
    }
    guard fields.count == 1 else { return false }
    let value = fields[0].value
    if value.bool != nil { return value.compactText == truth.lowercased() }
    let graded = SchemaCheck.withoutEmptyFields
    return value.string == truth || graded(value) == graded(data.normalized)
  }

  /// Returns the JSON object or list in a draft's text. A typed answer is compared as a whole.
  private func output(of draft: JSONValue, _ prompt: JSONValue) -> JSONValue? {
    guard RequestKind(ofPrompt: prompt) != .typed else { return nil }
    return ["content", "value"].compactMap { draft[$0]?.string.flatMap(JSONValue.init(parsing:)) }
      .first(where: isData)
  }

  /// Returns the calls of a draft, with their arguments parsed.
  func calls(of draft: JSONValue) -> [JSONValue] {
    draft["toolCalls"].flatMap(calls(in:)) ?? []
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
