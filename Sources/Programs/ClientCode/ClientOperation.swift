internal import JSONText

/// An operation of the interface, as clients offer it.
struct ClientOperation: Sendable {
  /// How a list goes on: rows are given one by one, pages are fetched behind the scenes.
  struct Pages: Sendable {
    /// The member that has the rows.
    let rows: String
    /// The query parameter that says where to go on.
    let parameter: String
    /// The member of the last row that says it; `nil` when the page itself does.
    let mark: String?
    /// The most rows that a page may have.
    let size: Int64
    /// What a row is.
    let row: ClientType
  }

  /// The name within the resource.
  let name: String
  let summary: String
  let method: String
  /// The path, with parameters in braces.
  let template: String
  /// What the path names.
  let path: [ClientMember]
  /// What the query may have besides what the client sees to.
  let query: [ClientMember]
  /// What the body has; `nil` without one.
  let body: [ClientMember]?
  /// Whether a key makes repeating it safe.
  let takesKey: Bool
  /// Whether it writes nothing, whatever its method, and so can be retried on any node.
  let isRead: Bool
  /// The names of optional members that may be passed by position.
  private let positionalNames: [String]
  /// The member that is a secret which the client makes, and tells with the result.
  let secret: String?
  /// What it gives; `nil` for plain text.
  let result: ClientType?
  let pages: Pages?
  /// Query parameters that this form of the operation fixes.
  let fixed: [(name: String, value: String)]

  /// What a caller must give: what the path names, then what is required elsewhere.
  var required: [ClientMember] {
    path + (query + (body ?? [])).filter(\.isRequired)
  }

  /// What a caller may give besides.
  var optional: [ClientMember] { (query + (body ?? [])).filter { !$0.isRequired } }

  /// The optional members that may follow the required ones by position.
  var positional: [ClientMember] {
    positionalNames.compactMap { name in optional.first { $0.name == name } }
  }

  /// Reads an operation. One that gives either of two shapes is two: the second asks for what is
  /// final.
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
    return shapes.enumerated().map { place, shape in
      let result =
        content.key == "application/json" ? reader.type(of: shape, named: "Result") : nil
      return ClientOperation(
        operation, method: method, template: template, name: place == 0 ? name : name + "Final",
        result: result, schemas: schemas,
        fixed: place == 0 ? [] : [("consistency", "final")], isOneOfTwo: shapes.count > 1)
    }
  }

  private static func successContent(of operation: JSONValue) -> JSONMember? {
    let responses = operation["responses"]?.object ?? []
    return responses.first { $0.key.hasPrefix("2") }?.value["content"]?.object?.first
  }

  private init(
    _ operation: JSONValue, method: String, template: String, name: String, result: ClientType?,
    schemas: [String: ClientSchema], fixed: [(name: String, value: String)], isOneOfTwo: Bool
  ) {
    self.name = name
    self.method = method.uppercased()
    self.template = template
    self.result = result
    self.fixed = fixed
    summary = operation["summary"]?.string ?? ""
    let parameters = operation["parameters"]?.array ?? []
    path = ClientOperation.parameters(parameters, in: "path")
    let query = ClientOperation.parameters(parameters, in: "query")
    let header = ClientOperation.parameters(parameters, in: "header")
    let id = operation["operationId"]?.string ?? ""
    // Every route that changes something honours the header.
    isRead = !header.contains { $0.name == "Idempotency-Key" }
    takesKey = !isRead && !ClientNames.keyedPerNode.contains(id)
    positionalNames = ClientNames.positional[id] ?? []
    let bodyName = operation["requestBody"]?["content"]?["application/json"]?["schema"]?["$ref"]?
      .string?.split(separator: "/").last
    body = bodyName.flatMap { schemas[String($0)]?.members }
    let members = result?.name.flatMap { schemas[$0]?.members } ?? []
    secret = ["apiKey", "adminToken"].first { [body] name in
      [body ?? [], members].allSatisfy { $0.contains { $0.name == name } }
    }
    let size = parameters.first { $0["name"]?.string == "limit" }?["schema"]?["maximum"]?.integer
    let pages = size.flatMap {
      ClientOperation.pages(of: members, size: $0, query: query, schemas: schemas)
    }
    self.pages = pages
    // Who reads page by page says at most where to begin.
    let own = pages.map { $0.parameter == "from" ? ["limit"] : ["limit", $0.parameter] } ?? []
    self.query = query.filter { parameter in
      !(parameter.name == "timeout" || isOneOfTwo && parameter.name == "consistency")
        && !own.contains(parameter.name)
    }
  }

  private static func parameters(_ parameters: [JSONValue], in place: String) -> [ClientMember] {
    var reader = SchemaReader()
    return parameters.filter { $0["in"]?.string == place }.compactMap { parameter in
      guard let name = parameter["name"]?.string, let schema = parameter["schema"] else {
        return nil
      }
      return ClientMember(
        name: name, type: reader.type(of: schema, named: name),
        isRequired: parameter["required"]?.bool == true,
        note: parameter["description"]?.string ?? "")
    }
  }

  /// How an answer with these members goes on, if it is a list: its rows are its only array, and it
  /// says what comes next, or that more does.
  private static func pages(
    of members: [ClientMember], size: Int64, query: [ClientMember],
    schemas: [String: ClientSchema]
  ) -> Pages? {
    let lists = members.compactMap { member -> (name: String, row: ClientType)? in
      if case .list(let row) = member.type { (member.name, row) } else { nil }
    }
    let parameter = query.first { ["cursor", "after", "from"].contains($0.name) }
    guard lists.count == 1, let parameter else { return nil }
    // A long poll has no last page, and its caller keeps the cursor.
    guard !query.contains(where: { $0.name == "waitSeconds" }) else { return nil }
    let mark = lists[0].row.name.flatMap { schemas[$0]?.members.first?.name }
    guard members.contains(where: { $0.name == "next" }) || mark != nil else { return nil }
    return Pages(
      rows: lists[0].name, parameter: parameter.name,
      mark: members.contains { $0.name == "next" } ? nil : mark, size: size, row: lists[0].row)
  }
}
