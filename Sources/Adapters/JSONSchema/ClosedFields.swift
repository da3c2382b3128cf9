internal import JSONText

/// The enums and booleans of a draft, in the order in which a panel votes on them.
///
/// A list is one field. Before it, each of its objects is a field too, named by the values that
/// tell it from the others, since approving A and rejecting B does not agree with the reverse. The
/// same holds for several calls of a tool.
struct ClosedFields {
  /// A value, and its enums and booleans in their places; `.null` if it has none.
  struct Part {
    let data: JSONValue
    let closed: JSONValue
  }

  private enum Kind {
    case value
    /// A field that is omitted, `null` or an empty list.
    case empty
    /// An object in a list, or one of several calls.
    case item
  }

  /// The number of fields that a draft's record has room for, beside its set of tools.
  private static let votedMax = 8
  private static let nameLengthMax = 64
  private static let labelLengthMax = 200
  private static let labelValuesMax = 4

  private var entries: [(kind: Kind, text: String)] = []

  /// Empty fields and items take only the room that values leave. Empty fields are kept all or not
  /// at all, since a draft that lacked one would seem to disagree with it.
  var all: [String] {
    var seen: Set<[UInt8]> = []
    var kept = entries.filter { seen.insert(Array($0.text.utf8)).inserted }
    if kept.count(where: { $0.kind != .item }) > Self.votedMax {
      kept.removeAll { $0.kind == .empty }
    }
    let room = Self.votedMax - kept.count { $0.kind != .item }
    let excess = Set(kept.indices.filter { kept[$0].kind == .item }.dropFirst(max(room, 0)))
    return kept.indices.filter { !excess.contains($0) }.map { kept[$0].text }
  }

  mutating func add(_ part: Part, at path: String) {
    if let members = part.closed.object {
      let pairs = (part.data.object ?? []).map { ($0.key, $0.value) }
      let data = Dictionary(pairs) { first, _ in first }
      for member in members {
        let name = String(member.key.unicodeScalars.prefix(Self.nameLengthMax))
        add(Part(data: data[member.key] ?? .null, closed: member.value), at: "\(path)/\(name)")
      }
    } else if !part.closed.isNull {
      add(items: zip(part.data.array ?? [], part.closed.array ?? []).map(Part.init), at: path)
      let text = "\(path)=\(part.closed.normalized.compactText)"
      entries.append((part.closed == [] ? .empty : .value, text))
    }
  }

  /// Adds the calls of one tool, whatever their order.
  mutating func add(calls: [Part], to tool: String) {
    add(items: calls, at: tool, unnamed: "")
    let lists = calls.map { call in
      var fields = ClosedFields()
      fields.add(call, at: tool)
      return (key: fields.entries.map(\.text).joined(separator: "\0"), entries: fields.entries)
    }
    entries += lists.sorted { $0.key.precedesInBytes($1.key) }.flatMap(\.entries)
  }

  /// Adds two or more items. If nothing tells them apart, they need the label `unnamed`.
  private mutating func add(items: [Part], at path: String, unnamed: String? = nil) {
    guard items.count > 1,
      let labels = Self.labels(of: items) ?? unnamed.map({ label in items.map { _ in label } })
    else { return }
    var texts: [String] = []
    for (item, label) in zip(items, labels) {
      guard let members = item.closed.object, !members.isEmpty else { continue }
      texts.append("\(path)\(label)=\(item.closed.normalized.compactText)")
    }
    entries += texts.sorted { $0.precedesInBytes($1) }.map { (.item, $0) }
  }

  /// Returns the fewest leading values that tell objects apart; `nil` if there are none.
  private static func labels(of parts: [Part]) -> [String]? {
    let values = parts.map(identifyingValues)
    guard !values.contains(where: \.isEmpty) else { return nil }
    for count in 1...labelValuesMax {
      let labels = values.map {
        let text = JSONValue.array(Array($0.prefix(count))).compactText
        return String(text.unicodeScalars.prefix(labelLengthMax))
      }
      if Set(labels.map { Array($0.utf8) }).count == labels.count { return labels }
    }
    return nil
  }

  /// Returns an object's strings and integers, without its enums and explanations.
  private static func identifyingValues(of part: Part) -> [JSONValue] {
    let closedNames = Set((part.closed.object ?? []).map(\.key))
    let open = (part.data.object ?? []).filter {
      !closedNames.contains($0.key) && !SchemaCheck.isExplanatory($0.key)
    }
    return open.map(\.value.normalized).filter { $0.string != nil || $0.integer != nil }
  }
}

extension String {
  /// The order in which every SDK sorts.
  func precedesInBytes(_ other: String) -> Bool { utf8.lexicographicallyPrecedes(other.utf8) }
}
