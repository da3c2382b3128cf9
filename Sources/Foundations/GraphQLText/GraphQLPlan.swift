package import JSONText

/// What a client sends to have something done.
package struct GraphQLRequest: Sendable {
  /// The document.
  package let document: String
  /// Which of its operations is meant; `nil` when there is one.
  package let operation: String?
  /// The values of its variables, an object.
  package let variables: JSONValue?

  package init(_ document: String, operation: String? = nil, variables: JSONValue? = nil) {
    self.document = document
    self.operation = operation
    self.variables = variables
  }
}

/// An operation that can be carried out: fields as they will stand in the answer, with their
/// arguments.
package struct GraphQLPlan: Sendable {
  /// A field of the answer. A class, since every object that has it is gone through with it.
  final class Step: Sendable {
    let key: String
    let field: GraphQLField
    let arguments: [JSONMember]
    /// The fields of its objects; `nil` for a leaf.
    let steps: [Step]?
    let place: GraphQLPlace
    /// Whether something below it has to be loaded.
    let leadsToLoads: Bool

    init(
      _ key: String, _ field: GraphQLField, _ arguments: [JSONMember], _ steps: [Step]?,
      at place: GraphQLPlace
    ) {
      self.key = key
      self.field = field
      self.arguments = arguments
      self.steps = steps
      self.place = place
      leadsToLoads =
        steps?.contains { step in
          if case .load = step.field.source { true } else { step.leadsToLoads }
        } ?? false
    }
  }

  /// What kind of operation it is.
  package let kind: GraphQLDocument.Operation.Kind
  let schema: GraphQLSchema
  let steps: [Step]

  /// Reads and judges a request.
  package init(_ request: GraphQLRequest, for schema: GraphQLSchema) throws(GraphQLRefusal) {
    let errors: [GraphQLError]
    do throws(GraphQLError) {
      let document = try GraphQLParser.parse(request.document)
      errors = GraphQLValidator.errors(in: document, for: schema)
      if errors.isEmpty {
        self = try GraphQLPlan(document, request, schema)
        return
      }
    } catch {
      throw GraphQLRefusal([error])
    }
    throw GraphQLRefusal(errors)
  }

  private init(
    _ document: GraphQLDocument, _ request: GraphQLRequest, _ schema: GraphQLSchema
  ) throws(GraphQLError) {
    let operation = try Self.operation(named: request.operation, in: document)
    guard let root = schema[operation.kind.root] else {
      preconditionFailure("a \(operation.kind.rawValue) was found valid")
    }
    var planner = Planner(
      schema: schema,
      fragments: Dictionary(
        uniqueKeysWithValues: document.fragments.map { ($0.name, $0.selections) }),
      arguments: try GraphQLArguments(operation, request.variables, schema))
    kind = operation.kind
    self.schema = schema
    steps = try planner.steps(of: [operation.selections], on: root)
  }

  private static func operation(
    named name: String?, in document: GraphQLDocument
  ) throws(GraphQLError) -> GraphQLDocument.Operation {
    if let name {
      guard let operation = document.operations.first(where: { $0.name == name }) else {
        throw GraphQLError("Unknown operation named '\(name)'.")
      }
      return operation
    }
    guard let operation = document.operations.first else {
      throw GraphQLError("Must provide an operation.")
    }
    guard document.operations.count == 1 else {
      throw GraphQLError("Must provide operation name if query contains multiple operations.")
    }
    return operation
  }
}

/// Merges selections that share a place in the answer.
private struct Planner {
  typealias Document = GraphQLDocument

  let schema: GraphQLSchema
  let fragments: [String: [Document.Selection]]
  let arguments: GraphQLArguments
  /// The values of fields by their places: those of a fragment are the same wherever it is spread.
  private var values: [GraphQLPlace: [JSONMember]] = [:]

  init(
    schema: GraphQLSchema, fragments: [String: [Document.Selection]], arguments: GraphQLArguments
  ) {
    self.schema = schema
    self.fragments = fragments
    self.arguments = arguments
  }

  private struct Selected {
    var keys: [String] = []
    var fields: [String: [Document.Field]] = [:]
    var spread: Set<String> = []
  }

  mutating func steps(
    of sets: [[Document.Selection]], on type: GraphQLType
  ) throws(GraphQLError) -> [GraphQLPlan.Step] {
    var selected = Selected()
    for set in sets { try collect(set, into: &selected) }
    var steps: [GraphQLPlan.Step] = []
    for key in selected.keys {
      guard let fields = selected.fields[key], let first = fields.first,
        let field = schema.field(first.name, of: type)
      else { continue }
      var inner: [GraphQLPlan.Step]?
      if !first.selections.isEmpty, let next = schema[field.type.name] {
        inner = try self.steps(of: fields.map(\.selections), on: next)
      }
      let values = try values(of: first, field)
      steps.append(GraphQLPlan.Step(key, field, values, inner, at: first.place))
    }
    return steps
  }

  private mutating func values(
    of field: Document.Field, _ known: GraphQLField
  ) throws(GraphQLError) -> [JSONMember] {
    if field.arguments.isEmpty { return [] }
    if let values = values[field.place] { return values }
    let made = try arguments.values(of: field.arguments, for: known.arguments)
    values[field.place] = made
    return made
  }

  private func collect(
    _ selections: [Document.Selection], into selected: inout Selected
  ) throws(GraphQLError) {
    for selection in selections where try isIncluded(selection.directives) {
      switch selection {
      case .field(let field):
        if selected.fields[field.key] == nil { selected.keys.append(field.key) }
        selected.fields[field.key, default: []].append(field)
      case .spread(let name, _, _):
        guard selected.spread.insert(name).inserted else { continue }
        try collect(fragments[name] ?? [], into: &selected)
      case .inline(_, _, let inner, _): try collect(inner, into: &selected)
      }
    }
  }

  private func isIncluded(_ directives: [Document.Directive]) throws(GraphQLError) -> Bool {
    for directive in directives {
      let condition = GraphQLInput("if", .required(.named("Boolean")))
      let value = try arguments.values(of: directive.arguments, for: [condition]).first?.value.bool
      if value == (directive.name == "skip") { return false }
    }
    return true
  }
}
