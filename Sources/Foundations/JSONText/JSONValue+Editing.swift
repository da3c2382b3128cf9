/// Derived values.
extension JSONValue {
  /// The compact form as a string.
  package var compactText: String { String(decoding: compact, as: UTF8.self) }

  /// Creates an object, omitting fields that are `nil` or `null`.
  package static func present(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
    JSONValue.object([]).merging(members)
  }

  /// Returns a field's value, unless it is missing or `null`.
  package func nonNull(_ key: String) -> JSONValue? { self[key].flatMap { $0.isNull ? nil : $0 } }

  /// Returns the object with fields replaced or appended; `nil` and `null` remove a field.
  package func merging(_ changes: KeyValuePairs<String, JSONValue?>) -> JSONValue {
    var members = object ?? []
    for (key, value) in changes {
      members.removeAll { $0.key == key }
      if let value, !value.isNull { members.append(JSONMember(key: key, value: value)) }
    }
    return .object(members)
  }

  /// The maximum nesting depth.
  package var depth: Int {
    switch self {
    case .array(let elements): 1 + elements.reduce(0) { max($0, $1.depth) }
    case .object(let entries): 1 + entries.reduce(0) { max($0, $1.value.depth) }
    case .null, .bool, .integer, .decimal, .string: 0
    }
  }

  /// The value with sorted keys and with `2.0` as `2`, so that equal data has equal text.
  package var normalized: JSONValue {
    switch self {
    case .object(let members):
      .object(
        members.map { JSONMember(key: $0.key, value: $0.value.normalized) }
          .sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) })
    case .array(let elements): .array(elements.map(\.normalized))
    case .decimal:
      fixedPoint(scale: 0).map { .integer($0) }
        ?? (1...18).lazy.compactMap { scale in
          fixedPoint(scale: scale).map { JSONValue.fixedPoint($0, scale: scale) }
        }.first ?? self
    case .null, .bool, .integer, .string: self
    }
  }

  /// Parses a string; `nil` if it is not JSON.
  package init?(parsing text: some StringProtocol) {
    // Callers only need to know that parsing failed.
    guard let value = try? JSONValue.parse(Array(text.utf8), limits: .document) else { return nil }
    self = value
  }
}
