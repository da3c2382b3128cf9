internal import SwarmBackend
internal import AgentService
package import GraphQLText
internal import JSONText
internal import ServiceKit

/// The GraphQL schema and the resolvers of its fields.
package struct GraphQLCatalog: Sendable {
  package let schema: GraphQLSchema
  /// Indexed by the load numbers in the schema.
  let resolvers: [GraphQLResolver]

  /// The single instance, built on first use.
  package static let shared: GraphQLCatalog = {
    var builder = GraphQLBuilder()
    return builder.build()
  }()
}

/// The mapping of a GraphQL field to an endpoint call.
struct GraphQLResolver: Sendable {
  /// The endpoint's name.
  let operation: String
  let isWrite: Bool
  /// The parameter names of renamed arguments.
  var parameters: [String: String] = [:]
  /// The parameters that are always sent.
  var fixedParameters: [JSONMember] = []
  /// A parameter whose value is a field of the parent object.
  var binding: (parameter: String, member: String)?
  /// The default page size of a list; `nil` for a single object.
  var pageSize: Int64?
  /// The result's only field, which is returned in place of the result.
  var unwrappedField: String?
}

/// A builder of the schema from the endpoints' descriptions, in the order of `GraphQLMapping`.
///
/// | API shape | GraphQL type |
/// |---|---|
/// | integers | `Long`, since `Int` has 32 bits; `Int` in requests whose range fits |
/// | maps, any JSON | `JSON` |
/// | keywords | an enum, or `String` if one is not a valid name |
/// | anonymous objects | a type named after its parent and field |
/// | pages of a list | a connection: `nodes` and `pageInfo` |
/// | optional fields | nullable |
struct GraphQLBuilder {
  var types: [GraphQLType] = [
    GraphQLType("DateTime", .scalar, description: "An RFC 3339 date-time."),
    GraphQLType("Long", .scalar, description: "A 64-bit integer."),
    GraphQLType("JSON", .scalar, description: "Any JSON value."),
    GraphQLType(
      "PageInfo",
      .object([
        GraphQLField("hasNextPage", .required(.named("Boolean")), from: .presence("next")),
        GraphQLField(
          "endCursor", .named("String"), from: .field("next"),
          description: "The cursor of the next page; null on the last page."),
      ])),
  ]
  /// The values of each enum, by name.
  var enums: [String: [String]] = [:]
  /// The names of the object types, including those still being built.
  var objectNames: Set<String> = []
  var resolvers: [GraphQLResolver] = []

  mutating func build() -> GraphQLCatalog {
    let queries = GraphQLMapping.queries.map { field($0.name, $0.operation, isFinal: $0.isFinal) }
    let mutations = GraphQLMapping.mutations.map { field($0.name, $0.operation) }
    types.append(GraphQLType("Query", .object(queries)))
    types.append(GraphQLType("Mutation", .object(mutations)))
    types += GraphQLEvents.types
    return GraphQLCatalog(schema: GraphQLSchema(types), resolvers: resolvers)
  }

  // MARK: Endpoint fields

  private mutating func field(
    _ name: String, _ operation: String, isFinal: Bool = false, link: GraphQLMapping.Link? = nil
  ) -> GraphQLField {
    guard let index = Route.indexByName[operation], let result = Route.all[index].endpoint.result
    else {
      preconditionFailure("\(operation), which GraphQL offers, has no route for JSON")
    }
    let route = Route.all[index]
    var resolver = GraphQLResolver(operation: operation, isWrite: route.endpoint.isWrite)
    resolver.binding = link.map { ($0.parameter, $0.parentField) }
    var arguments = arguments(of: route, for: name, &resolver)
    let isFirstPage = link?.isFirstPage ?? false
    if isFirstPage { arguments = [GraphQLInput("limit", .named("Int"), defaultValue: "20")] }
    var shape = result
    if case .either(let first, let final) = result {
      shape = isFinal ? final : first
      if isFinal {
        resolver.fixedParameters.append(JSONMember(key: "consistency", value: .string("final")))
      }
    }
    // Unwraps an object whose only field is a list.
    if case .named(_, .object(let properties)) = shape, properties.count == 1 || isFirstPage,
      case .list = properties[0].shape
    {
      resolver.unwrappedField = properties[0].name
      shape = properties[0].shape
    }
    let type = reference(to: shape, of: "", name)
    resolvers.append(resolver)
    return GraphQLField(
      name, type.nullable, arguments, from: .load(resolvers.count - 1),
      description: route.endpoint.summary)
  }

  // MARK: Results

