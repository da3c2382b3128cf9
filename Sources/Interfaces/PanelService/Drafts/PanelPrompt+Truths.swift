internal import JSONSchema
internal import JSONText
internal import PanelCore
internal import Primitives
internal import ServiceKit

/// The keys of the drafts that a ground truth makes right.
extension PanelPrompt {
  /// Returns the keys for each truth, given the drafts with the winner first: the truth's own, and
  /// then those of the drafts that spell it differently.
  func keys(ofTruths truths: [String], among drafts: [JSONValue]) throws(APIProblem) -> [[String]] {
    guard form == nil else {
      return try truths.map { truth throws(APIProblem) in [try key(ofTruth: truth, beside: [:])] }
    }
    let storedKeys = drafts.map(Self.storedKey)
    let replies = drafts.map(calls(inDraft:))
    let textKeys = zip(drafts, replies).map { $1.isEmpty ? key(ofText: $0) : nil }
    let bare = comparesDecisions ? truths.map(GroundTruth.withoutFence) : truths
    let stated = bare.map { truth -> TruthMatcher.Truth in
      // A truth may be the winner's key, as a result shows it.
      (truth, storedKeys.first == truth ? replies[0] : calls(inTruthText: truth))
    }
    let matches = matcher.matches(of: stated, among: replies)
    return try stated.enumerated().map { index, truth throws(APIProblem) in
      if namesNoCall(truth.text) { return keysOfDraftsWithoutCall(drafts) }
      // A member that says "Paris" shows that it is a short answer, and not a search's argument.
      let mayBeShort = !callableTools.isEmpty && truth.calls.isEmpty
      let short = mayBeShort ? try? key(ofTruth: truth.text, beside: [:]) : nil
      let isShort = short != nil && textKeys.contains(short)
      let model = isShort ? [:] : model(for: truth, among: drafts, replies)
      let key = try key(ofTruth: truth.text, beside: model)
      let textKey = storedKeys.firstIndex(of: key).flatMap { textKeys[$0] } ?? key
      // A reply may have the same fence as the truth, in a form that is not read in a reply.
      let isFencedData = truth.text != truths[index] && truth.calls.first?["name"] == nil
      let right = drafts.indices.filter {
        let isIdentical = isFencedData && drafts[$0]["content"]?.string == truths[index]
        return isIdentical || textKeys[$0] == textKey || (!isShort && matches[index].contains($0))
      }
      // A truth is final, so a typing error must not grade every member wrong.
      if right.isEmpty, !storedKeys.contains(key) { try checkIsValid(truth, among: replies) }
      // The member that has given the short answer may be erased, so that no draft shows it.
      return [key] + right.compactMap { storedKeys[$0] } + [short].compactMap(\.self)
    }
  }

  /// Rejects a truth that no valid reply could state.
  private func checkIsValid(_ truth: TruthMatcher.Truth, among replies: [TruthMatcher.Calls])
    throws(APIProblem)
  {
    guard comparesDecisions, wantsJSON || !callableTools.isEmpty else { return }
    if isMalformed(truth, among: replies) {
      throw APIProblem(
        field: "value", rule: "format", "looks like JSON or a tool call, but is not valid")
    }
    // If no tool must be called, anything but an object or a call may be a short answer.
    let mayAvoidTools = !callableTools.isEmpty && !requiresTool
    let isData = truth.calls.first?["arguments"]?.object != nil
    if isData || !mayAvoidTools, matcher.isMistyped(truth, among: replies) {
      throw APIProblem(
        field: "value", rule: "type", "must give each field a type that the schema allows")
    }
  }

  /// Returns the draft whose fields a partial truth refers to: the winner, unless the truth has the
  /// arguments of another tool, or the winner omits a compared field that another draft has.
  private func model(
    for truth: TruthMatcher.Truth, among drafts: [JSONValue], _ replies: [TruthMatcher.Calls]
  ) -> JSONValue {
    let tool = { (draft: JSONValue) in draft["toolCalls"]?.array?.first?["name"] }
    guard let winner = drafts.first else { return [:] }
    if let call = truth.calls.first, call["name"] == nil, let data = call["arguments"],
      let index = matcher.indexOfReply(taking: data, among: replies),
      let other = tool(drafts[index]), other != tool(winner)
    {
      return drafts[index]
    }
    let omitsField = { (draft: JSONValue) in
      draft["unmatched"] != nil || comparedFields(of: draft) == [:]
    }
    guard omitsField(winner) else { return winner }
    let complete = drafts.first {
      comparedFields(of: $0) != nil && !omitsField($0) && tool($0) == tool(winner)
    }
    return complete ?? winner
  }

