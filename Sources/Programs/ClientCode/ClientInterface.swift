internal import JSONText

/// The operations about one thing.
struct ClientResource: Sendable {
  let name: String
  var operations: [ClientOperation]
}

/// A kind of refusal.
struct ClientProblem: Sendable {
  /// The last part of its type, such as `already-answered`.
  let kind: String
  let title: String
  let status: String

  /// The name of the error that stands for it.
  var errorName: String { kind.split(separator: "-").map { String($0).capitalizedFirst }.joined() }

  /// The problems of an operation: its responses list titles, each with its type in brackets.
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
  /// What nodes give, and what it consists of.
  let results: [ClientSchema]
  /// Objects that are parts of what nodes take.
  let inputs: [ClientSchema]
  let problems: [ClientProblem]
  let resources: [ClientResource]

  /// The values of an error's `kind`: those of the nodes, and those that clients raise themselves.
  var errorKinds: ClientType {
    let kinds = Set(problems.map(\.kind)).union(ClientNames.otherErrorKinds)
    return .words(kinds.sorted())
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
        let place = ClientNames.place(of: operation.value, at: path.key, in: resources)
        let forms = ClientOperation.read(
          operation.value, method: operation.key, template: path.key, name: place.name,
          schemas: schemas)
        if let index = resources.firstIndex(where: { $0.name == place.resource }) {
          resources[index].operations += forms
        } else if !forms.isEmpty {
          resources.append(ClientResource(name: place.resource, operations: forms))
        }
      }
    }
    let parts = ClientInterface.parts(of: bodies, in: schemas)
    results = reader.schemas.filter { !bodies.contains($0.name) && !parts.contains($0.name) }
    inputs = reader.schemas.filter { parts.contains($0.name) }
    self.problems = problems.sorted { $0.kind < $1.kind }
    self.resources = resources
  }

  /// The schemas nested in request bodies, at any depth.
  private static func parts(of bodies: Set<String>, in schemas: [String: ClientSchema]) -> Set<
    String
  > {
    var parts: Set<String> = []
    var pending = Array(bodies)
    while let name = pending.popLast() {
      let inner = schemas[name]?.members.compactMap(\.type.name) ?? []
      pending += inner.filter { parts.insert($0).inserted }
    }
    return parts
  }

  private static func bodyName(of operation: JSONValue) -> String? {
    operation["requestBody"]?["content"]?["application/json"]?["schema"]?["$ref"]?
      .string?.split(separator: "/").last.map(String.init)
  }
}
