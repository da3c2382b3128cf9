internal import JSONText

/// The enums and booleans of a draft, in the order in which a panel votes on them.
///
/// An object in a list, or one of several calls of a tool, is one field. It is named by the values
/// that tell it from the others, since approving A and rejecting B does not agree with the reverse.
struct ClosedFields {
  /// A value, and its enums and booleans in their places; `.null` if it has none.
  struct Part {
    let data: JSONValue
    let closed: JSONValue
  }

  private static let nameLengthMax = 64
  private static let labelLengthMax = 200
  private static let labelValuesMax = 4

  private var leaves: [String] = []
  private var items: [String] = []

  /// Items come last, so that a long list leaves room for the other fields.
  var all: [String] { leaves + items.sorted { $0.precedesInBytes($1) } }

  mutating func add(_ part: Part, at path: String) {
    if let members = part.closed.object {
      let pairs = (part.data.object ?? []).map { ($0.key, $0.value) }
      let data = Dictionary(pairs) { first, _ in first }
      for member in members {
        let name = String(member.key.unicodeScalars.prefix(Self.nameLengthMax))
        add(Part(data: data[member.key] ?? .null, closed: member.value), at: "\(path)/\(name)")
      }
      return
    }
    let parts = zip(part.data.array ?? [], part.closed.array ?? []).map(Part.init)
    if let labels = Self.labels(of: parts) {
      add(items: parts, labels, at: path)
    } else if !part.closed.isNull {
      leaves.append("\(path)=\(part.closed.normalized.compactText)")
    }
  }

  mutating func add(calls: [Part], to tool: String) {
    guard calls.count > 1 else { return add(calls[0], at: tool) }
    add(items: calls, Self.labels(of: calls) ?? calls.map { _ in "" }, at: tool)
  }

  private mutating func add(items parts: [Part], _ labels: [String], at path: String) {
    for (part, label) in zip(parts, labels) where !part.closed.isNull && part.closed != [:] {
      items.append("\(path)\(label)=\(part.closed.normalized.compactText)")
    }
  }

  /// Returns the fewest leading values that tell objects apart; `nil` if there are none.
  private static func labels(of parts: [Part]) -> [String]? {
    let values = parts.map(identifyingValues)
    guard !values.isEmpty, !values.contains(where: \.isEmpty) else { return nil }
    for count in 1...labelValuesMax {
      let labels = values.map {
        let text = JSONValue.array(Array($0.prefix(count))).normalized.compactText
        return String(text.unicodeScalars.prefix(labelLengthMax))
      }
      if Set(labels).count == labels.count { return labels }
    }
    return nil
  }

  /// Returns an object's values, without its enums, booleans and explanations.
  private static func identifyingValues(of part: Part) -> [JSONValue] {
    let scalars = (part.closed.object ?? []).filter {
      $0.value.object == nil && $0.value.array == nil
    }
    let closedNames = Set(scalars.map(\.key))
    return (part.data.object ?? []).filter {
      !$0.value.isNull && !closedNames.contains($0.key) && !SchemaCheck.isExplanatory($0.key)
    }.map(\.value)
  }
}

extension String {
  /// The order in which every SDK sorts.
  func precedesInBytes(_ other: String) -> Bool { utf8.lexicographicallyPrecedes(other.utf8) }
}
