package import JSONText
internal import Primitives

extension ObjectRule {
  /// The maximum number of violations reported; the first few are enough to act on.
  static let errorsMax = 16

  /// Validates an object, reporting violations with field paths below `path`.
  package func read(_ value: JSONValue, at path: String = "") -> Result<FieldValues, APIProblem> {
    guard case .object(let entries) = value else {
      let field = path.isEmpty ? "body" : path
      return .failure(APIProblem(field: field, rule: "type", "must be a JSON object"))
    }
    var values = FieldValues()
    var errors: [FieldError] = []
    let prefix = path.isEmpty ? "" : path + "."
    for entry in entries {
      guard let rule = fields.first(where: { $0.name.utf8.elementsEqual(entry.key.utf8) }) else {
        errors.append(unknownFieldError(prefix + entry.key, "field"))
        continue
      }
      if acceptsNull && rule.isOmitted(by: entry.value) { continue }
      switch rule.read(entry.value) {
      case .success(let value): values.set(rule.name, value)
      case .failure(let violation):
        errors.append(
          FieldError(field: prefix + rule.name, rule: violation.rule, detail: violation.detail))
      }
    }
    for rule in fields where rule.isRequired && !entries.contains(where: { $0.key == rule.name }) {
      errors.append(
        FieldError(field: prefix + rule.name, rule: "required", detail: "is required"))
    }
    guard errors.isEmpty else {
      return .failure(APIProblem(errors: Array(errors.prefix(ObjectRule.errorsMax))))
    }
    return .success(values)
  }

  /// Validates query parameters; only a list may appear twice.
  package func read(
    query: [(name: String, value: String)]
  ) -> Result<FieldValues, APIProblem> {
    var values = FieldValues()
    var errors: [FieldError] = []
    for item in query {
      let field = "query." + item.name
      guard let rule = fields.first(where: { $0.name.utf8.elementsEqual(item.name.utf8) }) else {
        errors.append(unknownFieldError(field, "parameter"))
        continue
      }
      var text = item.value
      if case .choices = rule.kind {
        if values[rule.name] != nil || errors.contains(where: { $0.field == field }) { continue }
        text = query.filter { $0.name == item.name }.map(\.value).joined(separator: ",")
      }
      guard values[rule.name] == nil else {
        errors.append(FieldError(field: field, rule: "repeated", detail: "is specified twice"))
        continue
      }
      switch rule.read(query: text) {
      case .success(let value): values.set(rule.name, value)
      case .failure(let violation):
        errors.append(FieldError(field: field, rule: violation.rule, detail: violation.detail))
      }
    }
    for rule in fields where rule.isRequired && !query.contains(where: { $0.name == rule.name }) {
      errors.append(
        FieldError(field: "query." + rule.name, rule: "required", detail: "is required"))
    }
    guard errors.isEmpty else {
      return .failure(APIProblem(errors: Array(errors.prefix(ObjectRule.errorsMax))))
    }
    return .success(values)
  }

  private func unknownFieldError(_ field: String, _ noun: String) -> FieldError {
    let names = fields.map(\.name).joined(separator: ", ")
    let hint = names.isEmpty ? "none are accepted here" : "expected one of: \(names)"
    return FieldError(
      field: String(field.prefix(100)), rule: "unknown", detail: "is not a known \(noun); \(hint)")
  }
}

/// A validation failure that has no field path yet.
package struct RuleViolation: Error {
  /// The rule's short name.
  package let rule: String
  /// The explanation for the client.
  package let detail: String

  init(_ rule: String, _ detail: String) {
    self.rule = rule
    self.detail = detail
  }
}

extension FieldRule {
  /// Returns whether a value is equivalent to omitting the field.
  func isOmitted(by value: JSONValue) -> Bool {
    if isRequired { return false }
    // Where a list may be empty, that is a value of its own.
    if case .lines(_, let count, _) = kind, value == .array([]) { return !count.contains(0) }
    return value.isNull
  }

