internal import OperationCore
internal import Records
internal import SwarmQueries

extension Endpoint {
  static let collections: [Endpoint] = [
    Endpoint(
      "defineCollection",
      "Creates a collection of records (CRDTs) with a permanent conflict policy.", .agent, .lane,
      problems: [.collectionExists], RequestContext.defineCollection),
    Endpoint(
      "listCollections", "Lists collections, ordered by name.",
      problems: [.overloaded, .storageFailed], RequestContext.listCollections),
    Endpoint(
      "getCollection", "Returns a collection.", problems: [.notFound, .overloaded, .storageFailed],
      RequestContext.getCollection),
  ]
}

private struct DefinitionRequest: Request {
  var policy = CollectionPolicy.lastWriter

  static var title: String? { "CollectionDefinition" }
  static let fields: [Field<DefinitionRequest>] = [
    Field(
      "policy", .word(CollectionPolicy.names), \.policy, isRequired: true,
      "The policy that merges concurrent writes to a record.")
  ]
}

private struct DefinedCollection: DescribedObject {
  let name: String
  let policy: CollectionPolicy

  var newName: String? { name }

  static var title: String? { "CollectionDefined" }
  static let properties: [Property<DefinedCollection>] = [
    Property("name") { $0.name }, Property("policy") { $0.policy },
  ]
}

extension RequestContext {
  fileprivate func defineCollection(
    _ request: DefinitionRequest
  ) throws(APIProblem) -> Deferred<MergedResponse<DefinedCollection, WriteReceipt>> {
    let defined = DefinedCollection(name: names[0], policy: request.policy)
    let definition = CollectionDefinition(
      name: defined.name, policy: defined.policy, agent: agent.agent)
    try RequestContext.check(.define(definition))
    if let known = backend.collection(defined.name) {
      guard known.policy == defined.policy else {
        throw APIProblem(
          .collectionExists,
          "\(defined.name) already has the policy \(known.policy.name), which cannot be changed;"
            + " use another name")
      }
      return try confirm([OperationID(known.stamp)]).map { MergedResponse(defined, $0) }
    }
    return try write([.define(definition)], to: [.collection(defined.name)], releasesEarly: true) {
      call throws(APIProblem) in
      try call.defineCollection(request)
    } done: {
      .now(MergedResponse(defined, $0))
    }
  }

  fileprivate func getCollection() throws(APIProblem) -> Deferred<CollectionRow> {
    let known = try knownCollection()
    return try readRow(.collection(known.name), writtenBy: known.stamp)
  }

  fileprivate func listCollections(
    _ request: NamedPageRequest
  ) throws(APIProblem) -> Deferred<NamedPage<CollectionRow>> {
    try read(.collections(after: request.after ?? "", limit: request.limit + 1)).map { rows in
      NamedPage(Page(rows, limit: request.limit, next: { $0.definition.name }, { $0 }))
    }
  }

  /// The collection that the request is about.
  func knownCollection() throws(APIProblem) -> CollectionSummary {
    guard let known = backend.collection(names[0]) else {
      throw APIProblem(
        .notFound,
        "collection \"\(names[0].prefix(80))\" not found on this node; define it with PUT"
          + " /v1/collections/{collection}, or retry shortly if it was defined on another node")
    }
    return known
  }
}
