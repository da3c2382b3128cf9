package import JSONText
internal import Primitives

extension ObjectRule {
  /// At most this many broken rules are reported; the first ones are enough to go on with.
  static let errorsMax = 16

  /// Reads an object by its rules, or reports what is wrong with it under paths below `path`.
  package func read(_ value: JSONValue, at path: String = "") -> Result<FieldValues, APIProblem> {
    guard case .object(let members) = value else {
      let field = path.isEmpty ? "body" : path
      return .failure(APIProblem(field: field, rule: "type", "must be a JSON object"))
    }
    var values = FieldValues()
    var errors: [FieldError] = []
    let prefix = path.isEmpty ? "" : path + "."
    for member in members {
      guard let rule = fields.first(where: { $0.name.utf8.elementsEqual(member.key.utf8) }) else {
        errors.append(unknown(prefix + member.key, "field"))
        continue
      }
      if takesNull && rule.isLeftOut(by: member.value) { continue }
      switch rule.read(member.value) {
      case .success(let value): values.set(rule.name, value)
      case .failure(let broken):
        errors.append(
          FieldError(field: prefix + rule.name, rule: broken.rule, detail: broken.detail))
      }
    }
    for rule in fields where rule.isRequired && !members.contains(where: { $0.key == rule.name }) {
      errors.append(
        FieldError(field: prefix + rule.name, rule: "required", detail: "is required"))
    }
    guard errors.isEmpty else {
      return .failure(APIProblem(errors: Array(errors.prefix(ObjectRule.errorsMax))))
    }
    return .success(values)
  }

