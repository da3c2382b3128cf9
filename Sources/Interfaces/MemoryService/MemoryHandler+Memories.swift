internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

struct UseRequest: Request {
  var success = true
  var reward = Millionths(0)
  var latencyMs: UInt64 = 0
  var tokensUsed: UInt64 = 0

  static var title: String? { "MemoryUse" }
  static var acceptsNull: Bool { true }
  static let fields: [Field<UseRequest>] = [
    Field("success", .flag, \.success, isRequired: true, "Whether the memory helped."),
    Field(
      "reward", .signed(-1_000_000...1_000_000), \.reward, defaultValue: "0",
      "The reward of this use, from -1 to 1."),
    Field(
      "latencyMs", .integer(0...(1 << 40)), \.latencyMs, defaultValue: "0",
      "The duration of this use in milliseconds."),
    Field(
      "tokensUsed", .integer(0...(1 << 40)), \.tokensUsed, defaultValue: "0",
      "The number of LLM tokens consumed."),
  ]
}

private struct SupportRequest: Request {
  var supports = true

  static var title: String? { "InsightSupport" }
  static let fields: [Field<SupportRequest>] = [
    Field(
      "supports", .flag, \.supports, isRequired: true, "Whether the agent endorses the insight.")
  ]
}

/// The response to a write about a memory.
struct ChangedMemory: DescribedObject {
  let memory: MemoryID

  static var title: String? { "MemoryNoted" }
  static let properties: [Property<ChangedMemory>] = [Property("id") { $0.memory }]
}

private struct MemoryHistory: DescribedObject {
  let memories: [MemoryView]

  static var title: String? { "MemoryHistory" }
  static let properties: [Property<MemoryHistory>] = [Property("memories") { $0.memories }]
}

extension Endpoint<MemoryHandler> {
  static let memories: [Endpoint] =
    [
      Endpoint(
        "getMemory", .init(.get, "/v1/memories/{memoryId}", sdk: "memories.get"),
        "Returns a memory.", .agent, policy: .read(of: .swarm).needing(.memory),
        problems: [.notFound, .notReady, .overloaded, .storageFailed],
        MemoryHandler.getMemory),
      Endpoint(
        "getMemoryHistory", .init(.get, "/v1/memories/{memoryId}/history", sdk: "memories.history"),
        "Returns the memories that a memory replaced, newest first.", .agent,
        policy: .read(of: .swarm).needing(.memory).large,
        problems: [.notFound, .notReady, .overloaded, .storageFailed],
        MemoryHandler.getMemoryHistory),
      Endpoint(
        "countMemoryUse", .init(.post, "/v1/memories/{memoryId}/uses", sdk: "memories.count"),
        "Records a use of a memory and its result.", .agent, .lane,
        policy: .write(quota: .disk).needing(.memory),
        problems: [.notFound, .notReady, .idempotencyMismatch], MemoryHandler.countMemoryUse),
      Endpoint(
        "supportInsight", .init(.put, "/v1/memories/{memoryId}/support", sdk: "memories.support"),
        "Endorses an insight, or withdraws the endorsement.", .agent, .lane,
        policy: .write(quota: .disk).needing(.memory),
        problems: [.notFound, .notReady, .idempotencyMismatch], MemoryHandler.supportInsight),
    ]
}

extension MemoryHandler {
  typealias MemoryWriteResponse = MergedResponse<ChangedMemory, WriteReceipt>

  func getMemory() throws(APIProblem) -> Deferred<MemoryView> {
    let memory = try context.memoryID()
    let agent = agent.agent
    return try withEngine { try $0.memory(memory, for: agent) }.then { summary throws(APIProblem) in
      try view(summary)
    }
  }

  fileprivate func getMemoryHistory() throws(APIProblem) -> Deferred<MemoryHistory> {
    let memory = try context.memoryID()
    let agent = agent.agent
    let history = try withEngine { engine in
      let card = try engine.memory(memory, for: agent).card
      return try engine.reader(of: card.space).history(of: card, limit: 100)
    }
    return try history.then { summaries throws(APIProblem) in try view(summaries) }.map {
      MemoryHistory(memories: $0)
    }
  }

  // MARK: Uses and endorsements

  fileprivate func countMemoryUse(_ request: UseRequest) throws(APIProblem) -> Deferred<
    MemoryWriteResponse
  > {
    let memory = try context.memoryID()
    let agent = agent.agent
    let requestID = countRequestID(kind: 8)
    return try writeOnce("use", about: memory) { engine in
      let use = MemoryUse(
        agent: agent, space: try engine.memory(memory, for: agent).card.space, memory: memory,
        request: requestID, isSuccess: request.success,
        reward: SignedFraction(request.reward.number),
        milliseconds: request.latencyMs, tokens: request.tokensUsed)
      return [.use(use)]
    }
  }

  fileprivate func supportInsight(_ request: SupportRequest) throws(APIProblem) -> Deferred<
    MemoryWriteResponse
  > {
    let memory = try context.memoryID()
    let agent = agent.agent
    return try writeOnce("support", about: memory) { engine in
      let card = try engine.memory(memory, for: agent).card
      guard card.form == .insight else { throw MemoryEngineFault.notInsight(memory) }
      let support = InsightSupport(
        agent: agent, space: card.space, memory: memory, isSupporting: request.supports)
      return [.support(support)]
    }
  }

  /// Writes the operations about a memory that `make` returns, once for each idempotency key.
  func writeOnce(
    _ action: String, about memory: MemoryID,
    _ make: @escaping @Sendable (MemoryEngine) throws -> [MemoryOperation]
  ) throws(APIProblem) -> Deferred<MemoryWriteResponse> {
    try writeOnce(
      action, about: memory, building: { call throws(APIProblem) in try call.withEngine(make) })
  }

  /// The variant for operations that are built asynchronously.
  func writeOnce(
    _ action: String, about memory: MemoryID,
    building make: @escaping (MemoryHandler) throws(APIProblem) -> Deferred<[MemoryOperation]>
  ) throws(APIProblem) -> Deferred<MemoryWriteResponse> {
    let response = ChangedMemory(memory: memory)
    return try once(action, about: memory.bytes) { call throws(APIProblem) in
      try make(call).then { memoryOperations throws(APIProblem) in
        let operations = memoryOperations.map { SwarmOperation.memory($0) }
        for operation in operations { try Self.check(operation) }
        return try call.write(operations, to: [.memory(memory)], releasesEarly: true) {
          call throws(APIProblem) in
          try call.writeOnce(action, about: memory, building: make)
        } done: {
          .now(MergedResponse(response, $0))
        }
      }
    } replay: {
      .now(MergedResponse(response, $0.receipt))
    }
  }
}