  /// Whether a truth accepts every reply that calls no tool.
  func namesNoCall(_ truth: String) -> Bool {
    comparesDecisions && form == nil && !callableTools.isEmpty && GroundTruth.namesNoCall(truth)
  }

  /// Whether a truth has JSON that a node finds and a signing SDK does not, such as in a sentence.
  func embedsJSON(_ truth: String) -> Bool {
    JSONValue(parsing: GroundTruth.withoutFence(truth)) == nil && data(inText: truth) != nil
  }

  private func keysOfDraftsWithoutCall(_ drafts: [JSONValue]) -> [String] {
    let keys = drafts.filter { $0["toolCalls"]?.array?.first == nil }.compactMap(Self.storedKey)
    return keys.isEmpty ? [""] : keys
  }

  private var matcher: TruthMatcher {
    TruthMatcher(pointers: pointers) { call, count in
      var check = call["name"] == nil ? outputSchema : schema(ofCall: call, of: count)
      check.omitsAnySteps = !votesOnClosedFields
      return check
    }
  }

  private func calls(inTruthText truth: String) -> TruthMatcher.Calls {
    (try? calls(inTruth: JSONValue(parsing: truth)))
      ?? TruthMatcher.calls(ofOutput: data(inText: truth))
  }

  private func calls(inDraft draft: JSONValue) -> TruthMatcher.Calls {
    // A signing member may call a tool that is not offered, which no truth does.
    if let calls = draft["toolCalls"] { return (try? self.calls(inTruth: calls)) ?? [] }
    let text = (draft["value"] ?? draft["content"])?.string
    return TruthMatcher.calls(ofOutput: text.flatMap(data(inText:)))
  }

  /// Recomputes the key of a stored text, since a signing member may not have normalized it.
  private func key(ofText draft: JSONValue) -> String? {
    guard draft["toolCalls"] == nil else { return nil }
    let request = ContributionRequest(
      content: draft["content"]?.string, value: draft["value"]?.string)
    return (try? request.draft(for: self).1).flatMap(Self.storedKey)
  }

  /// Returns the key of a ground truth, given a model draft. A truth may be just the arguments
  /// of its tool call, or the value of its only decision field.
  private func key(ofTruth truth: String, beside draft: JSONValue) throws(APIProblem) -> String {
    guard comparesDecisions, form == nil else {
      return try read(value: shortAnswer(inProse: truth.trimmed) ?? truth).canonical
    }
    let call = draft["toolCalls"]?.array?.first
    let parsed = JSONValue(parsing: truth)
    if let calls = try calls(inTruth: parsed) {
      try checkIdentifiers(of: calls, beside: draft["toolCalls"]?.array ?? [])
      return key(ofCalls: calls)
    }
    // Beside a call with such an argument, a name may be just that argument.
    if call?["arguments"]?["name"] == nil { try checkHasArguments(parsed) }
    if let call, parsed?.object != nil {
      return key(ofCalls: [call.merging(["arguments": parsed])])
    }
    if Self.storedKey(of: draft) == truth { return truth }
    let compared = comparedFields(of: draft)
    guard parsed?.object == nil, call != nil || compared != nil else {
      let key = try read(value: shortAnswer(inProse: truth.trimmed) ?? truth).canonical
      return self.key(ofImitation: key) ?? key
    }
    guard let fields = compared?.object, fields.count == 1,
      let decision = SchemaCheck.decision(stating: truth, for: fields[0])
    else {
      // The panel has called a tool where it should have answered.
      if call != nil, !requiresTool { return try key(ofTruth: truth, beside: [:]) }
      throw APIProblem(
        field: "value", rule: "format", "must be a JSON object with the compared fields")
    }
    guard let call else { return decision.compactText }
    return SchemaCheck.key(ofCalls: [call], decision: { _ in decision }, labels: { _ in nil })
  }