  /// Reads query parameters by the rules; a parameter may be given once.
  package func read(
    query: [(name: String, value: String)]
  ) -> Result<FieldValues, APIProblem> {
    var values = FieldValues()
    var errors: [FieldError] = []
    for item in query {
      let field = "query." + item.name
      guard let rule = fields.first(where: { $0.name.utf8.elementsEqual(item.name.utf8) }) else {
        errors.append(unknown(field, "parameter"))
        continue
      }
      guard values[rule.name] == nil else {
        errors.append(FieldError(field: field, rule: "repeated", detail: "is specified twice"))
        continue
      }
      switch rule.read(query: item.value) {
      case .success(let value): values.set(rule.name, value)
      case .failure(let broken):
        errors.append(FieldError(field: field, rule: broken.rule, detail: broken.detail))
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

  private func unknown(_ field: String, _ word: String) -> FieldError {
    let known = fields.map(\.name).joined(separator: ", ")
    let hint = known.isEmpty ? "none are accepted here" : "expected one of: \(known)"
    return FieldError(
      field: String(field.prefix(100)), rule: "unknown", detail: "is not a known \(word); \(hint)")
  }
}

extension JSONValue {
  /// How many containers are open at its deepest point.
  package var depth: Int {
    switch self {
    case .array(let elements): 1 + elements.reduce(0) { max($0, $1.depth) }
    case .object(let members): 1 + members.reduce(0) { max($0, $1.value.depth) }
    case .null, .bool, .integer, .decimal, .string: 0
    }
  }
}

/// The rule that a value breaks, before it is known where the value stands.
package struct BrokenRule: Error {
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
  /// Whether a value says no more than its absence.
  fileprivate func isLeftOut(by value: JSONValue) -> Bool {
    if isRequired { return false }
    if case .lines = kind, value == .array([]) { return true }
    return value.isNull
  }

  /// Reads a value of a JSON body.
  package func read(_ value: JSONValue) -> Result<FieldValue, BrokenRule> {
    switch kind {
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .word, .openWord, .scalar,
      .identifier, .timestamp, .date:
      guard let text = value.string ?? spelling(of: value) else {
        return .failure(BrokenRule("type", "must be a string"))
      }
      return read(text: text)
    case .words, .lines:
      return readList(value)
    case .integer(let range):
      // 3.0 is a whole number too (JSON Schema 2020-12, section 6.1.1).
      guard let number = value.fixedPoint(scale: 0) else {
        return .failure(
          BrokenRule(
            "type", "must be an integer from \(range.lowerBound) to \(range.upperBound)"))
      }
      return FieldRule.check(number, range)
    case .decimal(let range):
      guard let number = DecimalNumber(value) else {
        return .failure(BrokenRule("type", "must be a number"))
      }
      guard number.lies(in: range) else {
        let bounds = (FieldRule.units(range.lowerBound), FieldRule.units(range.upperBound))
        return .failure(BrokenRule("range", "must be from \(bounds.0) to \(bounds.1)"))
      }
      return .success(.millionths(number.millionths))
    case .signed(let range): return FieldRule.signed(value, range)
    case .json(let range, let depth): return FieldRule.json(value, range, depthMax: depth)
    case .flag:
      guard case .bool(let truth) = value else {
        return .failure(BrokenRule("type", "must be true or false"))
      }
      return .success(.flag(truth))
    case .objects(_, let count):
      guard case .array(let elements) = value else {
        return .failure(BrokenRule("type", "must be a list of objects"))
      }
      guard count.contains(elements.count) else {
        return .failure(FieldRule.wrongCount(count, elements.count))
      }
      return .success(.objects(elements))
    }
  }

  /// The text of a number or boolean where one is taken for text.
  private func spelling(of value: JSONValue) -> String? {
    let isNumber = DecimalNumber(value) != nil
    let isTaken =
      if case .scalar = kind { isNumber || value.bool != nil } else if case .date = kind {
        isNumber
      } else { false }
    return isTaken ? String(decoding: value.compact, as: UTF8.self) : nil
  }

  private static func json(
    _ value: JSONValue, _ range: ClosedRange<Int>, depthMax: Int
  ) -> Result<FieldValue, BrokenRule> {
    let depth = value.depth
    guard depth <= depthMax else {
      return .failure(
        BrokenRule("depth", "must be nested at most \(depthMax) levels deep, not \(depth)"))
    }
    let bytes = value.compact
    guard range.contains(bytes.count) else {
      return .failure(
        BrokenRule(
          "length", "must have at most \(range.upperBound) bytes of JSON, not \(bytes.count)"))
    }
    return .success(.json(String(decoding: bytes, as: UTF8.self)))
  }

  private static func signed(
    _ value: JSONValue, _ range: ClosedRange<Int64>
  ) -> Result<FieldValue, BrokenRule> {
    guard let number = DecimalNumber(value) else {
      return .failure(BrokenRule("type", "must be a number"))
    }
    let magnitude = Int64(clamping: number.millionths)
    let found = number.isNegative ? -magnitude : magnitude
    guard range.contains(found) else {
      let bounds = [range.lowerBound, range.upperBound].map { bound in
        (bound < 0 ? "-" : "") + FieldRule.units(bound.magnitude)
      }
      return .failure(BrokenRule("range", "must be from \(bounds[0]) to \(bounds[1])"))
    }
    return .success(.integer(found))
  }

  /// Reads the value of a query parameter.
  package func read(query text: String) -> Result<FieldValue, BrokenRule> {
    switch kind {
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .word, .openWord, .scalar,
      .identifier, .timestamp, .date:
      return read(text: text)
    case .integer(let range):
      guard text.utf8.count <= 20, let number = Int64(text), !text.hasPrefix("+") else {
        return .failure(
          BrokenRule(
            "type", "must be an integer from \(range.lowerBound) to \(range.upperBound)"))
      }
      return FieldRule.check(number, range)
    case .flag:
      switch text {
      case "1", "true": return .success(.flag(true))
      case "0", "false": return .success(.flag(false))
      default: return .failure(BrokenRule("type", "must be true or false"))
      }
    case .words, .lines, .decimal, .signed, .json, .objects:
      preconditionFailure("query parameter \(name) has a kind that only bodies can have")
    }
  }

  private func read(text given: String) -> Result<FieldValue, BrokenRule> {
    // What is no word of a person's may still have come from a file, with the end of its line.
    let text = given.trimmed
    switch kind {
    case .line(let range): return TextCheck.checkProse(given, range, allowsLines: false)
    case .name(let range):
      return TextCheck.check(given.withoutLineEnds, range, allowsLines: false)
    case .text(let range): return TextCheck.checkProse(given, range, allowsLines: true)
    case .scalar(let range, let allowsLines):
      return TextCheck.checkProse(given, range, allowsLines: allowsLines)
    case .openWord: return TextCheck.checkWord(text)
    case .output(let range):
      return TextCheck.checkProse(given.withoutControls, range, allowsLines: true)
    case .date(let rounding): return DateText.read(text, rounding).map { .integer($0) }
    case .exact(let range): return TextCheck.check(given, range, allowsLines: false)
    case .bytes(let range): return FieldRule.check(given, range)
    case .base64(let range): return FieldRule.base64(text, range)
    case .token(let range):
      guard range.contains(text.utf8.count), text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
      else {
        let length = "\(range.lowerBound) to \(range.upperBound)"
        return .failure(BrokenRule("format", "must be \(length) visible ASCII characters"))
      }
      return .success(.text(text))
    case .word(let words):
      guard words.contains(where: { $0.utf8.elementsEqual(text.utf8) }) else {
        return .failure(BrokenRule("choice", "must be one of: \(words.joined(separator: ", "))"))
      }
      return .success(.text(text))
    case .identifier:
      guard let value = PathValue.identifier(text) else {
        return .failure(
          BrokenRule("format", "must be a UUID such as 123e4567-e89b-12d3-a456-426614174000"))
      }
      return .success(.identifier(value))
    case .timestamp:
      guard let value = CalendarTime.milliseconds(text) else {
        return .failure(
          BrokenRule("format", "must be an RFC 3339 date-time such as 2030-01-31T08:15:00Z"))
      }
      return .success(.milliseconds(value))
    case .words, .lines, .integer, .decimal, .signed, .json, .flag, .objects:
      preconditionFailure("field \(name) is no text")
    }
  }

  private static func base64(
    _ text: String, _ range: ClosedRange<Int>
  ) -> Result<FieldValue, BrokenRule> {
    guard let bytes = Base64.bytes(text) else {
      return .failure(BrokenRule("format", "must be padded Base64 (RFC 4648)"))
    }
    guard range.contains(bytes.count) else { return .failure(wrongLength(range, bytes.count)) }
    return .success(.bytes(bytes))
  }

  private func readList(_ value: JSONValue) -> Result<FieldValue, BrokenRule> {
    guard case .array(let elements) = value else {
      return .failure(BrokenRule("type", "must be a list of strings"))
    }
    var texts: [String] = []
    for element in elements {
      guard case .string(let text) = element else {
        return .failure(BrokenRule("type", "must be a list of strings"))
      }
      texts.append(text)
    }
    switch kind {
    case .words(let words):
      for (index, text) in texts.enumerated() {
        guard words.contains(text) else {
          return .failure(
            BrokenRule("choice", "may only contain: \(words.joined(separator: ", "))"))
        }
        guard !texts[..<index].contains(text) else {
          return .failure(BrokenRule("repeated", "contains \(text) twice"))
        }
      }
    case .lines(let each, let count):
      guard count.contains(texts.count) else {
        return .failure(FieldRule.wrongCount(count, texts.count))
      }
      for (index, text) in texts.enumerated() {
        if case .failure(let broken) = TextCheck.checkProse(text, each, allowsLines: false) {
          return .failure(BrokenRule(broken.rule, "every element \(broken.detail)"))
        }
        texts[index] = text.trimmed
      }
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .word, .integer, .decimal,
      .signed, .json, .flag, .identifier, .timestamp, .date, .objects, .openWord, .scalar:
      preconditionFailure("field \(name) is no list of texts")
    }
    return .success(.texts(texts))
  }

  private static func check(
    _ number: Int64, _ range: ClosedRange<Int64>
  ) -> Result<FieldValue, BrokenRule> {
    guard range.contains(number) else {
      return .failure(
        BrokenRule("range", "must be from \(range.lowerBound) to \(range.upperBound)"))
    }
    return .success(.integer(number))
  }

  private static func check(
    _ text: String, _ range: ClosedRange<Int>
  ) -> Result<FieldValue, BrokenRule> {
    let count = text.utf8.count
    return range.contains(count) ? .success(.text(text)) : .failure(wrongLength(range, count))
  }

  private static func wrongLength(_ range: ClosedRange<Int>, _ count: Int) -> BrokenRule {
    BrokenRule(
      "length", "must have \(range.lowerBound) to \(range.upperBound) bytes, not \(count)")
  }

  private static func wrongCount(_ range: ClosedRange<Int>, _ count: Int) -> BrokenRule {
    BrokenRule(
      "count", "must have \(range.lowerBound) to \(range.upperBound) elements, not \(count)")
  }

  /// Writes millionths as a decimal number without superfluous zeros.
  package static func units(_ millionths: UInt64) -> String {
    let (whole, rest) = millionths.quotientAndRemainder(dividingBy: 1_000_000)
    if rest == 0 { return "\(whole)" }
    var decimals = String(rest + 1_000_000).dropFirst()
    while decimals.last == "0" { decimals.removeLast() }
    return "\(whole).\(decimals)"
  }
}
