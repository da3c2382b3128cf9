package import JSONText
package import Primitives

/// A value that has passed its rule.
package enum FieldValue: Sendable {
  /// A text, as its rule leaves it.
  case text(String)
  /// Bytes.
  case bytes([UInt8])
  /// Some texts.
  case texts([String])
  /// A JSON text.
  case json(String)
  /// A whole number.
  case integer(Int64)
  /// A number in millionths.
  case millionths(UInt64)
  /// `true` or `false`.
  case flag(Bool)
  /// A UUID.
  case identifier(Identifier<AnyKind>)
  /// A time in milliseconds since 1970.
  case milliseconds(UInt64)
  /// Objects that are looked at one by one later.
  case objects([JSONValue])
}

/// The kind of an identifier before it is known what it names.
package enum AnyKind: Sendable {}

/// The values of a request that passed their rules, by name.
package struct FieldValues {
  private var values: [(name: String, value: FieldValue)] = []

  package init() {}

  mutating func set(_ name: String, _ value: FieldValue) {
    values.append((name, value))
  }

  /// The value of a field; `nil` when it was left out.
  package subscript(name: String) -> FieldValue? {
    for entry in values where entry.name == name { return entry.value }
    return nil
  }

  /// Returns a text field; `nil` if it was omitted.
  package func text(_ name: String) -> String? {
    if case .text(let text)? = self[name] { text } else { nil }
  }
}
