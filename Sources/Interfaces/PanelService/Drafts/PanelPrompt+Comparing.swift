internal import AnswerCore
internal import JSONSchema
internal import JSONText
internal import Operations
internal import PanelCore
internal import Primitives
internal import Replies
internal import ServiceKit

/// The keys by which drafts are compared. They never change a reply.
extension PanelPrompt {
  /// Whether members derive a value from a chat reply that has none. The prompt decides, and not
  /// the panel's current settings, so that all drafts of a consultation are made alike.
  var derivesValues: Bool { json["swarm"]?["derive"]?.bool ?? false }

  /// The JSON pointers to the compared fields; empty to compare all.
  var pointers: [String] { json["swarm"]?["compare"]?.array?.compactMap(\.string) ?? [] }

  /// Returns the short answer that a sentence gives to the question, if it says nothing else.
  func shortAnswer(inProse text: String) -> String? {
    guard comparesDecisions, !wantsJSON, text.utf8.count <= ShortAnswer.replyBytesMax,
      form == nil || form?.kind == .short, let question, !text.contains("`"),
      !mayBeCode(text, text.filter { !"*\"%$".contains($0) })
    else { return nil }
    return ShortAnswer.stated(
      by: text, to: String(question.unicodeScalars.suffix(2_000)), allowsGuess: !isStrict)
  }

  /// The schema of structured output.
  var outputSchema: SchemaCheck {
    let format = json["response_format"]?["json_schema"]
    return SchemaCheck(format?["schema"], isStrict: format?["strict"]?.bool ?? false)
  }

  /// Returns the part of structured output or tool arguments that is compared.
  func decision(in data: JSONValue, _ schema: SchemaCheck) -> JSONValue {
    guard comparesDecisions else { return data.normalized }
    var schema = schema
    schema.omitsAnySteps = !votesOnClosedFields
    return schema.decision(in: data, at: pointers)
  }

  /// Returns the enums and booleans of the decision, which are voted on first, each with its path.
  func closedFields(in data: JSONValue, _ schema: SchemaCheck) -> [String] {
    votesOnClosedFields ? schema.closedFields(in: data, at: pointers) : []
  }

  /// Returns the same for tool calls.
  func closedFields(ofCalls calls: [JSONValue]) -> [String] {
    guard votesOnClosedFields else { return [] }
    return SchemaCheck.closedFields(ofCalls: calls, at: pointers) {
      schema(ofCall: $0, of: calls.count)
    }
  }

  /// Returns the value of a reply that is JSON, which a prompt may ask for in words.
  func data(inText text: String) -> JSONValue? {
    guard form == nil, wantsJSON || comparesDecisions else { return nil }
    if let data = JSONValue(parsing: Self.withoutFence(text)) {
      return wantsJSON || data.object != nil || data.array != nil ? data : nil
    }
    guard votesOnClosedFields, let object = ReplyText.embeddedObject(in: text), mentionsJSON else {
      return nil
    }
    return JSONValue(parsing: object)
  }

  private var mentionsJSON: Bool {
    let messages = json["messages"]?.array ?? []
    let instructions = messages.filter { $0["role"] == "system" }.map { $0["content"]?.string }
    return (instructions + [question]).contains { $0?.lowercased().contains("json") ?? false }
  }

  /// Returns the display form and the key of a short answer.
  func read(value: String) throws(APIProblem) -> (shown: String, canonical: String) {
    guard let form else {
      let decision = data(inText: value).map { self.decision(in: $0, outputSchema) }
      return (value, decision?.compactText ?? key(ofShort: value))
    }
    guard choices.isEmpty else {
      guard let index = form.choice(inDraft: value, among: choices) else {
        throw APIProblem(field: "value", rule: "choice", "must be one of the choices")
      }
      return (choices[index], choices[index])
    }
    guard form.fault(in: value) == nil else {
      throw APIProblem(field: "value", rule: "format", "must be of type \(form.kind.name)")
    }
    if form.kind == .short { return (value, key(ofShort: value)) }
    // The canonical text of a number lacks its unit, which only its key has.
    let text = form.text(of: value)
    let key = form.key(of: value)
    return (
      value,
      (form.kind.isNumber || form.readsWholeAnswer) && key != form.key(of: text)
        ? "\(text) \(key)" : text
    )
  }

  static func storedKey(of draft: JSONValue) -> String? {
    (draft["comparedAs"] ?? draft["content"])?.string
  }

  /// Returns another key for a text whose own could be that of a tool call.
  func key(ofImitation key: String) -> String? {
    votesOnClosedFields && kind == .tools ? SchemaCheck.key(ofImitation: key) : nil
  }

