/// A validator that checks a document against a schema before execution (GraphQL, September 2025,
/// section 5).
///
/// Since there are only object types, a fragment applies exactly where its type is selected from,
/// and fields with the same response key must be the same field with the same arguments. Selections
/// with the same response path are therefore walked together, and one walk covers the rules on
/// fields, fragments, values, variables and merging.
///
/// A selection is counted once per spread, so a short document with a huge expansion is rejected
/// early.
package struct GraphQLValidator {
  typealias Document = GraphQLDocument

  /// The maximum number of reported errors.
  package static let errorsMax = 16
  /// The maximum number of fields and fragments that a document selects.
  package static let selectionsMax = 2_000
  /// The maximum nesting depth of fields.
  package static let depthMax = 16
  /// The maximum number of values. A fragment's values count once per operation that spreads it.
  package static let valuesMax = 20_000

  let schema: GraphQLSchema
  private let document: GraphQLDocument
  private let fragments: [String: Document.Fragment]
  private var errors: [GraphQLError] = []
  private var selectionCount = 0
  var valueCount = 0
  /// Whether validation has stopped at a limit.
  private(set) var isStopped = false
  /// Cached suggestions for unknown names, by source location.
  private var hints: [GraphQLLocation: String] = [:]
  private var usedFragments: Set<String> = []
  /// The source locations of field pairs already checked for merge conflicts.
  private var checkedPairs: Set<[GraphQLLocation]> = []
  /// The name of the current operation.
  var operation: String?
  var variables: [String: Document.Variable] = [:]
  var usedVariables: Set<String> = []
  /// Source locations already checked in this operation, which further spreads skip.
  private var checkedLocations: Set<GraphQLLocation> = []

  /// Returns a document's validation errors; empty if it can be executed.
  package static func errors(
    in document: GraphQLDocument, for schema: GraphQLSchema
  ) -> [GraphQLError] {
    var validator = GraphQLValidator(document, schema)
    validator.run()
    return validator.errors
  }

  private init(_ document: GraphQLDocument, _ schema: GraphQLSchema) {
    self.document = document
    self.schema = schema
    fragments = Dictionary(document.fragments.map { ($0.name, $0) }) { first, _ in first }
  }

  private mutating func run() {
    checkNames()
    for fragment in document.fragments where !isStopped { check(fragment) }
    checkCycles()
    // A fragment cycle would make the walk infinite.
    guard errors.isEmpty else { return }
    for operation in document.operations where !isStopped { check(operation) }
    guard !isStopped else { return }
    for fragment in document.fragments where !usedFragments.contains(fragment.name) {
      report("Fragment '\(fragment.name)' is never used.", fragment.location)
    }
  }

  mutating func report(_ message: String, _ location: GraphQLLocation) {
    guard !isStopped else { return }
    let error = GraphQLError(message, at: location)
    // An error in a fragment is found once per spread.
    if !errors.contains(error) { errors.append(error) }
    isStopped = errors.count >= GraphQLValidator.errorsMax
  }

  /// Returns suggestions for an unknown name. They are expensive, so they are cached per location.
  mutating func hint(
    for name: String, at location: GraphQLLocation, among candidates: @autoclosure () -> [String],
    as kind: String = ""
  ) -> String {
    if isStopped { return "" }
    if let hint = hints[location] { return hint }
    let hint = GraphQLHint.text(for: name, among: candidates(), as: kind)
    hints[location] = hint
    return hint
  }

  /// Increments a counter against its limit. Returns `false` once validation must stop.
  mutating func charge(
    _ count: WritableKeyPath<GraphQLValidator, Int>, _ limit: Int, _ noun: String,
    at location: GraphQLLocation
  ) -> Bool {
    self[keyPath: count] += 1
    if self[keyPath: count] > limit {
      report("The document has more than \(limit) \(noun), with fragments spread.", location)
      isStopped = true
    }
    return !isStopped
  }

  // MARK: Definitions

  private mutating func checkNames() {
    var names: Set<String> = []
    for operation in document.operations {
      if let name = operation.name {
        if !names.insert(name).inserted {
          report("There can be only one operation named '\(name)'.", operation.location)
        }
      } else if document.operations.count > 1 {
        report("This anonymous operation must be the only defined operation.", operation.location)
      }
    }
    names = []
    for fragment in document.fragments where !names.insert(fragment.name).inserted {
      report("There can be only one fragment named '\(fragment.name)'.", fragment.location)
    }
  }

  private mutating func check(_ fragment: Document.Fragment) {
    check(fragment.directives, on: "FRAGMENT_DEFINITION")
    switch schema[fragment.condition]?.kind {
    case .object?: break
    case nil: reportUnknownType(fragment.condition, fragment.location)
    case .scalar?, .enumeration?, .input?:
      report(
        "Fragment '\(fragment.name)' cannot condition on non composite type"
          + " '\(fragment.condition)'.", fragment.location)
    }
  }

  private mutating func reportUnknownType(_ name: String, _ location: GraphQLLocation) {
    let types = schema.types
    let hint = hint(for: name, at: location, among: types.map(\.name))
    report("Unknown type '\(name)'." + hint, location)
  }

  /// Rejects fragments that are spread within themselves.
  private mutating func checkCycles() {
    var finished: Set<String> = []
    for fragment in document.fragments { findCycle(from: fragment, [], &finished) }
  }

  private mutating func findCycle(
    from fragment: Document.Fragment, _ path: [String], _ finished: inout Set<String>
  ) {
    if finished.contains(fragment.name) { return }
    let path = path + [fragment.name]
    for (name, location) in fragment.selections.flatMap(\.spreads) where !isStopped {
      if let start = path.firstIndex(of: name) {
        let others = path[(start + 1)...].map { "'\($0)'" }.joined(separator: ", ")
        let via = others.isEmpty ? "" : " via \(others)"
        report("Cannot spread fragment '\(name)' within itself\(via).", location)
      } else if let next = fragments[name] {
        findCycle(from: next, path, &finished)
      }
    }
    finished.insert(fragment.name)
  }

  private mutating func check(_ operation: Document.Operation) {
    let kind = operation.kind
    guard let root = schema[kind.root] else {
      report("The \(kind.rawValue) operation is not supported by the schema.", operation.location)
      return
    }
    self.operation = operation.name
    variables = [:]
    usedVariables = []
    checkedLocations = []
    for variable in operation.variables where !isStopped { check(variable) }
    check(operation.directives, on: kind.rawValue.uppercased())
    walk([operation.selections], of: root, depth: 1, isSubscription: kind == .subscription)
    for variable in operation.variables where !usedVariables.contains(variable.name) {
      report("Variable '$\(variable.name)' is never used\(inOperation("in")).", variable.location)
    }
  }

  private mutating func check(_ variable: Document.Variable) {
    if variables.updateValue(variable, forKey: variable.name) != nil {
      report("There can be only one variable named '$\(variable.name)'.", variable.location)
    }
    switch schema[variable.type.name]?.kind {
    case nil: reportUnknownType(variable.type.name, variable.location)
    case .object?:
      report(
        "Variable '$\(variable.name)' cannot be non-input type '\(variable.type)'.",
        variable.location)
    case .scalar?, .enumeration?, .input?:
      if let fallback = variable.defaultValue { check(fallback, as: variable.type) }
    }
    check(variable.directives, on: "VARIABLE_DEFINITION")
  }

  /// Returns a message suffix that names the operation; empty if it is anonymous.
  func inOperation(_ preposition: String) -> String {
    operation.map { " \(preposition) operation '\($0)'" } ?? ""
  }

  // MARK: Selections

  /// The fields of merged selection sets, grouped by response key.
  private struct CollectedFields {
    var keys: [String] = []
    var fields: [String: [Document.Field]] = [:]
    var visitedFragments: Set<String> = []
    var isConditional = false
  }

  private mutating func walk(
    _ sets: [[Document.Selection]], of type: GraphQLType, depth: Int, isSubscription: Bool = false
  ) {
    var collection = CollectedFields()
    for set in sets { collect(set, of: type, into: &collection) }
    if isSubscription { checkSubscription(collection) }
    for key in collection.keys {
      guard !isStopped, let fields = collection.fields[key], let first = fields.first else {
        return
      }
      guard depth <= GraphQLValidator.depthMax else {
        report(
          "Fields are nested more than \(GraphQLValidator.depthMax - 1) levels deep.",
          first.location)
        isStopped = true
        return
      }
      if fields.count > 1 { checkMerging(fields, as: key) }
      let inner = fields.map(\.selections).filter { !$0.isEmpty }
      guard !inner.isEmpty, let field = schema.field(first.name, of: type),
        let next = schema[field.type.name], case .object = next.kind
      else { continue }
      walk(inner, of: next, depth: depth + 1)
    }
  }

  private mutating func collect(
    _ selections: [Document.Selection], of type: GraphQLType, into collection: inout CollectedFields
  ) {
    for selection in selections {
      guard
        charge(
          \.selectionCount, GraphQLValidator.selectionsMax, "selections", at: selection.location)
      else { return }
      collection.isConditional =
        collection.isConditional
        || selection.directives.contains { $0.name == "skip" || $0.name == "include" }
      let isNew = checkedLocations.insert(selection.location).inserted
      if isNew { check(selection.directives, on: selection.directiveLocation) }
      switch selection {
      case .field(let field):
        if isNew { check(field, of: type) }
        if collection.fields[field.key] == nil { collection.keys.append(field.key) }
        collection.fields[field.key, default: []].append(field)
      case .spread(let name, _, let location):
        guard let fragment = fragments[name] else {
          report("Unknown fragment '\(name)'.", location)
          continue
        }
        usedFragments.insert(name)
        guard applies(fragment.condition, to: type, "Fragment '\(name)'", location) else {
          continue
        }
        // A repeated spread adds no fields.
        guard collection.visitedFragments.insert(name).inserted else { continue }
        collect(fragment.selections, of: type, into: &collection)
      case .inline(let condition, _, let inner, let location):
        if let condition, !applies(condition, to: type, "Fragment", location) { continue }
        collect(inner, of: type, into: &collection)
      }
    }
  }

  private mutating func applies(
    _ condition: String, to type: GraphQLType, _ fragment: String, _ location: GraphQLLocation
  ) -> Bool {
    if condition == type.name { return true }
    switch schema[condition]?.kind {
    case .object?:
      report(
        "\(fragment) cannot be spread here as objects of type '\(type.name)' can never be of type"
          + " '\(condition)'.", location)
    case nil: reportUnknownType(condition, location)
    case .scalar?, .enumeration?, .input?:
      report("\(fragment) cannot condition on non composite type '\(condition)'.", location)
    }
    return false
  }

  private mutating func checkSubscription(_ collection: CollectedFields) {
    let name = operation.map { "Subscription '\($0)'" } ?? "Anonymous Subscription"
    guard let key = collection.keys.first, let first = collection.fields[key]?.first else { return }
    if collection.isConditional {
      report(
        "\(name) must not use `@skip` or `@include` directives in the top level selection.",
        first.location)
    }
    if collection.keys.count > 1 {
      report("\(name) must select only one top level field.", first.location)
    }
    if first.name.hasPrefix("__") {
      report("\(name) must not select an introspection top level field.", first.location)
    }
  }

  private mutating func checkMerging(_ fields: [Document.Field], as key: String) {
    let first = fields[0]
    for field in fields.dropFirst()
    where checkedPairs.insert([first.location, field.location]).inserted {
      let reason: String
      if field.name != first.name {
        reason = "'\(first.name)' and '\(field.name)' are different fields"
      } else if !field.arguments.areSame(as: first.arguments) {
        reason = "they have differing arguments"
      } else {
        continue
      }
      report(
        "Fields '\(key)' conflict because \(reason). Use different aliases on the fields to fetch"
          + " both if this was intentional.", first.location)
    }
  }

  private mutating func check(_ field: Document.Field, of type: GraphQLType) {
    guard let definition = schema.field(field.name, of: type) else {
      var hint = ""
      if case .object(let fields) = type.kind {
        hint = self.hint(for: field.name, at: field.location, among: fields.map(\.name))
      }
      report("Cannot query field '\(field.name)' on type '\(type.name)'." + hint, field.location)
      return
    }
    var isObject = false
    if case .object? = schema[definition.type.name]?.kind { isObject = true }
    if isObject && field.selections.isEmpty {
      report(
        "Field '\(field.name)' of type '\(definition.type)' must have a selection of subfields."
          + " Did you mean '\(field.name) { ... }'?", field.location)
    } else if !isObject && !field.selections.isEmpty {
      report(
        "Field '\(field.name)' must not have a selection since type '\(definition.type)' has no"
          + " subfields.", field.location)
    }
    let name = "\(type.name).\(field.name)"
    check(field.arguments, definition.arguments, of: "field '\(name)'", name, field.location)
  }
}

extension GraphQLDocument.Selection {
  var location: GraphQLLocation {
    switch self {
    case .field(let field): field.location
    case .spread(_, _, let location), .inline(_, _, _, let location): location
    }
  }

  /// The selection's `__DirectiveLocation` value.
  fileprivate var directiveLocation: String {
    switch self {
    case .field: "FIELD"
    case .spread: "FRAGMENT_SPREAD"
    case .inline: "INLINE_FRAGMENT"
    }
  }

  /// The fragments that are spread in it, at any depth.
  fileprivate var spreads: [(name: String, index: GraphQLLocation)] {
    switch self {
    case .field(let field): field.selections.flatMap(\.spreads)
    case .spread(let name, _, let location): [(name, location)]
    case .inline(_, _, let selections, _): selections.flatMap(\.spreads)
    }
  }
}
