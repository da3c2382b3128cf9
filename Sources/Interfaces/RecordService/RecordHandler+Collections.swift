internal import SwarmBackend
internal import HandlerKit
internal import Operations
internal import Records
package import ServiceKit
internal import SwarmQueries
package import SwarmState

extension Endpoint<RecordHandler> {
  static let collections: [Endpoint] = [
    TypedEndpoint.defineCollection.erased,
    Endpoint(
      "listCollections", .init(.get, "/v1/collections", sdk: "collections.list"),
      "Lists collections, ordered by name.", policy: .read(of: .swarm).needing(.state),
      problems: [.overloaded, .storageFailed],
      RecordHandler.listCollections),
    Endpoint(
      "getCollection", .init(.get, "/v1/collections/{collection}", sdk: "collections.get"),
      "Returns a collection.", policy: .read(of: .swarm).needing(.state),
      problems: [.notFound, .overloaded, .storageFailed],
      RecordHandler.getCollection),
  ]
}

extension TypedEndpoint<
  RecordHandler, DefinitionRequest, MergedResponse<DefinedCollection, WriteReceipt>
> {
  package static let defineCollection = TypedEndpoint(RecordHandler.defineCollection) {
    Endpoint(
      "defineCollection",
      .init(
        .put, "/v1/collections/{collection}", sdk: "collections.define",
        location: "/v1/collections/"),
      "Creates a collection of records (CRDTs) with a permanent conflict policy.", .agent, .lane,
      policy: .write(quota: .disk).needing(.state),
      problems: [.collectionExists], $0)
  }
}

/// The merge policy of a new collection.
package struct DefinitionRequest: Request {
  var policy = CollectionPolicy.lastWriter

  package init() {}

  package static var title: String? { "CollectionDefinition" }
  package static let fields: [Field<DefinitionRequest>] = [
    Field(
      "policy", .choice(CollectionPolicy.names), \.policy, isRequired: true,
      "The policy that merges concurrent writes to a record.")
  ]
}

/// The response to a definition.
package struct DefinedCollection: DescribedObject {
  let name: String
  let policy: CollectionPolicy

  package var createdID: String? { name }

  package static var title: String? { "CollectionDefined" }
  package static let properties: [Property<DefinedCollection>] = [
    Property("name") { $0.name }, Property("policy") { $0.policy },
  ]
}

extension RecordHandler {
  fileprivate func defineCollection(
    _ request: DefinitionRequest
  ) throws(APIProblem) -> Deferred<MergedResponse<DefinedCollection, WriteReceipt>> {
    // Another node may have acknowledged a definition with another policy.
    let isKnown = backend.lookUp { $0.collection(context.pathParameters[0]) } != nil
    if isKnown { return try define(request) }
    return try shared.catchUp(context).then { () throws(APIProblem) in try define(request) }
  }

  private func define(
    _ request: DefinitionRequest
  ) throws(APIProblem) -> Deferred<MergedResponse<DefinedCollection, WriteReceipt>> {
    let response = DefinedCollection(name: context.pathParameters[0], policy: request.policy)
    let definition = CollectionDefinition(
      name: response.name, policy: response.policy, agent: agent.agent)
    try Self.check(.define(definition))
    if let summary = backend.lookUp({ $0.collection(response.name) }) {
      guard summary.policy == response.policy else {
        throw APIProblem(
          .collectionExists,
          "\(response.name) already has the policy \(summary.policy.name), which cannot be changed;"
            + " use another name")
      }
      return try writing.confirm([OperationID(summary.stamp)], as: [.define(definition)]).map {
        MergedResponse(response, $0)
      }
    }
    return try write([.define(definition)], to: [.collection(response.name)], releasesEarly: true) {
      call throws(APIProblem) in
      try call.define(request)
    } done: {
      .now(MergedResponse(response, $0))
    }
  }

  fileprivate func getCollection() throws(APIProblem) -> Deferred<CollectionRow> {
    let summary = try requireCollection()
    return try readRow(.collection(summary.name), writtenBy: summary.stamp)
  }

  fileprivate func listCollections(
    _ request: NamedPageRequest
  ) throws(APIProblem) -> Deferred<NamedPage<CollectionRow>> {
    try read(.collections(after: request.after ?? "", limit: request.limit + 1)).map { rows in
      NamedPage(Page(rows, limit: request.limit, next: { $0.definition.name }, { $0 }))
    }
  }

  /// Returns the collection in the request's path.
  package func requireCollection() throws(APIProblem) -> CollectionSummary {
    guard let summary = backend.lookUp({ $0.collection(context.pathParameters[0]) }) else {
      throw APIProblem(
        .notFound,
        "collection \"\(context.pathParameters[0].prefix(80))\" not found on this node;"
          + " define it with PUT"
          + " /v1/collections/{collection}, or retry shortly if it was defined on another node")
    }
    return summary
  }
}
