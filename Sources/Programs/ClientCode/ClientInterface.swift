internal import JSONText

/// A named group of related operations.
struct ClientResource: Sendable {
  let name: String
  var operations: [ClientOperation]
}

/// An error type of the API.
struct ClientProblem: Sendable {
  /// The last part of its type, such as `already-answered`.
  let kind: String
  let title: String
  let status: String

  /// The name of the generated error class.
  var errorName: String { kind.split(separator: "-").map { String($0).capitalizedFirst }.joined() }

  /// Parses an operation's problems from its response descriptions, which list titles, each with
  /// its type in parentheses.
  static func all(of operation: JSONValue) -> [ClientProblem] {
    (operation["responses"]?.object ?? []).flatMap { response in
      (response.value["description"]?.string ?? "").split(separator: ";").compactMap { part in
        guard let type = part.firstRange(of: "(/problems/") else { return nil }
        let kind = String(part[type.upperBound...].prefix { $0 != ")" })
        let title = String(part[..<type.lowerBound].drop { $0 == " " }.dropLast())
        return ClientProblem(kind: kind, title: title, status: response.key)
      }
    }
  }
}

/// The language-neutral model of an OpenAPI document, from which `ClientCode` generates the SDKs
/// and the HTTP reference.
struct ClientInterface: Sendable {
  /// Response schemas, including nested ones.
  let results: [ClientSchema]
  /// Schemas nested in request bodies.
  let inputs: [ClientSchema]
  let problems: [ClientProblem]
  let resources: [ClientResource]

  /// The values of an error's `kind`, whether a node returns the error or a client raises it.
  var errorKinds: ClientType {
    let kinds = Set(problems.map(\.kind)).union(ClientNames.otherErrorKinds)
    return .enumeration(kinds.sorted())
  }

  /// Reads an OpenAPI 3.0 document.
  init(_ description: JSONValue) {
    var reader = SchemaReader()
    for schema in description["components"]?["schemas"]?.object ?? [] {
      reader.read(schema.value, named: schema.key)
    }
    let schemas = Dictionary(reader.schemas.map { ($0.name, $0) }) { first, _ in
      preconditionFailure("two schemas are called \(first.name)")
    }
    var problems: [ClientProblem] = []
    var resources: [ClientResource] = []
    var bodies: Set<String> = []
    for path in description["paths"]?.object ?? [] {
      for operation in path.value.object ?? [] {
        for problem in ClientProblem.all(of: operation.value)
        where !problems.contains(where: { $0.kind == problem.kind }) {
          problems.append(problem)
        }
        if let body = ClientInterface.bodyName(of: operation.value) { bodies.insert(body) }
        let sdkName = ClientNames.sdkName(of: operation.value, at: path.key, in: resources)
        let variants = ClientOperation.read(
          operation.value, method: operation.key, template: path.key, name: sdkName.name,
          schemas: schemas)
        if let index = resources.firstIndex(where: { $0.name == sdkName.resource }) {
          resources[index].operations += variants
        } else if !variants.isEmpty {
          resources.append(ClientResource(name: sdkName.resource, operations: variants))
        }
      }
    }
    let nested = ClientInterface.nested(of: bodies, in: schemas)
    results = reader.schemas.filter { !bodies.contains($0.name) && !nested.contains($0.name) }
    inputs = reader.schemas.filter { nested.contains($0.name) }
    self.problems = problems.sorted { $0.kind < $1.kind }
    self.resources = resources
  }

  /// The schemas nested in request bodies, at any depth.
  private static func nested(of bodies: Set<String>, in schemas: [String: ClientSchema]) -> Set<
    String
  > {
    var nested: Set<String> = []
    var pending = Array(bodies)
    while let name = pending.popLast() {
      let inner = schemas[name]?.fields.compactMap(\.type.name) ?? []
      pending += inner.filter { nested.insert($0).inserted }
    }
    return nested
  }

  private static func bodyName(of operation: JSONValue) -> String? {
    operation["requestBody"]?["content"]?["application/json"]?["schema"]?["$ref"]?
      .string?.split(separator: "/").last.map(String.init)
  }
}
