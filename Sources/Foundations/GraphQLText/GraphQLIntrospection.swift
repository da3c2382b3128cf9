internal import JSONText

/// A schema's introspection data (GraphQL, September 2025, section 4). The JSON references types by
/// strings such as `[Question!]!`, which are expanded when a client selects their fields.
struct GraphQLIntrospection: Sendable {
  /// The object behind `__schema`.
  let schema: JSONValue
  /// The `__Type` objects, by type string.
  private let typeObjects: [String: JSONValue]

  init(of types: [GraphQLType]) {
    let names = types.map(\.name)
    let root = { (name: String) in JSONValue.text(names.contains(name) ? name : nil) }
    schema = [
      "types": .strings(names), "queryType": root("Query"), "mutationType": root("Mutation"),
      "subscriptionType": root("Subscription"),
      "directives": .array(Self.directives.map(Self.describe)),
    ]
    var typeObjects = Dictionary(uniqueKeysWithValues: types.map { ($0.name, Self.describe($0)) })
    for type in types {
      for reference in type.usedTypes { Self.describe(reference, into: &typeObjects) }
    }
    self.typeObjects = typeObjects
  }

  /// Returns the `__Type` object for a type string; `null` if it is unknown.
  func type(_ text: String) -> JSONValue { typeObjects[text] ?? .null }

  /// Describes the list and non-null wrappers of a type.
  private static func describe(
    _ type: GraphQLTypeReference, into typeObjects: inout [String: JSONValue]
  ) {
    let (kind, inner): (JSONValue, GraphQLTypeReference)
    switch type {
    case .required(let type): (kind, inner) = ("NON_NULL", type)
    case .list(let type): (kind, inner) = ("LIST", type)
    case .named: return
    }
    typeObjects["\(type)"] = ["kind": kind, "ofType": .string("\(inner)")]
    describe(inner, into: &typeObjects)
  }

  // MARK: Descriptions

  private static func describe(_ type: GraphQLType) -> JSONValue {
    var entries: [JSONMember] = []
    let kind: String
    switch type.kind {
    case .scalar: kind = "SCALAR"
    case .enumeration(let cases):
      kind = "ENUM"
      let values = cases.map { ["name": .string($0), "isDeprecated": .bool(false)] as JSONValue }
      entries.append(JSONMember(key: "enumValues", value: .array(values)))
    case .input(let inputs):
      kind = "INPUT_OBJECT"
      entries.append(JSONMember(key: "inputFields", value: .array(inputs.map(describe))))
      entries.append(JSONMember(key: "isOneOf", value: .bool(false)))
    case .object(let fields):
      kind = "OBJECT"
      entries.append(JSONMember(key: "fields", value: .array(fields.map(describe))))
      entries.append(JSONMember(key: "interfaces", value: .array([])))
    }
    entries.append(JSONMember(key: "kind", value: .string(kind)))
    entries.append(JSONMember(key: "name", value: .string(type.name)))
    entries.append(JSONMember(key: "description", value: .text(type.description)))
    return .object(entries)
  }

  private static func describe(_ field: GraphQLField) -> JSONValue {
    [
      "name": .string(field.name), "description": .text(field.description),
      "args": .array(field.arguments.map(describe)), "type": .string("\(field.type)"),
      "isDeprecated": .bool(false),
    ]
  }

  private static func describe(_ input: GraphQLInput) -> JSONValue {
    [
      "name": .string(input.name), "description": .text(input.description),
      "type": .string("\(input.type)"), "defaultValue": .text(input.defaultValue),
      "isDeprecated": .bool(false),
    ]
  }

  private static func describe(_ directive: Directive) -> JSONValue {
    [
      "name": .string(directive.name), "description": .string(directive.description),
      "isRepeatable": .bool(false), "locations": .strings(directive.locations),
      "args": .array(directive.arguments.map(describe)), "isDeprecated": .bool(false),
    ]
  }

  // MARK: Built-in definitions

