internal import JSONText
internal import ServiceKit

extension FieldRule {
  /// Converts a tool argument to the declared type where hosts and models are known to send
  /// another: numbers, booleans and lists as strings, numbers for strings, one element for a list,
  /// and `""`, `[]`, `"null"` or `["null"]` for an omitted argument. Anything else is left to
  /// validation.
  func coerce(_ value: JSONValue) -> JSONValue {
    if !isRequired, value == "" || value == .array([]) { return .null }
    // The answer to a question may literally be "null".
    if !isRequired, name != "value", value == "null" || value == ["null"] { return .null }
    switch kind {
    case .integer, .decimal, .signed: return FieldRule.parsed(value) ?? value
    case .flag: return FieldRule.parsed(value.string.map { .string($0.lowercased()) }) ?? value
    case .json, .objects: return FieldRule.container(in: value) ?? value
    case .choices, .lines:
      let list = FieldRule.container(in: value) ?? value
      if list.isNull || list.object != nil { return list }
      return .array((list.array ?? [list]).map(FieldRule.stringified))
    case .choice(let words):
      let match = words.first { $0.lowercased() == value.string?.lowercased() }
      return match.map { .string($0) } ?? value
    case .line, .name, .text, .output, .exact, .bytes: return FieldRule.stringified(value)
    case .base64, .token, .openChoice, .scalar, .identifier, .timestamp, .date: return value
    }
  }

  /// Parses a string value as JSON.
  private static func parsed(_ value: JSONValue?) -> JSONValue? {
    // The field's rule rejects a string that is not JSON.
    value?.string.flatMap { try? JSONValue.parse(Array($0.utf8), limits: .request) }
  }

  private static func container(in value: JSONValue) -> JSONValue? {
    parsed(value).flatMap { $0.array != nil || $0.object != nil ? $0 : nil }
  }

  private static func stringified(_ value: JSONValue) -> JSONValue {
    switch value {
    case .integer, .decimal, .bool: .string(String(decoding: value.compact, as: UTF8.self))
    case .null, .string, .array, .object: value
    }
  }
}