  /// Reads a value of a JSON body.
  package func read(_ value: JSONValue) -> Result<FieldValue, RuleViolation> {
    if case .scalar(_, _, let bytesMax?) = kind, let container = container(in: value) {
      return FieldRule.json(container, 0...bytesMax, depthMax: JSONLimits.valueDepth)
    }
    switch kind {
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .choice, .openChoice,
      .scalar,
      .identifier, .timestamp, .date:
      guard let text = value.string ?? coercedString(of: value) else {
        return .failure(RuleViolation("type", "must be a string"))
      }
      return read(text: text)
    case .choices, .lines:
      return readList(value)
    case .integer(let range):
      // 3.0 is an integer too (JSON Schema 2020-12, section 6.1.1).
      guard let number = value.fixedPoint(scale: 0) else {
        return .failure(
          RuleViolation(
            "type", "must be an integer from \(range.lowerBound) to \(range.upperBound)"))
      }
      return FieldRule.check(number, range)
    case .decimal(let range):
      guard let number = DecimalNumber(value) else {
        return .failure(RuleViolation("type", "must be a number"))
      }
      guard number.lies(in: range) else {
        let bounds = (
          FieldRule.decimalString(range.lowerBound), FieldRule.decimalString(range.upperBound)
        )
        return .failure(RuleViolation("range", "must be from \(bounds.0) to \(bounds.1)"))
      }
      return .success(.millionths(number.millionths))
    case .signed(let range): return FieldRule.signed(value, range)
    case .json(let range, let depth): return FieldRule.json(value, range, depthMax: depth)
    case .flag:
      guard case .bool(let flag) = value else {
        return .failure(RuleViolation("type", "must be true or false"))
      }
      return .success(.flag(flag))
    case .objects(_, let count):
      guard case .array(let elements) = value else {
        return .failure(RuleViolation("type", "must be a list of objects"))
      }
      guard count.contains(elements.count) else {
        return .failure(FieldRule.wrongCount(count, elements.count))
      }
      return .success(.objects(elements))
    }
  }

  /// Returns an object or an array, also from a string that is not valid as text. Tools and GraphQL
  /// can send only strings.
  private func container(in value: JSONValue) -> JSONValue? {
    var json = value
    if let text = value.string, case .failure = read(text: text) {
      json = JSONValue(parsing: text) ?? value
    }
    return json.object != nil || json.array != nil ? json : nil
  }

  /// Returns a number or boolean as a string, if this kind accepts one in place of a string.
  private func coercedString(of value: JSONValue) -> String? {
    let isNumber = DecimalNumber(value) != nil
    let isCoercible =
      switch kind {
      case .scalar, .lines(_, _, allowsScalars: true): isNumber || value.bool != nil
      case .date: isNumber
      default: false
      }
    return isCoercible ? String(decoding: value.compact, as: UTF8.self) : nil
  }

  private static func json(
    _ value: JSONValue, _ range: ClosedRange<Int>, depthMax: Int
  ) -> Result<FieldValue, RuleViolation> {
    let depth = value.depth
    guard depth <= depthMax else {
      return .failure(
        RuleViolation("depth", "must be nested at most \(depthMax) levels deep, not \(depth)"))
    }
    let bytes = value.compact
    guard range.contains(bytes.count) else {
      return .failure(
        RuleViolation(
          "length", "must have at most \(range.upperBound) bytes of JSON, not \(bytes.count)"))
    }
    return .success(.json(String(decoding: bytes, as: UTF8.self)))
  }

  private static func signed(
    _ value: JSONValue, _ range: ClosedRange<Int64>
  ) -> Result<FieldValue, RuleViolation> {
    guard let number = DecimalNumber(value) else {
      return .failure(RuleViolation("type", "must be a number"))
    }
    let magnitude = Int64(clamping: number.millionths)
    let millionths = number.isNegative ? -magnitude : magnitude
    guard range.contains(millionths) else {
      let bounds = [range.lowerBound, range.upperBound].map { bound in
        (bound < 0 ? "-" : "") + FieldRule.decimalString(bound.magnitude)
      }
      return .failure(RuleViolation("range", "must be from \(bounds[0]) to \(bounds[1])"))
    }
    return .success(.integer(millionths))
  }

  /// Reads the value of a query parameter.
  package func read(query text: String) -> Result<FieldValue, RuleViolation> {
    switch kind {
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .choice, .openChoice,
      .scalar,
      .identifier, .timestamp, .date:
      return read(text: text)
    case .integer(let range):
      guard text.utf8.count <= 20, let number = Int64(text), !text.hasPrefix("+") else {
        return .failure(
          RuleViolation(
            "type", "must be an integer from \(range.lowerBound) to \(range.upperBound)"))
      }
      return FieldRule.check(number, range)
    case .flag:
      switch text {
      case "1", "true": return .success(.flag(true))
      case "0", "false": return .success(.flag(false))
      default: return .failure(RuleViolation("type", "must be true or false"))
      }
    case .choices:
      return readList(.strings(Set(text.split(separator: ",").map { String($0).trimmed }).sorted()))
    case .lines, .decimal, .signed, .json, .objects:
      preconditionFailure("query parameter \(name) has a kind that only bodies can have")
    }
  }