  /// A directive that clients may use, or see through introspection.
  struct Directive: Sendable {
    let name: String
    let locations: [String]
    let arguments: [GraphQLInput]
    let description: String
  }

  static let directives: [Directive] = {
    let selections = ["FIELD", "FRAGMENT_SPREAD", "INLINE_FRAGMENT"]
    let condition = GraphQLInput("if", .required(.named("Boolean")))
    return [
      Directive(
        name: "include", locations: selections, arguments: [condition],
        description: "Includes this field or fragment only if the argument is true."),
      Directive(
        name: "skip", locations: selections, arguments: [condition],
        description: "Skips this field or fragment if the argument is true."),
      Directive(
        name: "deprecated",
        locations: [
          "FIELD_DEFINITION", "ARGUMENT_DEFINITION", "INPUT_FIELD_DEFINITION", "ENUM_VALUE",
        ],
        arguments: [
          GraphQLInput("reason", .named("String"), defaultValue: "\"No longer supported\"")
        ],
        description: "Marks an element of the schema as deprecated."),
    ]
  }()

  static let scalars = ["Int", "Float", "String", "Boolean", "ID"].map { GraphQLType($0, .scalar) }

  /// The introspection types; `()` marks fields that take `includeDeprecated`, which changes
  /// nothing while nothing is deprecated.
  static let types: [GraphQLType] = [
    object(
      "__Schema",
      "description: String, types: [__Type!]!, queryType: __Type!, mutationType: __Type,"
        + " subscriptionType: __Type, directives(): [__Directive!]!"),
    object(
      "__Type",
      "kind: __TypeKind!, name: String, description: String, specifiedByURL: String,"
        + " fields(): [__Field!], interfaces: [__Type!], possibleTypes: [__Type!],"
        + " enumValues(): [__EnumValue!], inputFields(): [__InputValue!], ofType: __Type,"
        + " isOneOf: Boolean"),
    object(
      "__Field",
      "name: String!, description: String, args(): [__InputValue!]!, type: __Type!," + deprecation),
    object(
      "__InputValue",
      "name: String!, description: String, type: __Type!, defaultValue: String," + deprecation),
    object("__EnumValue", "name: String!, description: String," + deprecation),
    object(
      "__Directive",
      "name: String!, description: String, isRepeatable: Boolean!,"
        + " locations: [__DirectiveLocation!]!, args(): [__InputValue!]!," + deprecation),
    GraphQLType(
      "__TypeKind",
      .enumeration([
        "SCALAR", "OBJECT", "INTERFACE", "UNION", "ENUM", "INPUT_OBJECT", "LIST", "NON_NULL",
      ])),
    GraphQLType(
      "__DirectiveLocation",
      .enumeration([
        "QUERY", "MUTATION", "SUBSCRIPTION", "FIELD", "FRAGMENT_DEFINITION", "FRAGMENT_SPREAD",
        "INLINE_FRAGMENT", "VARIABLE_DEFINITION", "SCHEMA", "SCALAR", "OBJECT",
        "FIELD_DEFINITION", "ARGUMENT_DEFINITION", "INTERFACE", "UNION", "ENUM", "ENUM_VALUE",
        "INPUT_OBJECT", "INPUT_FIELD_DEFINITION",
      ])),
  ]

  private static let deprecation = " isDeprecated: Boolean!, deprecationReason: String"

  private static func object(_ name: String, _ fields: String) -> GraphQLType {
    let deprecated = GraphQLInput(
      "includeDeprecated", .required(.named("Boolean")), defaultValue: "false")
    return GraphQLType(
      name,
      .object(
        fields.split(separator: ",").map { field in
          let parts = field.split(separator: ":").map { $0.drop { $0 == " " } }
          let takesArgument = parts[0].hasSuffix("()")
          return GraphQLField(
            String(takesArgument ? parts[0].dropLast(2) : parts[0]), GraphQLTypeReference(parts[1]),
            takesArgument ? [deprecated] : [])
        }))
  }
}
