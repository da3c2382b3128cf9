internal import JSONText

/// Conditions on the metadata of memories, all of which must hold.
///
/// ```json
/// {"user": "ann", "year": {"$gte": 2024}, "topic": {"$in": ["tea", "coffee"]}, "a.b": true}
/// ```
///
/// As in MongoDB, a stored list matches if one of its elements does. Operators may also be written
/// without `$`, as mem0 has them.
package struct MetadataFilter: Hashable, Sendable {
  /// The error for an invalid filter.
  package struct Fault: Error {
    package let detail: String
  }

  private enum Comparison: String, CaseIterable {
    case eq, ne, gt, gte, lt, lte, `in`, nin, contains, icontains

    init?(key: String) { self.init(rawValue: key.hasPrefix("$") ? String(key.dropFirst()) : key) }
  }

  private enum Connective: String {
    case and, or, not

    /// Without `$` it must be in capitals, which field names rarely are.
    init?(key: String) {
      guard key.hasPrefix("$") || key == key.uppercased() else { return nil }
      self.init(rawValue: key.trimmingPrefix("$").lowercased())
    }
  }

  /// Filters of which at least one must match, or none if it is negated.
  private struct Alternatives: Hashable {
    let filters: [MetadataFilter]
    let isNegated: Bool
  }

  private struct Condition: Hashable {
    let path: String
    let comparison: Comparison
    let operands: Set<Facet.Value>

    func holds(for facets: [Facet]) -> Bool {
      let isFound = facets.contains { $0.name == path && matches($0.value) }
      return isFound != (comparison == .ne || comparison == .nin)
    }

    private func matches(_ value: Facet.Value) -> Bool {
      switch comparison {
      case .eq, .ne: operands.first == value
      case .in, .nin: operands.contains(value)
      case .contains, .icontains: operands.contains { isPart($0, of: value) }
      case .gt: operands.first?.precedes(value) == true
      case .lte: operands.first?.precedes(value) == false
      case .lt: operands.first.flatMap(value.precedes) == true
      case .gte: operands.first.flatMap(value.precedes) == false
      }
    }

    private func isPart(_ operand: Facet.Value, of value: Facet.Value) -> Bool {
      guard case .text(let part) = operand, case .text(let text) = value else {
        return operand == value
      }
      return comparison == .contains
        ? text.utf8.firstRange(of: part.utf8) != nil
        : text.uppercased().utf8.firstRange(of: part.uppercased().utf8) != nil
    }
  }

  package static let bytesMax = 8_192
  /// Each condition is checked for every memory of a space.
  private static let conditionsMax = 16

  /// The filter as JSON; empty if it has no conditions.
  package private(set) var json: [UInt8] = []
  private var conditions: [Condition] = []
  private var alternatives: [Alternatives] = []

  private var conditionCount: Int {
    alternatives.flatMap(\.filters).reduce(conditions.count) { $0 + $1.conditionCount }
  }

  package init() {}

  /// Parses a filter.
  package init(json: [UInt8]) throws(Fault) {
    guard let value = try? JSONValue.parse(json), value.object != nil else {
      throw Fault(detail: "must be a JSON object")
    }
    try add(value, at: "")
    guard conditionCount <= Self.conditionsMax else {
      throw Fault(detail: "must have at most \(Self.conditionsMax) conditions")
    }
    if conditionCount > 0 { self.json = value.compact }
  }

  /// The values that every matching memory has.
  var required: [Facet] {
    conditions.filter { $0.comparison == .eq }.flatMap { condition in
      condition.operands.map { Facet(condition.path, $0) }
    }
  }

  func matches(_ facets: [Facet]) -> Bool {
    conditions.allSatisfy { $0.holds(for: facets) }
      && alternatives.allSatisfy { $0.filters.contains { $0.matches(facets) } != $0.isNegated }
  }

  private mutating func add(_ connective: Connective, _ operands: [JSONValue]) throws(Fault) {
    let hasEmptyOperand = operands.contains { $0.object?.isEmpty ?? true }
    guard !operands.isEmpty, !hasEmptyOperand else {
      throw Fault(detail: "requires a list of non-empty filters for $\(connective.rawValue)")
    }
    guard connective != .and else { return try add(.array(operands), at: "") }
    let filters = try operands.map { operand throws(Fault) in
      var filter = MetadataFilter()
      try filter.add(operand, at: "")
      return filter
    }
    alternatives.append(Alternatives(filters: filters, isNegated: connective == .not))
  }

  private mutating func add(_ value: JSONValue, at path: String) throws(Fault) {
    if let scalar = Facet.Value(value) {
      return conditions.append(Condition(path: path, comparison: .eq, operands: [scalar]))
    }
    let fields = value.object ?? []
    let elements = value.array ?? []
    // Without a condition, a deletion by this filter would match everything.
    guard path.isEmpty || !fields.isEmpty || !elements.isEmpty else {
      throw Fault(detail: "has an empty list or object for \(path.dropFirst())")
    }
    for element in elements { try add(element, at: path) }
    let areOperators = !path.isEmpty && fields.allSatisfy { Comparison(key: $0.key) != nil }
    for field in fields {
      if areOperators, let comparison = Comparison(key: field.key) {
        try add(comparison, field.value, at: path)
      } else if path.isEmpty, let connective = Connective(key: field.key),
        field.key.hasPrefix("$") || Self.hasFilters(field.value)
      {
        // One object with several fields would mean their conjunction, even under `$or`.
        try add(connective, field.value.array ?? (connective == .or ? [] : [field.value]))
      } else if field.key.hasPrefix("$") {
        let names = Comparison.allCases.map { "$" + $0.rawValue }.joined(separator: ", ")
        throw Fault(
          detail: "cannot have \(field.key.prefix(40)) there; a field accepts only \(names)")
      } else {
        try add(field.value, at: "\(path).\(field.key)")
      }
    }
  }

  /// Tells the operands of `OR` from the value of a field of that name, such as a US state.
  private static func hasFilters(_ value: JSONValue) -> Bool {
    (value.array ?? [value]).contains { operand in
      guard let fields = operand.object else { return false }
      return fields.isEmpty || fields.contains { Comparison(key: $0.key) == nil }
    }
  }

  private mutating func add(
    _ comparison: Comparison, _ operand: JSONValue, at path: String
  ) throws(Fault) {
    let isList = comparison == .in || comparison == .nin
    let elements = isList ? operand.array : [operand]
    let operands = (elements ?? []).compactMap(Facet.Value.init)
    let isOrdered = [.gt, .gte, .lt, .lte].contains(comparison)
    guard operands.count == elements?.count, !isOrdered || operands[0].precedes(operands[0]) != nil
    else {
      let scalar = isOrdered ? "a number or a string" : "a scalar"
      let expected = isList ? "a list of scalars" : scalar
      throw Fault(detail: "requires \(expected) for $\(comparison.rawValue) of \(path.dropFirst())")
    }
    if comparison == .contains || comparison == .icontains {
      guard operands != [.text("")] else {
        throw Fault(
          detail: "has an empty string for $\(comparison.rawValue) of \(path.dropFirst())")
      }
    }
    conditions.append(Condition(path: path, comparison: comparison, operands: Set(operands)))
  }
}