  private func read(text raw: String) -> Result<FieldValue, RuleViolation> {
    // Even a value that is not prose may come from a file, with a trailing newline.
    let text = raw.trimmed
    switch kind {
    case .line(let range): return TextCheck.checkProse(raw, range, allowsLines: false)
    case .name(let range):
      return TextCheck.check(raw.trimmedKeepingSpaces, range, allowsLines: false)
    case .text(let range): return TextCheck.checkProse(raw, range, allowsLines: true)
    case .scalar(let range, let allowsLines, _):
      return TextCheck.checkProse(raw, range, allowsLines: allowsLines)
    case .openChoice: return TextCheck.checkWord(text)
    case .output(let range):
      return TextCheck.checkProse(raw.withoutControls, range, allowsLines: true)
    case .date(let rounding): return DateText.read(text, rounding).map { .integer($0) }
    case .exact(let range): return TextCheck.check(raw, range, allowsLines: false)
    case .bytes(let range): return FieldRule.check(raw, range)
    case .base64(let range): return FieldRule.base64(text, range)
    case .token(let range):
      guard range.contains(text.utf8.count), text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
      else {
        let length = "\(range.lowerBound) to \(range.upperBound)"
        return .failure(RuleViolation("format", "must be \(length) visible ASCII characters"))
      }
      return .success(.text(text))
    case .choice(let choices):
      guard choices.contains(where: { $0.utf8.elementsEqual(text.utf8) }) else {
        return .failure(
          RuleViolation("choice", "must be one of: \(choices.joined(separator: ", "))"))
      }
      return .success(.text(text))
    case .identifier:
      guard let value = PathValue.identifier(text) else {
        return .failure(
          RuleViolation("format", "must be a UUID such as 123e4567-e89b-12d3-a456-426614174000"))
      }
      return .success(.identifier(value))
    case .timestamp:
      guard let value = CalendarTime.milliseconds(text) else {
        return .failure(
          RuleViolation("format", "must be an RFC 3339 date-time such as 2030-01-31T08:15:00Z"))
      }
      return .success(.milliseconds(value))
    case .choices, .lines, .integer, .decimal, .signed, .json, .flag, .objects:
      preconditionFailure("field \(name) is not a string")
    }
  }

  private static func base64(
    _ text: String, _ range: ClosedRange<Int>
  ) -> Result<FieldValue, RuleViolation> {
    guard let bytes = Base64.bytes(text) else {
      return .failure(RuleViolation("format", "must be padded Base64 (RFC 4648)"))
    }
    guard range.contains(bytes.count) else { return .failure(wrongLength(range, bytes.count)) }
    return .success(.bytes(bytes))
  }

  private func readList(_ value: JSONValue) -> Result<FieldValue, RuleViolation> {
    guard case .array(let elements) = value else {
      return .failure(RuleViolation("type", "must be a list of strings"))
    }
    var texts: [String] = []
    for element in elements {
      guard let text = element.string ?? coercedString(of: element) else {
        return .failure(RuleViolation("type", "must be a list of strings"))
      }
      texts.append(text)
    }
    switch kind {
    case .choices(let choices):
      for (index, text) in texts.enumerated() {
        guard choices.contains(text) else {
          return .failure(
            RuleViolation("choice", "may only contain: \(choices.joined(separator: ", "))"))
        }
        guard !texts[..<index].contains(text) else {
          return .failure(RuleViolation("repeated", "contains \(text) twice"))
        }
      }
    case .lines(let each, let count, _):
      guard count.contains(texts.count) else {
        return .failure(FieldRule.wrongCount(count, texts.count))
      }
      for (index, text) in texts.enumerated() {
        if case .failure(let violation) = TextCheck.checkProse(text, each, allowsLines: false) {
          return .failure(RuleViolation(violation.rule, "every element \(violation.detail)"))
        }
        texts[index] = text.trimmed
      }
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .choice, .integer, .decimal,
      .signed, .json, .flag, .identifier, .timestamp, .date, .objects, .openChoice, .scalar:
      preconditionFailure("field \(name) is not a list of strings")
    }
    return .success(.texts(texts))
  }

  private static func check(
    _ number: Int64, _ range: ClosedRange<Int64>
  ) -> Result<FieldValue, RuleViolation> {
    guard range.contains(number) else {
      return .failure(
        RuleViolation("range", "must be from \(range.lowerBound) to \(range.upperBound)"))
    }
    return .success(.integer(number))
  }

  private static func check(
    _ text: String, _ range: ClosedRange<Int>
  ) -> Result<FieldValue, RuleViolation> {
    let count = text.utf8.count
    return range.contains(count) ? .success(.text(text)) : .failure(wrongLength(range, count))
  }

  private static func wrongLength(_ range: ClosedRange<Int>, _ count: Int) -> RuleViolation {
    RuleViolation(
      "length", "must have \(range.lowerBound) to \(range.upperBound) bytes, not \(count)")
  }

  private static func wrongCount(_ range: ClosedRange<Int>, _ count: Int) -> RuleViolation {
    RuleViolation(
      "count", "must have \(range.lowerBound) to \(range.upperBound) elements, not \(count)")
  }

  /// Formats millionths as a decimal number without trailing zeros.
  package static func decimalString(_ millionths: UInt64) -> String {
    let (whole, fraction) = millionths.quotientAndRemainder(dividingBy: 1_000_000)
    if fraction == 0 { return "\(whole)" }
    var decimals = String(fraction + 1_000_000).dropFirst()
    while decimals.last == "0" { decimals.removeLast() }
    return "\(whole).\(decimals)"
  }
}
