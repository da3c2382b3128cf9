internal import AnswerCore
internal import JSONText
internal import Primitives
internal import ServiceKit

/// The keys by which drafts and the ground truth are compared. They never change a reply.
extension PanelPrompt {
  /// Whether it was asked under protocol version 8. Every node must derive the same keys for one
  /// consultation, also after an upgrade.
  var comparesDecisions: Bool { json["swarm"] != nil }

  func lenient(_ kind: AnswerFormat.Kind) -> AnswerFormat {
    AnswerFormat(kind).lenient(
      under: comparesDecisions ? AnswerFormat.wholeAnswerVersion : AnswerFormat.lenientVersion)
  }

  /// Returns the short answer that a sentence gives to the question, if it says nothing else.
  func shortAnswer(inProse text: String) -> String? {
    guard comparesDecisions, !wantsJSON, text.utf8.count <= ShortAnswer.replyBytesMax,
      form == nil || form?.kind == .short, let question, !text.contains("`"),
      !mayBeCode(text, text.filter { !"*\"%$".contains($0) })
    else { return nil }
    return ShortAnswer.stated(by: text, to: String(question.unicodeScalars.suffix(2_000)))
  }

  /// The schema of structured output.
  var outputSchema: SchemaCheck {
    let format = json["response_format"]?["json_schema"]
    return SchemaCheck(format?["schema"], isStrict: format?["strict"]?.bool ?? false)
  }

  /// Returns the part of structured output or tool arguments that is compared.
  func decision(in data: JSONValue, _ schema: SchemaCheck) -> JSONValue {
    guard comparesDecisions else { return data.normalized }
    var first = schema
    var second = schema
    if let pointers = json["swarm"]?["compare"]?.array?.compactMap(\.string) {
      let complete = first.decision(in: data, schema.root, omitsReasons: false)
      let fields = Set(pointers).compactMap { pointer in
        complete[pointer: pointer[...]].map {
          JSONMember(key: String(pointer.dropFirst()), value: $0)
        }
      }
      // Pointers that select nothing would make all drafts agree.
      if !fields.isEmpty { return JSONValue.object(fields).normalized }
    }
    return second.decision(in: data, schema.root, omitsReasons: true).normalized
  }

  /// Returns the decision of a reply that is JSON, which a prompt may ask for in words.
  func decision(inText text: String) -> JSONValue? {
    guard form == nil, wantsJSON || comparesDecisions,
      let data = JSONValue(parsing: Self.withoutFence(text)),
      wantsJSON || data.object != nil || data.array != nil
    else { return nil }
    return decision(in: data, outputSchema)
  }

  /// Returns the display form and the key of a short answer.
  func read(value: String) throws(APIProblem) -> (shown: String, canonical: String) {
    guard let form else {
      return (value, decision(inText: value)?.compactText ?? key(ofShort: value))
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

  /// Returns the key of a ground truth, given the winning draft. A truth may be just the arguments
  /// of its tool call, or the value of its only decision field.
  func key(ofTruth truth: String, beside draft: JSONValue) throws(APIProblem) -> String {
    guard comparesDecisions, form == nil else {
      return try read(value: shortAnswer(inProse: truth.trimmed) ?? truth).canonical
    }
    let call = draft["toolCalls"]?.array?.first
    let parsed = JSONValue(parsing: truth)
    let calls = parsed.map { $0.array ?? [$0] } ?? []
    if !calls.isEmpty,
      calls.allSatisfy({ named in
        named["arguments"] != nil && callableTools.contains { $0["name"] == named["name"] }
      })
    {
      return key(ofCalls: calls)
    }
    if let call, parsed?.object != nil {
      return key(ofCalls: [call.merging(["arguments": parsed])])
    }
    if let key = (draft["comparedAs"] ?? draft["content"])?.string, key == truth { return key }
    guard parsed?.object == nil, call != nil || draft["fields"] != nil else {
      return try read(value: shortAnswer(inProse: truth.trimmed) ?? truth).canonical
    }
    guard let fields = draft["fields"]?.object, fields.count == 1,
      let value = Self.value(truth, like: fields[0].value)
    else {
      throw APIProblem(
        field: "value", rule: "format", "must be a JSON object with the compared fields")
    }
    let decision: JSONValue = [fields[0].key: value]
    return call.map { Self.key(of: $0, decision.normalized) } ?? decision.normalized.compactText
  }

  /// Returns the key of tool calls, in any order.
  func key(ofCalls calls: [JSONValue]) -> String {
    calls.map { Self.key(of: $0, decision(inCall: $0, of: calls.count)) }.sorted().joined(
      separator: " ")
  }

  /// The `count` calls of a draft share one work budget.
  func decision(inCall call: JSONValue, of count: Int = 1) -> JSONValue {
    var schema = SchemaCheck(callableTools.first { $0["name"] == call["name"] }?["parameters"])
    schema.budget /= count
    return decision(in: call["arguments"] ?? [:], schema)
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

  /// Reads a text as a value of the same JSON type as another.
  private static func value(_ text: String, like other: JSONValue) -> JSONValue? {
    let parsed = JSONValue(parsing: other.bool == nil ? text : text.lowercased())
    if other.string != nil { return parsed?.string == nil ? .string(text) : parsed }
    return other.isNull ? parsed ?? .string(text) : parsed
  }

  private static func key(of call: JSONValue, _ decision: JSONValue) -> String {
    "\(call["name"]?.string ?? "")(\(decision.compactText))"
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
    return Self.withoutFence(code)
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
