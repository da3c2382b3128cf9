internal import SwarmBackend
internal import Crypto
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Rejects `null` fields: an accidentally dropped condition would delete more than intended.
private struct ForgetRequest: Request {
  var space: String?
  var conditions = FilterRequest()

  static var title: String? { "ForgetRequest" }
  static let fields: [Field<ForgetRequest>] =
    [
      Field(
        "space", .token(3...36), \.space, defaultValue: "own",
        "The space: a space ID, own or common.")
    ]
    + Field.all(FilterRequest.fields, in: \.conditions)
}

private struct ForgottenView: DescribedObject {
  let count: Int
  let hasMore: Bool

  static var title: String? { "MemoriesForgotten" }
  static let properties: [Property<ForgottenView>] = [
    Property("forgotten", note: "The number of memories deleted, excluding their histories.") {
      $0.count
    },
    Property(
      "more", note: "Whether more memories may match. If true, repeat with a new Idempotency-Key."
    ) {
      $0.hasMore
    },
  ]
}

extension Endpoint<MemoryHandler> {
  static let forgetting: [Endpoint] = [
    Endpoint(
      "forgetMemories", .init(.post, "/v1/memories/forget", sdk: "memories.forgetWhere"),
      "Deletes up to 1,000 memories that match a filter and that the agent may delete.", .agent,
      .lane, policy: .write(quota: .exempt, sessions: .unrestricted),
      problems: [
        .notFound, .forbidden, .notReady, .overloaded, .storageFailed, .idempotencyMismatch,
      ], MemoryHandler.forgetMemories),
    Endpoint(
      "forgetMemory", .init(.delete, "/v1/memories/{memoryId}", sdk: "memories.forget"),
      "Deletes a memory and its history from all replicas.", .agent, .lane,
      policy: .write(quota: .exempt),
      problems: [.notFound, .forbidden, .notReady], MemoryHandler.forgetMemory),
  ]
}

extension MemoryHandler {
  fileprivate typealias ForgetResponse = MergedResponse<ForgottenView, WriteReceipt>

  fileprivate func forgetMemory() throws(APIProblem) -> Deferred<MemoryWriteResponse> {
    let (memory, agent) = (try context.memoryID(), agent.agent)
    return try writeOnce(
      "forget", about: memory,
      building: { call throws(APIProblem) in
        try call.withEngine { engine in
          let summary = try engine.memory(memory, for: agent)
          guard engine.mayRemove(summary.card, agent) else {
            throw MemoryEngineFault.notAuthor(memory)
          }
          return summary
        }.then { summary throws(APIProblem) in
          try call.deletion(of: [summary.textID], in: summary.card.space)
        }.map { plan throws(APIProblem) in
          guard !plan.operations.isEmpty else {
            throw APIProblem(MemoryFault.engine(.unknownMemory(memory)))
          }
          return plan.operations
        }
      })
  }

  fileprivate func forgetMemories(_ request: ForgetRequest) throws(APIProblem) -> Deferred<
    ForgetResponse
  > {
    try requireKeyVersion()
    let filter = try request.conditions.filter()
    let isEmpty = request.conditions.kinds == [] || request.conditions.metadata == "{}"
    guard filter != MemoryFilter(), !isEmpty else {
      throw APIProblem(
        field: "body", rule: "required",
        "requires at least one condition, and none may be empty; DELETE /v1/spaces/{spaceId} erases"
          + " a whole space")
    }
    let (name, agent) = (try SpaceName.read(request.space, field: "space") ?? .own, agent.agent)
    // Salted with the agent's secret, since the conditions are private.
    let body = Blake2b.hash(context.credentials.secret.bytes + context.canonicalBody, .idempotency)
      .bytes
    return try once("forget where", body: body) { call throws(APIProblem) in
      try call.withEngine { engine in
        let space = name.space(of: agent, in: engine.directory)
        try engine.require(.read, of: agent, in: space)
        return (space, engine.isOwner(agent, of: space))
      }.then { space, isOwner throws(APIProblem) in
        var filter = filter
        filter.author = isOwner ? nil : agent
        return try call.forget(matching: filter, in: space)
      }
    } replay: { original in
      let view = ForgottenView(
        count: original.values.first.flatMap { Int($0) } ?? 0,
        hasMore: original.values.last == "true")
      return .now(MergedResponse(view, original.receipt))
    }
  }

  private func forget(matching filter: MemoryFilter, in space: SpaceID) throws(APIProblem)
    -> Deferred<ForgetResponse>
  {
    // At time 0 nothing has expired, so expired texts that are still retained are deleted too.
    try scan(space, filter, for: SpaceResponse.hitsMax, at: 0).then {
      hits, end throws(APIProblem) in
      guard end == nil || !hits.isEmpty else {
        throw APIProblem(
          .notReady, "the search timed out before it covered the whole space; increase timeout",
          retryAfterSeconds: 1)
      }
      return try deletion(of: hits.map(\.memory), in: space).then { plan throws(APIProblem) in
        let hasMore =
          end != nil || plan.count < hits.count || hits.count == SpaceResponse.hitsMax
        let view = ForgottenView(count: plan.count, hasMore: hasMore)
        guard !plan.operations.isEmpty || context.isKeyed else {
          return try confirmExisting([]).map { MergedResponse(view, $0) }
        }
        return try write(
          plan.operations.map { .memory($0) }, to: [], releasesEarly: true,
          result: ["\(view.count)", "\(view.hasMore)"]
        ) { call throws(APIProblem) in
          try call.forget(matching: filter, in: space)
        } done: {
          .now(MergedResponse(view, $0))
        }
      }
    }
  }

  /// Returns the operations that delete memories, and the number of memories covered. Concurrent
  /// versions under the same key are deleted first, or they would become visible; the query for
  /// them has a short timeout.
  private func deletion(
    of memories: [MemoryID], in space: SpaceID
  ) throws(APIProblem) -> Deferred<(operations: [MemoryOperation], count: Int)> {
    let query = SpaceQuery(space, .hidden(by: memories), atMilliseconds: 0)
    let agent = agent.agent
    return try queryReplicas(supportsKeys ? [query] : [], timeout: .seconds(1)).then {
      responses throws(APIProblem) in
      let hiddenIDs = responses.compactMap(\.self).flatMap(\.hits).map(\.memory)
      return try withEngine { engine in
        let plan = try engine.forget(hiddenIDs + memories, in: space, by: agent)
        return (plan.operations, max(0, plan.count - hiddenIDs.count))
      }
    }
  }
}
