internal import JSONText

/// A schema: named types, with `Query`, `Mutation` and `Subscription` as the roots.
///
/// Invariant: **G1** every type that a field or an input references exists.
package struct GraphQLSchema: Sendable {
  /// The types, with the built-in ones last.
  package let types: [GraphQLType]
  private let indexes: [String: Int]
  let introspection: GraphQLIntrospection

  /// Creates a schema from uniquely named types, and adds the built-in ones.
  package init(_ custom: [GraphQLType]) {
    let types = custom + GraphQLIntrospection.scalars + GraphQLIntrospection.types
    self.types = types
    indexes = Dictionary(
      zip(types.map(\.name), types.indices),
      uniquingKeysWith: { first, second in
        preconditionFailure("two types are called \(types[first].name): \(first), \(second)")
      })
    introspection = GraphQLIntrospection(of: types)
    for type in types {
      for name in type.usedTypes.map(\.name) {
        precondition(indexes[name] != nil, "\(type.name) names \(name), which is no type (G1)")
      }
    }
  }

  /// The type with a name.
  package subscript(name: String) -> GraphQLType? { indexes[name].map { types[$0] } }

  /// Returns a field of an object type, including meta-fields such as `__typename`.
  func field(_ name: String, of type: GraphQLType) -> GraphQLField? {
    guard case .object(let fields) = type.kind else { return nil }
    if let field = fields.first(where: { $0.name == name }) { return field }
    switch name {
    case "__typename":
      return GraphQLField(
        name, .required(.named("String")), from: .constant(.string(type.name)))
    case "__schema" where type.name == "Query":
      return GraphQLField(
        name, .required(.named("__Schema")), from: .constant(introspection.schema))
    case "__type" where type.name == "Query":
      return GraphQLField(
        name, .named("__Type"), [GraphQLInput("name", .required(.named("String")))],
        from: .typeNamed)
    default: return nil
    }
  }
}

extension GraphQLType {
  /// The types that its fields and inputs reference.
  var usedTypes: [GraphQLTypeReference] {
    switch kind {
    case .scalar, .enumeration: []
    case .input(let inputs): inputs.map(\.type)
    case .object(let fields): fields.flatMap { [$0.type] + $0.arguments.map(\.type) }
    }
  }
}