  /// Returns the key of tool calls, in any order.
  func key(ofCalls calls: [JSONValue]) -> String {
    SchemaCheck.key(
      ofCalls: calls, decision: { decision(inCall: $0, of: calls.count) },
      labels: { omittedLabels(of: $0, among: calls.count) })
  }

  /// Returns the labels that the calls of one tool need in their keys. Approving A and rejecting B
  /// differs from the reverse, even if only the verdicts are compared.
  func omittedLabels(of group: [JSONValue], among count: Int) -> [String]? {
    guard votesOnClosedFields else { return nil }
    return SchemaCheck.omittedLabels(ofCalls: group, at: pointers) { schema(ofCall: $0, of: count) }
  }

  func decision(inCall call: JSONValue, of count: Int = 1) -> JSONValue {
    decision(in: call["arguments"] ?? [:], schema(ofCall: call, of: count))
  }

  /// The `count` calls of a draft share one work budget.
  func schema(ofCall call: JSONValue, of count: Int) -> SchemaCheck {
    var schema = SchemaCheck(callableTools.first { $0["name"] == call["name"] }?["parameters"])
    schema.budget /= count
    return schema
  }

  /// Strips surrounding white space, and the Markdown of a text that is one code block or span.
  static func withoutFence(_ text: String) -> String {
    let text = text.trimmed
    guard text.first == "`", text.last == "`" else { return text }
    let count = text.prefix { $0 == "`" }.count
    let code = text.dropFirst(count).dropLast(count)
    guard !code.isEmpty, !code.contains(text.prefix(count)) else { return text }
    let language = code.prefix { !$0.isWhitespace }
    let rest = code[language.endIndex...]
    if count >= 3, let next = rest.first, next.isNewline { return String(rest).trimmed }
    return String(code).trimmed
  }

  private func key(ofShort text: String) -> String {
    let normalized = lenient(.short).text(of: text)
    guard comparesDecisions, mayBeCode(text.trimmed, normalized) else { return normalized }
    // A sentence's period and bold markup are not part of code.
    var code = text.trimmed
    if code.last == ".", let last = code.dropLast().last,
      last.isLetter || last.isNumber || "`*)".contains(last)
    {
      code.removeLast()
    }
    if code.count > 4, code.hasPrefix("**"), code.hasSuffix("**") {
      code = String(code.dropFirst(2).dropLast(2))
    }
    let bare = Self.withoutFence(code)
    return votesOnClosedFields ? Self.withoutOperatorSpaces(bare) : bare
  }

  /// Closes up a formula of one-letter variables, such as `x + 1`. Other code keeps its spaces.
  private static func withoutOperatorSpaces(_ text: String) -> String {
    let operators = "+-*/^=<>(){},"
    let isFormula =
      text.allSatisfy { $0.isLetter || $0.isNumber || operators.contains($0) || " .".contains($0) }
      && !zip(text, text.dropFirst()).contains { $0.isLetter && $1.isLetter }
    guard isFormula else { return text }
    return text.split(separator: " ").reduce("") { formula, part in
      let touchesOperator = [formula.last, part.first].contains {
        $0.map(operators.contains) ?? true
      }
      return formula + (touchesOperator ? "" : " ") + part
    }
  }

  /// Whether case or punctuation may carry meaning. A false match is worse than a missed one.
  private func mayBeCode(_ text: String, _ normalized: String) -> Bool {
    guard normalized.contains(where: { $0.isASCII && $0.isLetter }) else { return false }
    let words = text.split(whereSeparator: \.isWhitespace)
    let pairs = zip(text, text.dropFirst())
    let hasSymbol =
      normalized.contains(where: "_=(){}[];\\/<>|$@~#^*+%:\"".contains) || text.last == ";"
      || text.contains("`")
    let startsWithOption = text.first == "-" && words[0].count > 1
    let hasArgument =
      words.dropFirst().contains { "-.'&".contains($0.first ?? " ") && $0 != "&" }
      || text.first == "." || startsWithOption
    // The type `short` is for names, whose case varies.
    guard form == nil else { return hasArgument }
    func isCamelCase(_ word: some StringProtocol) -> Bool {
      guard let initial = word.first else { return false }
      return initial.isLowercase && word.contains(where: \.isUppercase)
    }
    let hasIdentifier =
      pairs.contains { $0 == "." && $1.isLowercase }
      || words.contains(where: isCamelCase)
    // A command starts in lower case, and a unit such as MB follows a number.
    let first = text.first ?? " "
    let mayBeCommand =
      first.isLowercase && !["the", "a", "an", "van", "von", "de", "da"].contains(words[0])
    let mayBeQuantity = first.isNumber && text.count(where: \.isLetter) <= 4
    let hasLaterCapital =
      text.dropFirst().contains(where: \.isUppercase) && (mayBeCommand || mayBeQuantity)
    return hasSymbol || hasArgument || hasIdentifier || hasLaterCapital
  }
}
