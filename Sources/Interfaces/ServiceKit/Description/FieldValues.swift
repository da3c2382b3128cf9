package import JSONText
package import Primitives

/// A validated field value.
package enum FieldValue: Sendable {
  /// A string, normalized by its rule.
  case text(String)
  /// Bytes.
  case bytes([UInt8])
  /// A list of strings.
  case texts([String])
  /// Encoded JSON.
  case json(String)
  /// An integer.
  case integer(Int64)
  /// A number in millionths.
  case millionths(UInt64)
  /// `true` or `false`.
  case flag(Bool)
  /// A UUID.
  case identifier(Identifier<AnyKind>)
  /// A time in milliseconds since 1970.
  case milliseconds(UInt64)
  /// Objects that are validated individually later.
  case objects([JSONValue])
}

/// The kind of an identifier whose entity type is not yet known.
package enum AnyKind: Sendable {}

/// The validated values of a request, by field name.
package struct FieldValues {
  private var values: [(name: String, value: FieldValue)] = []

  package init() {}

  mutating func set(_ name: String, _ value: FieldValue) {
    values.append((name, value))
  }

  /// The value of a field; `nil` if it was omitted.
  package subscript(name: String) -> FieldValue? {
    for entry in values where entry.name == name { return entry.value }
    return nil
  }

  /// Returns a text field; `nil` if it was omitted.
  package func text(_ name: String) -> String? {
    if case .text(let text)? = self[name] { text } else { nil }
  }
}
