internal import GraphQLText
internal import JSONText
internal import ServiceKit

/// The mapping of request fields to GraphQL arguments.
extension GraphQLBuilder {
  /// Returns the arguments of an endpoint's field: its path parameters, body and query parameters.
  /// For a list, `limit` and `cursor` form `pagination`, and the rest form `filters`.
  mutating func arguments(
    of route: Route, for field: String, _ resolver: inout GraphQLResolver
  ) -> [GraphQLInput] {
    var arguments: [GraphQLInput] = []
    for part in route.path {
      let parameter: String
      switch part {
      case .literal: continue
      case .name(let name), .names(let name), .rest(let name): parameter = name
      }
      if parameter == resolver.binding?.parameter { continue }
      let isID = parameter.hasSuffix("Id")
      var name = parameter
      // A resource's own ID is `id`: `question(id:)`, but `consensus(questionId:)`.
      if isID, !resolver.isWrite, field.lowercased().hasSuffix(parameter.dropLast(2).lowercased()) {
        name = "id"
        resolver.parameters[name] = parameter
      }
      arguments.append(GraphQLInput(name, .required(.named(isID ? "ID" : "String"))))
    }
    if let body = route.endpoint.body {
      arguments.append(GraphQLInput("body", .required(.named(object(body)))))
    }
    // A query could multiply a wait by the number of its fields.
    var hidden = ["waitMilliseconds"]
    // Final results have separate fields, and `X-Consistency` applies to a query's nested ones too.
    if route.endpoint.needsQuorum, !route.endpoint.isWrite { hidden.append("consistency") }
    let rules = route.endpoint.query.fields.filter { !hidden.contains($0.name) }
    let cursor = rules.first { $0.name == "cursor" || $0.name == "after" }
    let period = rules.filter { ["start", "end"].contains($0.name) }
    if let cursor, let limit = rules.first(where: { $0.name == "limit" }) {
      resolver.pageSize = limit.defaultValue.flatMap { Int64($0) } ?? 1
      resolver.parameters["cursor"] = cursor.name
      arguments += pageArguments(rules.filter { ![cursor.name, "limit"].contains($0.name) }, field)
    } else if period.count == 2 {
      arguments.append(GraphQLInput("dateRange", .named(object(ObjectRule("DateRange", period)))))
    } else {
      arguments += rules.map { input($0, of: field.capitalizedName) }
    }
    if resolver.isWrite {
      arguments.append(
        GraphQLInput(
          "idempotencyKey", .named("String"),
          description: "A client-chosen key for this write. Send the same key with every retry."))
    }
    return arguments
  }

  private mutating func pageArguments(_ filters: [FieldRule], _ field: String) -> [GraphQLInput] {
    if objectNames.insert("Pagination").inserted {
      let inputs = [
        GraphQLInput(
          "limit", .named("Int"), defaultValue: "20",
          description: "The maximum page size, from 1 to 100."),
        GraphQLInput(
          "cursor", .named("String"), description: "The endCursor of the previous page."),
      ]
      types.append(GraphQLType("Pagination", .input(inputs)))
    }
    let page = GraphQLInput("pagination", .named("Pagination"))
    guard !filters.isEmpty else { return [page] }
    // List fields have plural names.
    let noun = field.hasSuffix("s") ? String(field.dropLast()) : field
    let name = noun.capitalizedName + "Filters"
    if objectNames.insert(name).inserted {
      types.append(GraphQLType(name, .input(filters.map { input($0, of: name) })))
    }
    return [GraphQLInput("filters", .named(name)), page]
  }

  private mutating func object(_ rule: ObjectRule) -> String {
    if objectNames.insert(rule.name).inserted {
      types.append(GraphQLType(rule.name, .input(rule.fields.map { input($0, of: rule.name) })))
    }
    return rule.name
  }

  private mutating func input(_ rule: FieldRule, of owner: String) -> GraphQLInput {
    let type = reference(to: rule.kind, owner + rule.name.capitalizedName)
    return GraphQLInput(
      rule.name, rule.isRequired ? .required(type) : type, defaultValue: rule.defaultValue,
      description: rule.note)
  }

  private mutating func reference(
    to kind: FieldRule.Kind, _ defaultName: String
  ) -> GraphQLTypeReference {
    switch kind {
    case .line, .name, .text, .output, .exact, .bytes, .base64, .token, .scalar: .named("String")
    case .choice(let words), .openChoice(let words): .named(name(of: words, defaultName))
    case .choices(let words): .list(.required(.named(name(of: words, defaultName))))
    case .lines: .list(.required(.named("String")))
    case .integer(let range):
      .named(
        range.lowerBound >= Int64(Int32.min) && range.upperBound <= Int64(Int32.max)
          ? "Int" : "Long")
    case .decimal, .signed: .named("Float")
    case .json: .named("JSON")
    case .flag: .named("Boolean")
    case .identifier: .named("ID")
    case .timestamp, .date: .named("DateTime")
    case .objects(let rule, _): .list(.required(.named(object(rule))))
    }
  }
}
