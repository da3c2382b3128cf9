internal import AgentService
package import GraphQLText
internal import JSONText
internal import ServiceKit

/// The schema that clients of GraphQL see, and how its fields are loaded.
package struct GraphQLCatalogue: Sendable {
  /// What can be asked.
  package let schema: GraphQLSchema
  /// By the numbers that the schema has for them.
  let loads: [GraphQLLoad]

  /// The only one, made when it is first asked for.
  package static let shared: GraphQLCatalogue = {
    var builder = GraphQLBuilder()
    return builder.build()
  }()
}

/// How a field is loaded.
struct GraphQLLoad: Sendable {
  /// The endpoint.
  let operation: String
  /// Whether it writes.
  let isWrite: Bool
  /// The parameters that arguments with other names stand for.
  var parameters: [String: String] = [:]
  /// What is asked for whatever the client says.
  var fixed: [JSONMember] = []
  /// The parameter that is a member of the object that has the field.
  var binding: (parameter: String, member: String)?
  /// How many elements a list has unless the client says so; `nil` for one object.
  var pageSize: Int64?
  /// The member that is all there is in the result.
  var member: String?
}

/// Makes a schema of the endpoints' description, in the order of what is offered.
///
/// | Described as | Is |
/// |---|---|
/// | whole numbers | `Long`, since `Int` has 32 bits; `Int` in requests whose range fits |
/// | maps, any JSON | `JSON` |
/// | words | an enumeration, or `String` if one is no name |
/// | objects without a name | a type named by where they stand |
/// | pages of a list | a connection: `nodes` and `pageInfo` |
/// | what may be left out | may be null |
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
  /// The words of enumerations by name.
  var words: [String: [String]] = [:]
  /// The objects that have a type, which may have yet to be finished.
  var objects: Set<String> = []
  var loads: [GraphQLLoad] = []

  mutating func build() -> GraphQLCatalogue {
    let queries = GraphQLOffer.queries.map { field($0.name, $0.operation, isFinal: $0.isFinal) }
    let mutations = GraphQLOffer.mutations.map { field($0.name, $0.operation) }
    types.append(GraphQLType("Query", .object(queries)))
    types.append(GraphQLType("Mutation", .object(mutations)))
    types += GraphQLEvents.types
    return GraphQLCatalogue(schema: GraphQLSchema(types), loads: loads)
  }

  // MARK: Fields that are endpoints

  private mutating func field(
    _ name: String, _ operation: String, isFinal: Bool = false, link: GraphQLOffer.Link? = nil
  ) -> GraphQLField {
    guard let place = Route.places[operation], let result = Route.all[place].endpoint.result else {
      preconditionFailure("\(operation), which GraphQL offers, has no route for JSON")
    }
    let route = Route.all[place]
    var load = GraphQLLoad(operation: operation, isWrite: route.endpoint.isWrite)
    load.binding = link.map { ($0.parameter, $0.member) }
    let arguments = arguments(of: route, for: name, &load)
    var shape = result
    if case .either(let first, let final) = result {
      shape = isFinal ? final : first
      if isFinal {
        load.fixed.append(JSONMember(key: "consistency", value: .string("final")))
      }
    }
    // What holds nothing but a list is that list.
    if case .named(_, .object(let members)) = shape, members.count == 1,
      case .list = members[0].shape
    {
      load.member = members[0].name
      shape = members[0].shape
    }
    let type = reference(to: shape, of: "", name)
    loads.append(load)
    return GraphQLField(
      name, type.nullable, arguments, from: .load(loads.count - 1), description: route.endpoint.summary)
  }

  // MARK: Results

  private mutating func reference(
    to shape: Shape, of owner: String, _ member: String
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
    case .word(let words): .required(.named(name(of: words, owner + member.capitalizedName)))
    case .list(let inner): .required(.list(reference(to: inner, of: owner, member)))
    case .optional(let inner): reference(to: inner, of: owner, member).nullable
    case .either(let first, _): reference(to: first, of: owner, member)
    case .object(let members): object(owner + member.capitalizedName, members)
    case .named(let title, .object(let members)): object(title, members)
    case .named(let title, let inner): reference(to: inner, of: "", title)
    }
  }

  private mutating func object(_ title: String, _ members: [Shape.Member]) -> GraphQLTypeReference {
    let isPage = members.contains { $0.name == "next" }
    guard isPage, let list = members.first, case .list(let element) = list.shape else {
      let name = GraphQLOffer.titles[title] ?? title
      add(name, members)
      return .required(.named(name))
    }
    // QuestionList gives QuestionsConnection.
    let noun = title.hasSuffix("List") ? String(title.dropLast(4)) + "s" : title
    let name = noun + "Connection"
    if objects.insert(name).inserted {
      let nodes = reference(to: .list(element), of: title, list.name)
      let others = members.filter { $0.name != list.name && $0.name != "next" }
      let fields =
        [
          GraphQLField("nodes", nodes, from: .field(list.name)),
          GraphQLField("pageInfo", .required(.named("PageInfo")), from: .parent),
        ] + others.map { field(for: $0, of: name) }
      types.append(GraphQLType(name, .object(fields)))
    }
    return .required(.named(name))
  }

  private mutating func add(_ name: String, _ members: [Shape.Member]) {
    guard objects.insert(name).inserted else { return }
    let links = GraphQLOffer.links.filter { $0.type == name }
    var fields: [GraphQLField] = []
    for member in members where !links.contains(where: { $0.name == member.name }) {
      fields.append(field(for: member, of: name))
    }
    for link in links { fields.append(field(link.name, link.operation, link: link)) }
    types.append(GraphQLType(name, .object(fields)))
  }

  private mutating func field(for member: Shape.Member, of owner: String) -> GraphQLField {
    let type = reference(to: member.shape, of: owner, member.name)
    return GraphQLField(member.name, member.isOptional ? type.nullable : type)
  }

  /// The enumeration of some words, by the name that they have everywhere or else by their own.
  mutating func name(of words: [String], _ own: String) -> String {
    guard words.allSatisfy(\.isGraphQLName) else { return "String" }
    var name = words.lazy.compactMap { GraphQLOffer.words[$0] }.first ?? own
    if let others = self.words[name], others != words { name = own }
    if self.words.updateValue(words, forKey: name) == nil {
      types.append(GraphQLType(name, .enumeration(words)))
    }
    return name
  }
}

extension ServiceEndpoint {
  /// Whether it changes something.
  fileprivate var isWrite: Bool {
    switch use {
    case .lane, .command: true
    case .node, .nodeOrLedger, .ledger, .control: false
    }
  }
}

extension String {
  /// The name with its first letter in upper case, as types have it.
  var capitalizedName: String { prefix(1).uppercased() + dropFirst() }

  /// Whether it can stand for a word of an enumeration.
  fileprivate var isGraphQLName: Bool {
    guard let first = utf8.first, !(0x30...0x39).contains(first) else { return false }
    return !["true", "false", "null"].contains(self)
      && utf8.allSatisfy { byte in
        let letter = byte | 0x20
        return (0x61...0x7A).contains(letter) || (0x30...0x39).contains(byte) || byte == 0x5F
      }
  }
}