  private mutating func reference(
    to shape: Shape, of owner: String, _ fieldName: String
  ) -> GraphQLTypeReference {
    switch shape {
    case .text, .base64, .hexadecimal: .required(.named("String"))
    case .identifier, .operation: .required(.named("ID"))
    case .timestamp: .required(.named("DateTime"))
    case .count, .integer: .required(.named("Long"))
    case .decimal, .number: .required(.named("Float"))
    case .flag: .required(.named("Boolean"))
    case .json: .named("JSON")
    case .map: .required(.named("JSON"))
    case .choice(let values): .required(.named(name(of: values, owner + fieldName.capitalizedName)))
    case .list(let inner): .required(.list(reference(to: inner, of: owner, fieldName)))
    case .optional(let inner): reference(to: inner, of: owner, fieldName).nullable
    case .either(let first, _): reference(to: first, of: owner, fieldName)
    case .object(let properties): object(owner + fieldName.capitalizedName, properties)
    case .named(let title, .object(let properties)): object(title, properties)
    case .named(let title, let inner): reference(to: inner, of: "", title)
    }
  }

  private mutating func object(_ title: String, _ properties: [Shape.ObjectField])
    -> GraphQLTypeReference
  {
    let isPage = properties.contains { $0.name == "next" }
    guard isPage, let list = properties.first, case .list(let element) = list.shape else {
      let name = GraphQLMapping.typeNames[title] ?? title
      add(name, properties)
      return .required(.named(name))
    }
    // QuestionList becomes QuestionsConnection.
    let noun = title.hasSuffix("List") ? String(title.dropLast(4)) + "s" : title
    let name = noun + "Connection"
    if objectNames.insert(name).inserted {
      let nodes = reference(to: .list(element), of: title, list.name)
      let others = properties.filter { $0.name != list.name && $0.name != "next" }
      let fields =
        [
          GraphQLField("nodes", nodes, from: .field(list.name)),
          GraphQLField("pageInfo", .required(.named("PageInfo")), from: .parent),
        ] + others.map { field(for: $0, of: name) }
      types.append(GraphQLType(name, .object(fields)))
    }
    return .required(.named(name))
  }

  private mutating func add(_ name: String, _ properties: [Shape.ObjectField]) {
    guard objectNames.insert(name).inserted else { return }
    let links = GraphQLMapping.links.filter { $0.type == name }
    var fields: [GraphQLField] = []
    for property in properties where !links.contains(where: { $0.name == property.name }) {
      fields.append(field(for: property, of: name))
    }
    for alias in GraphQLMapping.aliases[name] ?? [] {
      guard let type = fields.first(where: { $0.name == alias.field })?.type else {
        preconditionFailure("\(name) has no field \(alias.field)")
      }
      fields.append(
        GraphQLField(
          alias.name, type, from: .field(alias.field), description: "The same as \(alias.field)."))
    }
    for link in links { fields.append(field(link.name, link.operation, link: link)) }
    types.append(GraphQLType(name, .object(fields)))
  }

  private mutating func field(for property: Shape.ObjectField, of owner: String) -> GraphQLField {
    let type = reference(to: property.shape, of: owner, property.name)
    return GraphQLField(property.name, property.isOptional ? type.nullable : type)
  }

  /// Registers an enum and returns its name: the shared name if there is one, else the default.
  mutating func name(of values: [String], _ defaultName: String) -> String {
    guard values.allSatisfy(\.isGraphQLName) else { return "String" }
    // Requests and results share this enum, although only requests name categories in it.
    let values = values == CapabilityNames.all.map(\.name) ? values + CategoryNames.all : values
    var name = values.lazy.compactMap { GraphQLMapping.enumNames[$0] }.first ?? defaultName
    if let others = self.enums[name], others != values { name = defaultName }
    if self.enums.updateValue(values, forKey: name) == nil {
      types.append(GraphQLType(name, .enumeration(values)))
    }
    return name
  }
}

extension ServiceEndpoint {
  fileprivate var isWrite: Bool {
    switch kind {
    case .lane, .command: true
    case .node, .nodeOrLedger, .ledger, .control: false
    }
  }
}

extension String {
  /// The string with an uppercase first letter, for type names.
  var capitalizedName: String { prefix(1).uppercased() + dropFirst() }

  /// Whether it is a valid GraphQL enum value.
  fileprivate var isGraphQLName: Bool {
    guard let first = utf8.first, !(0x30...0x39).contains(first) else { return false }
    return !["true", "false", "null"].contains(self)
      && utf8.allSatisfy { byte in
        let letter = byte | 0x20
        return (0x61...0x7A).contains(letter) || (0x30...0x39).contains(byte) || byte == 0x5F
      }
  }
}
