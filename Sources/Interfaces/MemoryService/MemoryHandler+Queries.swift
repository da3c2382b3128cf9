internal import SwarmBackend
internal import FeedCore
internal import Memories
internal import MemoryCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmState

/// Engine access and replica queries that the memory endpoints share.
extension MemoryHandler {
  /// Returns the memory backend, or throws if the node has none running.
  func memoryBackend() throws(APIProblem) -> any MemoryBackend {
    guard let memories else {
      throw APIProblem(.notReady, "this node's memories are not open; retry", retryAfterSeconds: 1)
    }
    return memories
  }

  /// Runs `work` on the engine's thread.
  func withEngine<Value: Sendable>(
    _ work: @escaping @Sendable (MemoryEngine) throws -> Value
  ) throws(APIProblem) -> Deferred<Value> {
    let memories = try memoryBackend()
    return .later { done in
      memories.withEngine(work) { done($0.mapError(APIProblem.init)) }
    }
  }

  /// Sends each query to a replica of its space that has reached the client's position. The timeout
  /// shortens the request's deadline.
  func queryReplicas(
    _ queries: [SpaceQuery], timeout: TimeSpan? = nil
  ) throws(APIProblem) -> Deferred<[SpaceResponse?]> {
    let memories = try memoryBackend()
    var position = context.position.limited(to: .lanes)
    // A request that has caught up must not then read from a replica that has not.
    if context.options.level > .local, backend.isCurrent(since: context.start) {
      position.join(backend.durablePosition)
    }
    var queries = queries
    for index in queries.indices { queries[index].position = position }
    let deadline = timeout.map { min(context.deadline, backend.now + $0) } ?? context.deadline
    return .later { done in
      memories.queryReplicas(queries, until: deadline) { done(.success($0)) }
    }
  }

  /// Sends one query, and fails if no replica responds.
  func queryReplicas(_ query: SpaceQuery) throws(APIProblem) -> Deferred<SpaceResponse> {
    try queryReplicas([query]).map { responses throws(APIProblem) in
      guard let response = responses[0] else { throw Self.noReachableReplica }
      return response
    }
  }

  static var noReachableReplica: APIProblem {
    APIProblem(.notReady, "no replica of the space is reachable", retryAfterSeconds: 2)
  }

  /// Resolves a space name, if the agent may read the space.
  func readableSpace(_ name: SpaceName) throws(APIProblem) -> Deferred<SpaceID> {
    let agent = agent.agent
    return try withEngine { engine in
      let space = name.space(of: agent, in: engine.directory)
      try engine.require(.read, of: agent, in: space)
      return space
    }
  }

  /// Returns the views of hits, in order. Omits memories that this node has not received yet or
  /// that are in none of the spaces: IDs from a replica are untrusted.
  func view(_ hits: [SpaceHit], in spaces: [SpaceID]) throws(APIProblem) -> Deferred<
    [MemoryView]
  > {
    try summaries(of: hits, in: spaces).then { summaries throws(APIProblem) in
      try requireViews(of: summaries.compactMap(\.self))
    }
  }

  /// Returns the summary of each hit; `nil` for a deleted memory.
  func summaries(
    of hits: [SpaceHit], in spaces: [SpaceID]
  ) throws(APIProblem) -> Deferred<[MemorySummary?]> {
    try withEngine { try $0.summaries(of: hits, in: spaces) }
  }

  /// Returns memories with their texts, or fails if no replica responds.
  func requireViews(of summaries: [MemorySummary]) throws(APIProblem) -> Deferred<[MemoryView]> {
    try texts(of: summaries).then { result throws(APIProblem) in
      guard result.allResponded || !result.texts.isEmpty else { throw Self.noReachableReplica }
      return try views(of: summaries, result.texts)
    }
  }

  /// Returns memories with their texts, in order, omitting those whose texts are unavailable.
  func view(_ summaries: [MemorySummary]) throws(APIProblem) -> Deferred<[MemoryView]> {
    try texts(of: summaries).then { result throws(APIProblem) in
      try views(of: summaries, result.texts)
    }
  }

  /// Parses texts; beyond 128 KiB, which can take 10 ms, on the engine's thread.
  private func views(
    of summaries: [MemorySummary], _ texts: [MemoryID: [UInt8]]
  ) throws(APIProblem) -> Deferred<[MemoryView]> {
    let parse = { @Sendable in
      summaries.compactMap { summary in
        texts[summary.textID].map {
          MemoryView(summary: summary, content: MemoryContent(stored: $0))
        }
      }
    }
    guard texts.values.reduce(0, { $0 + $1.count }) > 128 << 10 else { return .now(parse()) }
    return try withEngine { _ in parse() }
  }

  /// Returns the texts of memories by their `textID`, and whether a replica of each space
  /// responded.
  func texts(
    of summaries: [MemorySummary]
  ) throws(APIProblem) -> Deferred<(texts: [MemoryID: [UInt8]], allResponded: Bool)> {
    let now = backend.wallMilliseconds
    var queries: [SpaceQuery] = []
    for space in Set(summaries.map(\.card.space)).sorted() {
      // Each response must fit in one peer message.
      var memories: [MemoryID] = []
      var byteCount = 0
      for summary in summaries where summary.card.space == space {
        if byteCount + summary.textByteCount > ReplicaBatch.textBytesMax
          || memories.count == ReplicaFetch.countMax
        {
          queries.append(SpaceQuery(space, .texts(memories), atMilliseconds: now))
          memories = []
          byteCount = 0
        }
        memories.append(summary.textID)
        byteCount += summary.textByteCount
      }
      queries.append(SpaceQuery(space, .texts(memories), atMilliseconds: now))
    }
    return try queryReplicas(queries).map { responses in
      var texts: [MemoryID: [UInt8]] = [:]
      for hit in responses.compactMap(\.self).flatMap(\.hits) {
        texts[hit.memory] = hit.text
      }
      return (texts, responses.allSatisfy { $0 != nil })
    }
  }

  /// Returns one memory with its text, or fails if the text is lost or unavailable.
  func view(_ summary: MemorySummary) throws(APIProblem) -> Deferred<MemoryView> {
    try view([summary]).then { views throws(APIProblem) in
      if let view = views.first { return .now(view) }
      return try lost(among: [summary.textID], in: summary.card.space).map {
        lost throws(APIProblem) -> MemoryView in
        guard lost.isEmpty else {
          throw APIProblem(
            .notReady,
            "this memory is lost: no node has its content or key; import it again, or delete it",
            retryAfterSeconds: 3_600
          ).with("lost", true)
        }
        throw APIProblem(
          .notReady, "no reachable node has the content of this memory", retryAfterSeconds: 1)
      }
    }
  }

  /// Returns the ID that deduplicates retries of a use or an observation.
  func countRequestID(kind: UInt8) -> CountRequestID {
    writing.creation(scope: agent.agent.bytes, kind: kind).identifier()
  }
}
