package import JSONText

/// A client's request: a document, an operation name and variables.
package struct GraphQLRequest: Sendable {
  package let document: String
  /// The name of the operation to run; `nil` if the document has only one.
  package let operation: String?
  /// The values of its variables, an object.
  package let variables: JSONValue?

  package init(_ document: String, operation: String? = nil, variables: JSONValue? = nil) {
    self.document = document
    self.operation = operation
    self.variables = variables
  }
}

/// An executable operation: the response fields in order, with their arguments.
package struct GraphQLPlan: Sendable {
  /// A response field. A class, because all objects that have the field share it during execution.
  final class Step: Sendable {
    let key: String
    let field: GraphQLField
    let arguments: [JSONMember]
    /// The fields of its objects; `nil` for a leaf.
    let steps: [Step]?
    let location: GraphQLLocation
    /// Whether any nested field needs a load.
    let hasNestedLoads: Bool

    init(
      _ key: String, _ field: GraphQLField, _ arguments: [JSONMember], _ steps: [Step]?,
      at location: GraphQLLocation
    ) {
      self.key = key
      self.field = field
      self.arguments = arguments
      self.steps = steps
      self.location = location
      hasNestedLoads =
        steps?.contains { step in
          if case .load = step.field.source { true } else { step.hasNestedLoads }
        } ?? false
    }
  }

  package let kind: GraphQLDocument.Operation.Kind
  let schema: GraphQLSchema
  let steps: [Step]

  /// Parses, validates and plans a request.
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

/// Merges selections that share a response key.
private struct Planner {
  typealias Document = GraphQLDocument

  let schema: GraphQLSchema
  let fragments: [String: [Document.Selection]]
  let arguments: GraphQLArguments
  /// Coerced arguments, cached by field location: a fragment's are the same wherever it is spread.
  private var values: [GraphQLLocation: [JSONMember]] = [:]

  init(
    schema: GraphQLSchema, fragments: [String: [Document.Selection]], arguments: GraphQLArguments
  ) {
    self.schema = schema
    self.fragments = fragments
    self.arguments = arguments
  }

  private struct CollectedFields {
    var keys: [String] = []
    var fields: [String: [Document.Field]] = [:]
    var visitedFragments: Set<String> = []
  }

  mutating func steps(
    of sets: [[Document.Selection]], on type: GraphQLType
  ) throws(GraphQLError) -> [GraphQLPlan.Step] {
    var collection = CollectedFields()
    for set in sets { try collect(set, into: &collection) }
    var steps: [GraphQLPlan.Step] = []
    for key in collection.keys {
      guard let fields = collection.fields[key], let first = fields.first,
        let field = schema.field(first.name, of: type)
      else { continue }
      var inner: [GraphQLPlan.Step]?
      if !first.selections.isEmpty, let next = schema[field.type.name] {
        inner = try self.steps(of: fields.map(\.selections), on: next)
      }
      let values = try values(of: first, field)
      steps.append(GraphQLPlan.Step(key, field, values, inner, at: first.location))
    }
    return steps
  }

  private mutating func values(
    of field: Document.Field, _ definition: GraphQLField
  ) throws(GraphQLError) -> [JSONMember] {
    if field.arguments.isEmpty { return [] }
    if let values = values[field.location] { return values }
    let coerced = try arguments.values(of: field.arguments, for: definition.arguments)
    values[field.location] = coerced
    return coerced
  }

  private func collect(
    _ selections: [Document.Selection], into collection: inout CollectedFields
  ) throws(GraphQLError) {
    for selection in selections where try isIncluded(selection.directives) {
      switch selection {
      case .field(let field):
        if collection.fields[field.key] == nil { collection.keys.append(field.key) }
        collection.fields[field.key, default: []].append(field)
      case .spread(let name, _, _):
        guard collection.visitedFragments.insert(name).inserted else { continue }
        try collect(fragments[name] ?? [], into: &collection)
      case .inline(_, _, let inner, _): try collect(inner, into: &collection)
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
