/// Literals and convenience constructors.
extension JSONValue: ExpressibleByDictionaryLiteral, ExpressibleByArrayLiteral,
  ExpressibleByStringLiteral
{
  /// Creates an object that preserves field order.
  package init(dictionaryLiteral members: (String, JSONValue)...) {
    self = .object(members.map { JSONMember(key: $0.0, value: $0.1) })
  }

  package init(arrayLiteral elements: JSONValue...) { self = .array(elements) }

  package init(stringLiteral text: String) { self = .string(text) }

  /// Returns a number, or `null` for `nil`.
  package static func number(_ number: (some BinaryInteger)?) -> JSONValue {
    guard let number else { return .null }
    guard let value = Int64(exactly: number) else {
      return .decimal(JSONDecimal(checked: Array(String(number).utf8)))
    }
    return .integer(value)
  }

  /// Returns a scaled integer as a number with `scale` decimals.
  package static func fixedPoint(_ number: Int64, scale: Int) -> JSONValue {
    var writer = JSONWriter()
    writer.fixedPoint(number, scale: scale)
    // The writer's output is always valid JSON.
    return (try? JSONValue.parse(writer.bytes)) ?? .null
  }

  /// Returns a string, or `null` for `nil`.
  package static func text(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }

  /// Returns an array of strings.
  package static func strings(_ texts: some Sequence<String>) -> JSONValue {
    .array(texts.map { .string($0) })
  }

  /// The serialized value without white space.
  package var compact: [UInt8] {
    var writer = JSONWriter()
    writer.value(self)
    return writer.bytes
  }
}
