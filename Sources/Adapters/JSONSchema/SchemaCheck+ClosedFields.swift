package import JSONText

/// The parts of a draft that a panel compares. The Python and JavaScript SDKs spell them alike;
/// `Tests/Vectors/closed-fields.json` checks that.
extension SchemaCheck {
  /// Returns the fields that JSON pointers select, by pointer; `nil` if they select nothing.
  package func fields(of data: JSONValue, at pointers: [String]) -> JSONValue? {
    guard !pointers.isEmpty else { return nil }
    var check = self
    return Self.selected(from: check.decision(in: data, root, omitsReasons: false), by: pointers)
  }

  /// Returns the enums and booleans as `path=value`: those under `pointers`, if these select any
  /// field.
  package func closedFields(in data: JSONValue, at pointers: [String]) -> [String] {
    var first = self
    var second = self
    let isSelected = fields(of: data, at: pointers) != nil
    let decision = first.decision(in: data, root, omitsReasons: !isSelected)
    guard let closed = second.closedPart(of: decision, root),
      let compared = isSelected ? Self.selected(from: closed, by: pointers) : closed.normalized
    else { return [] }
    let order = (root["properties"]?.object ?? []).map(\.key)
    // If the majorities of the fields exclude each other, the schema's earlier field prevails.
    let rank = { (member: JSONMember) in order.firstIndex(of: member.key) ?? order.count }
    let members = compared.object?.sorted { (rank($0), $0.key) < (rank($1), $1.key) }
    return Self.leaves(of: members.map { .object($0) } ?? compared, at: "")
  }

  /// Returns the closed fields of tool calls, each after its tool's name, whatever the order of the
  /// calls. `schema` returns the check of a call's arguments.
  package static func closedFields(
    ofCalls calls: [JSONValue], at pointers: [String], schema: (JSONValue) -> SchemaCheck
  ) -> [String] {
    let lists = calls.map { call in
      let text = call["arguments"]?.string
      let arguments = text.map(JSONValue.init(parsing:)) ?? call.nonNull("arguments")
      return schema(call).closedFields(in: arguments ?? [:], at: pointers).map {
        (call["name"]?.string ?? "") + $0
      }
    }
    return lists.sorted { $0.lexicographicallyPrecedes($1) }.flatMap(\.self)
  }

  /// A list is one leaf.
  private static func leaves(of value: JSONValue, at path: String) -> [String] {
    guard let members = value.object else { return ["\(path)=\(value.compactText)"] }
    return members.flatMap {
      leaves(of: $0.value, at: "\(path)/\(String($0.key.unicodeScalars.prefix(64)))")
    }
  }

  private static func selected(from data: JSONValue, by pointers: [String]) -> JSONValue? {
    let fields = Set(pointers).compactMap { pointer in
      data[pointer: pointer[...]].map { JSONMember(key: String(pointer.dropFirst()), value: $0) }
    }
    return fields.isEmpty ? nil : JSONValue.object(fields).normalized
  }
}
