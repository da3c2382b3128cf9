internal import JSONText

/// An API operation as the SDKs expose it.
struct ClientOperation: Sendable {
  /// The pagination of a list. Clients yield rows one by one and fetch pages transparently.
  struct Pagination: Sendable {
    /// The response field that holds the rows.
    let rows: String
    /// The query parameter that carries the cursor.
    let parameter: String
    /// The field of the last row that serves as the cursor; `nil` if the page has a `next` field.
    let cursorField: String?
    /// The maximum page size.
    let size: Int64
    /// The type of a row.
    let row: ClientType
  }

  /// The name within the resource.
  let name: String
  let summary: String
  let method: String
  /// The path, with parameters in braces.
  let template: String
  /// The path parameters.
  let path: [ClientField]
  /// The query parameters, except those that the SDK sets itself.
  let query: [ClientField]
  /// The fields of the request body; `nil` without one.
  let body: [ClientField]?
  /// Whether an idempotency key makes retries safe.
  let usesIdempotencyKey: Bool
  /// Whether it writes nothing, whatever its method, and so can be retried on any node.
  let isRead: Bool
  /// The names of optional fields that may be passed by position.
  private let positionalNames: [String]
  /// The field with a secret that the client generates and adds to the result.
  let secret: String?
  /// The response type; `nil` for plain text.
  let result: ClientType?
  let pages: Pagination?
  /// Query parameters that this variant of the operation fixes.
  let fixedQuery: [(name: String, value: String)]

  /// The required arguments: path parameters, then required query and body fields.
  var required: [ClientField] {
    path + (query + (body ?? [])).filter(\.isRequired)
  }

  /// The optional arguments.
  var optional: [ClientField] { (query + (body ?? [])).filter { !$0.isRequired } }

  /// The optional arguments that may follow the required ones by position.
  var positional: [ClientField] {
    positionalNames.compactMap { name in optional.first { $0.name == name } }
  }

  /// Parses an operation. One with two response shapes yields two variants, of which the second
  /// reads at consistency level `final`.
  static func read(
    _ operation: JSONValue, method: String, template: String, name: String,
    schemas: [String: ClientSchema]
  ) -> [ClientOperation] {
    var reader = SchemaReader()
    guard let content = successContent(of: operation), content.key != "text/event-stream" else {
      return []
    }
    let schema = content.value["schema"] ?? .null
    let shapes = schema["anyOf"]?.array ?? [schema]
    return shapes.enumerated().map { index, shape in
      let result =
        content.key == "application/json" ? reader.type(of: shape, named: "Result") : nil
      return ClientOperation(
        operation, method: method, template: template, name: index == 0 ? name : name + "Final",
        result: result, schemas: schemas,
        fixedQuery: index == 0 ? [] : [("consistency", "final")], hasVariants: shapes.count > 1)
    }
  }

  private static func successContent(of operation: JSONValue) -> JSONMember? {
    let responses = operation["responses"]?.object ?? []
    return responses.first { $0.key.hasPrefix("2") }?.value["content"]?.object?.first
  }