  /// Whether a truth was probably meant as a call or an object, but is none.
  private func isMalformed(_ truth: TruthMatcher.Truth, among replies: [TruthMatcher.Calls]) -> Bool
  {
    if truth.calls.first?["name"] != nil {
      return truth.calls.contains { $0["arguments"]?.object == nil }
    }
    // Where no member has called a tool, every reading of its name gives the same grades.
    let called = Set(replies.joined().compactMap { $0["name"]?.string })
    let text = Self.withoutFence(truth.text).filter { !$0.isWhitespace && $0 != "\\" }
    let hasField = text.contains("\":") && text.contains { "{}".contains($0) }
    let toolReplies = replies.filter { $0.first?["name"] != nil }
    guard let data = JSONValue(parsing: truth.text), data.string == nil else {
      let opensObject = text.first { $0 != "[" } == "{" && text.contains { ":\"".contains($0) }
      let arguments = toolReplies.flatMap { $0[0]["arguments"]?.object ?? [] }
      let isPythonList = text.hasPrefix("['") && arguments.contains { $0.value.array != nil }
      return hasField || opensObject || isPythonList || called.contains(Self.toolName(inCode: text))
    }
    let fitsCall = { matcher.indexOfReply(taking: $0, among: toolReplies) != nil }
    if called.isEmpty || fitsCall(data) { return false }
    // A list of arguments does not say which tools are called.
    if let item = data.array?.first, item.object != nil, fitsCall(item) { return true }
    return hasField
      && called.union(["arguments", "toolCalls"]).contains { text.contains("\"\($0)\"") }
  }

  /// Returns the name in a call like `functions.weather(city="Oslo");`, and other text as it is.
  private static func toolName(inCode text: String) -> String {
    var code = text.hasPrefix("[") && text.hasSuffix("]") ? text.dropFirst().dropLast() : text[...]
    if code.hasSuffix(");") { code.removeLast() }
    guard code.hasSuffix(")") else { return String(code) }
    return String(code.prefix { $0 != "(" }.trimmingPrefix("functions."))
  }

  /// Returns the decision of a draft with one call or object. A signed one may not list its fields.
  private func comparedFields(of draft: JSONValue) -> JSONValue? {
    if let fields = draft["fields"] { return fields }
    if let calls = draft["toolCalls"]?.array {
      return calls.count == 1 ? decision(inCall: calls[0]) : nil
    }
    guard votesOnClosedFields, wantsJSON, draft["value"] == nil,
      let data = draft["content"]?.string.flatMap(data(inText:)), data.object != nil
    else { return nil }
    return decision(in: data, outputSchema)
  }

  /// Reads a truth that names tool calls, in a draft's form or OpenAI's; `nil` if it names none.
  func calls(inTruth truth: JSONValue?) throws(APIProblem) -> [JSONValue]? {
    let items = (truth.map { $0["tool_calls"]?.array ?? $0.array ?? [$0] } ?? []).map {
      $0["function"] ?? $0
    }
    let isCall = { (item: JSONValue) in item["name"] != nil && item["arguments"] != nil }
    guard !callableTools.isEmpty, !items.isEmpty, items.allSatisfy(isCall) else { return nil }
    return try items.map { item throws(APIProblem) in
      guard callableTools.contains(where: { $0["name"] == item["name"] }) else {
        throw APIProblem(field: "value", rule: "choice", "calls a tool that is not offered")
      }
      // Some servers leave the arguments of a tool without parameters empty.
      let isEmpty = item["arguments"] == "" || item["arguments"]?.isNull == true
      let arguments = isEmpty ? [:] : item["arguments"]?.string.flatMap(JSONValue.init(parsing:))
      return item.merging(["arguments": arguments ?? item["arguments"]])
    }
  }

  /// Rejects a call without `arguments`, which would grade every member wrong.
  private func checkHasArguments(_ truth: JSONValue?) throws(APIProblem) {
    let item = (truth?["tool_calls"] ?? truth)?.array?.first ?? truth
    let name = (item?["function"] ?? item)?["name"]
    guard name != nil, callableTools.contains(where: { $0["name"] == name }) else { return }
    throw APIProblem(field: "value", rule: "format", "must have the field arguments in each call")
  }

  /// Rejects a truth whose calls lack a draft's labels, since it would grade every member wrong.
  private func checkIdentifiers(of truth: [JSONValue], beside draft: [JSONValue]) throws(APIProblem)
  {
    for (name, group) in Dictionary(grouping: truth, by: { $0["name"]?.string }) {
      let drafted = draft.filter { $0["name"]?.string == name }
      let decisions = Set(group.map { decision(inCall: $0, of: truth.count).compactText })
      guard decisions.count > 1, omittedLabels(of: drafted, among: draft.count) != nil,
        omittedLabels(of: group, among: truth.count) == nil
      else { continue }
      throw APIProblem(
        field: "value", rule: "format",
        "must have the arguments that tell the calls of a tool apart")
    }
  }
}
