package import JSONText

/// Writes the Markdown reference of the HTTP API from its OpenAPI 3.0 description.
///
/// Everything is described once. An object that only one endpoint uses is listed there, the others
/// at the end; parameters, fields and errors that many endpoints share are listed at the start.
package struct HTTPReference {
  private struct Endpoint {
    let method: String
    let path: String
    let operation: JSONValue

    var body: JSONValue? { operation["requestBody"]?["content"]?.object?.first?.value["schema"] }

    /// The content of successful responses, by status.
    var results: [(status: String, content: JSONMember?)] {
      (operation["responses"]?.object ?? []).filter { $0.key.hasPrefix("2") }
        .map { ($0.key, $0.value["content"]?.object?.first) }
    }
  }

  private let endpoints: [Endpoint]
  private let schemas: [JSONMember]
  private let parameterGroups: [FieldGroup]
  private let fieldGroups: [FieldGroup]
  /// The objects that are listed at the only endpoint that uses them.
  private let inlinedSchemas: Set<String>
  /// The problem types that over a fifth of the endpoints return; not listed per endpoint.
  private let generalProblems: Set<String>
  private var page = MarkdownPage()

  /// The page for a description; the same description yields the same page.
  package static func text(for description: JSONValue) -> String {
    var reference = HTTPReference(description)
    reference.page.heading("HTTP API reference", level: 1)
    for paragraph in introduction { reference.page.paragraph(paragraph) }
    reference.writeResources()
    reference.writeObjects()
    return reference.page.text
  }

  private static let introduction = [
    """
    This page is generated from [openapi.json](openapi.json), which every node serves at \
    `/openapi.json`. Do not edit it: change the endpoint table, and run the tests with \
    `UPDATE_GOLDEN=1`. [Using the HTTP API](api.md) explains conventions and semantics.
    """,
    """
    A name that ends in `?` is optional. A range limits the value of a number, the characters of \
    a string or the items of an array. Endpoints with "Token: none" require one if \
    [reads are restricted](../access.md#restrict-registration-and-reads).
    """,
  ]

  private init(_ description: JSONValue) {
    let endpoints = (description["paths"]?.object ?? []).flatMap { path in
      (path.value.object ?? []).map {
        Endpoint(method: $0.key.uppercased(), path: path.key, operation: $0.value)
      }
    }
    let schemas = description["components"]?["schemas"]?.object ?? []
    self.endpoints = endpoints
    self.schemas = schemas
    parameterGroups = FieldGroup.find(
      FieldGroup.ofParameters, in: endpoints.map { ReferenceField.parameters(of: $0.operation) })
    fieldGroups = FieldGroup.find(
      FieldGroup.ofResponses, in: schemas.map { ReferenceField.properties(of: $0.value) })

    var useCounts: [String: Int] = [:]
    var problems: [String: Int] = [:]
    for endpoint in endpoints {
      let results = endpoint.results.compactMap { $0.content?.value["schema"] }
      let direct = (results + [endpoint.body ?? .null]).flatMap(ReferenceField.alternatives)
      for name in Set(direct.compactMap(ReferenceField.schemaName)) {
        useCounts[name, default: 0] += 1
      }
      for problem in ClientProblem.all(of: endpoint.operation) {
        problems[problem.kind, default: 0] += 1
      }
    }
    let nested = schemas.flatMap { HTTPReference.references(in: $0.value) }
    inlinedSchemas = Set(useCounts.filter { $0.value == 1 }.keys).subtracting(nested)
    generalProblems = Set(problems.filter { $0.value > max(1, endpoints.count / 5) }.keys)
  }

  private static func references(in value: JSONValue) -> [String] {
    if let name = ReferenceField.schemaName(value) { return [name] }
    return (value.object?.map(\.value) ?? value.array ?? []).flatMap(references)
  }

  // MARK: Sections

  private mutating func writeResources() {
    var sections: [(title: String, endpoints: [Endpoint])] = []
    for endpoint in endpoints {
      let sdkName = ClientNames.sdkName(of: endpoint.operation, at: endpoint.path, in: [])
      let title = ClientNames.title(of: sdkName.resource)
      if let index = sections.firstIndex(where: { $0.title == title }) {
        sections[index].endpoints.append(endpoint)
      } else {
        sections.append((title, [endpoint]))
      }
    }
    let titles = ["Common parameters and fields", "Errors"] + sections.map(\.title) + ["Objects"]
    page.paragraph("Contents: \(titles.map { MarkdownPage.link($0) }.joined(separator: ", ")).")
    page.heading(titles[0], level: 2)
    for group in parameterGroups + fieldGroups {
      page.heading(group.title, level: 3)
      page.list(ReferenceField.items(group.fields))
    }
    writeProblems()
    for section in sections {
      page.heading(section.title, level: 2)
      for endpoint in section.endpoints { write(endpoint) }
    }
  }

  private mutating func writeProblems() {
    page.heading("Errors", level: 2)
    page.paragraph(
      """
      An error response is a \(MarkdownPage.link("`Problem`")); see [errors](api.md#errors). \
      Endpoints do not list the general types below.
      """)
    var seen: Set<String> = []
    let problems = endpoints.flatMap { ClientProblem.all(of: $0.operation) }
      .filter { seen.insert($0.kind).inserted }
      .sorted { ($0.status, $0.kind) < ($1.status, $1.kind) }
    let rows = problems.map { problem in
      let scope = generalProblems.contains(problem.kind) ? "yes" : "no"
      return ["`/problems/\(problem.kind)`", problem.status, scope, problem.title]
    }
    page.table(["Type", "Status", "General", "Meaning"], rows)
  }

  private mutating func writeObjects() {
    page.heading("Objects", level: 2)
    for schema in schemas.sorted(by: { $0.key < $1.key }) where !inlinedSchemas.contains(schema.key)
    {
      page.heading("`\(schema.key)`", level: 3)
      page.list(items(of: schema.value))
    }
  }

  // MARK: Endpoints

  private mutating func write(_ endpoint: Endpoint) {
    page.heading("`\(endpoint.method) \(endpoint.path)`", level: 3)
    let summary = MarkdownPage.escaped(endpoint.operation["summary"]?.string ?? "")
    var sentences = [summary, "Token: \(HTTPReference.tokens(of: endpoint.operation))."]
    let (groups, parameters) = FieldGroup.split(
      ReferenceField.parameters(of: endpoint.operation), by: parameterGroups)
    let links = groups.filter { !$0.isImplied }.map(\.link)
    if !links.isEmpty { sentences.append("Accepts \(links.joined(separator: " and ")).") }
    let problems = ClientProblem.all(of: endpoint.operation).map(\.kind)
      .filter { !generalProblems.contains($0) }.map { "`\($0)`" }
    if !problems.isEmpty { sentences.append("Errors: \(problems.joined(separator: ", ")).") }
    page.paragraph(sentences.joined(separator: " "))
    page.list(ReferenceField.items(parameters))
    if let body = endpoint.body { write(body, as: "Request") }
    var written: [JSONMember?] = []
    for (_, content) in endpoint.results where !written.contains(content) {
      written.append(content)
      let statuses = endpoint.results.filter { $0.content == content }.map(\.status)
      let label = "Response \(statuses.joined(separator: " or "))"
      if let content, content.key == "application/json", let schema = content.value["schema"] {
        for shape in ReferenceField.alternatives(schema) { write(shape, as: label) }
      } else {
        page.paragraph("\(label): \(content.map { "`\($0.key)`" } ?? "no content").")
      }
    }
  }

  private mutating func write(_ schema: JSONValue, as label: String) {
    guard let name = ReferenceField.schemaName(schema), inlinedSchemas.contains(name),
      let object = schemas.first(where: { $0.key == name })
    else { return page.paragraph("\(label): \(ReferenceField.type(of: schema)).") }
    page.paragraph("\(label), `\(name)`:")
    page.list(items(of: object.value))
  }

  private func items(of schema: JSONValue) -> [MarkdownPage.Item] {
    let allFields = ReferenceField.properties(of: schema)
    guard !allFields.isEmpty else { return [.init(text: ReferenceField.type(of: schema))] }
    // An object that extends a large one lists only what it adds.
    let base = schemas.filter { !inlinedSchemas.contains($0.key) }
      .map { (name: $0.key, fields: ReferenceField.properties(of: $0.value)) }
      .filter { $0.fields.count >= 8 && $0.fields.count < allFields.count }
      .filter { $0.fields.allSatisfy(allFields.contains) }
      .max { $0.fields.count < $1.fields.count }
    let baseFields = base?.fields ?? []
    let ownFields = allFields.filter { !baseFields.contains($0) }
    let (groups, fields) = FieldGroup.split(ownFields, by: fieldGroups)
    let baseLink = base.map { "fields of " + MarkdownPage.link("`\($0.name)`") }
    let links = ([baseLink] + groups.map(\.link)).compactMap(\.self)
    let shared = links.isEmpty ? [] : ["Also: " + links.joined(separator: ", ")]
    return ReferenceField.items(fields) + shared.map { .init(text: $0) }
  }

  private static func tokens(of operation: JSONValue) -> String {
    let names = ["AgentAuth": "agent", "OperatorAuth": "operator"]
    let choices = (operation["security"]?.array ?? []).map { choice in
      choice.object?.first.map { names[$0.key] ?? $0.key } ?? "none"
    }
    return choices.isEmpty ? "none" : choices.joined(separator: " or ")
  }
}