  private init(
    _ operation: JSONValue, method: String, template: String, name: String, result: ClientType?,
    schemas: [String: ClientSchema], fixedQuery: [(name: String, value: String)], hasVariants: Bool
  ) {
    self.name = name
    self.method = method.uppercased()
    self.template = template
    self.result = result
    self.fixedQuery = fixedQuery
    summary = operation["summary"]?.string ?? ""
    let parameters = operation["parameters"]?.array ?? []
    path = ClientOperation.parameters(parameters, in: "path")
    let query = ClientOperation.parameters(parameters, in: "query")
    let header = ClientOperation.parameters(parameters, in: "header")
    let id = operation["operationId"]?.string ?? ""
    // Every route that changes something honours the header.
    isRead = !header.contains { $0.name == "Idempotency-Key" }
    usesIdempotencyKey = !isRead && !ClientNames.keyedPerNode.contains(id)
    positionalNames = ClientNames.positional[id] ?? []
    let bodyName = operation["requestBody"]?["content"]?["application/json"]?["schema"]?["$ref"]?
      .string?.split(separator: "/").last
    body = bodyName.flatMap { schemas[String($0)]?.fields }
    let fields = result?.name.flatMap { schemas[$0]?.fields } ?? []
    secret = ["apiKey", "adminToken"].first { [body] name in
      [body ?? [], fields].allSatisfy { $0.contains { $0.name == name } }
    }
    let size = parameters.first { $0["name"]?.string == "limit" }?["schema"]?["maximum"]?.integer
    let pages = size.flatMap {
      ClientOperation.pages(of: fields, size: $0, query: query, schemas: schemas)
    }
    self.pages = pages
    // The caller of a paginated method may set only the starting point.
    let pagingNames =
      pages.map { $0.parameter == "from" ? ["limit"] : ["limit", $0.parameter] } ?? []
    let hiddenNames = ["timeout"] + pagingNames + fixedQuery.map(\.name)
    self.query = query.filter { !hiddenNames.contains($0.name) }
      .map { hasVariants ? ClientOperation.withoutFinal($0) : $0 }
  }

  /// Removes the level `final` from a parameter, since its result belongs to the other variant.
  private static func withoutFinal(_ parameter: ClientField) -> ClientField {
    guard parameter.name == "consistency", case .enumeration(let levels) = parameter.type else {
      return parameter
    }
    return ClientField(
      name: parameter.name, type: .enumeration(levels.filter { $0 != "final" }),
      isRequired: parameter.isRequired, summary: parameter.summary)
  }

  private static func parameters(_ parameters: [JSONValue], in location: String) -> [ClientField] {
    var reader = SchemaReader()
    return parameters.filter { $0["in"]?.string == location }.compactMap { parameter in
      guard let name = parameter["name"]?.string, let schema = parameter["schema"] else {
        return nil
      }
      return ClientField(
        name: name, type: reader.type(of: schema, named: name),
        isRequired: parameter["required"]?.bool == true,
        summary: parameter["description"]?.string ?? "")
    }
  }

  /// Returns the pagination of a response with these fields, if it is a list: the rows are its only
  /// array, and the cursor is its `next` field or the first field of a row.
  private static func pages(
    of fields: [ClientField], size: Int64, query: [ClientField],
    schemas: [String: ClientSchema]
  ) -> Pagination? {
    let lists = fields.compactMap { field -> (name: String, row: ClientType)? in
      if case .list(let row) = field.type { (field.name, row) } else { nil }
    }
    let parameter = query.first { ["cursor", "after", "from"].contains($0.name) }
    guard lists.count == 1, let parameter else { return nil }
    // A long poll has no last page, and its caller keeps the cursor.
    guard !query.contains(where: { $0.name == "waitSeconds" }) else { return nil }
    let cursorField = lists[0].row.name.flatMap { schemas[$0]?.fields.first?.name }
    guard fields.contains(where: { $0.name == "next" }) || cursorField != nil else { return nil }
    return Pagination(
      rows: lists[0].name, parameter: parameter.name,
      cursorField: fields.contains { $0.name == "next" } ? nil : cursorField, size: size,
      row: lists[0].row)
  }
}

extension ClientOperation {
  /// Options of a deletion that do not select what it removes.
  private static let deletionOptions: Set = ["after", "consistency", "force", "priority"]

  /// The names of the optional arguments without which the operation deletes or overwrites more, or
  /// something else. An SDK rejects a null one, which it would otherwise omit.
  var conditions: [String] {
    let deletes = method == "DELETE" || template == "/v1/memories/forget"
    return optional.map(\.name).filter {
      deletes ? !Self.deletionOptions.contains($0) : $0 == "ifVersion"
    }
  }
}
