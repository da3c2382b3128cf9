internal import Memories
internal import MemoryCore
internal import Operations
internal import Records
internal import ServiceKit

/// Replicating texts before their cards are written, and asking what has been lost.
extension MemoryHandler {
  /// Stores texts on this node with `stage` and replicates its parcel at the request's level. If
  /// no replica has the key, `stage` runs once more with `true`, to use an additional key.
  func replicating<Value: Sendable>(
    renewing: Bool = false,
    _ stage: @escaping @Sendable (MemoryEngine, Bool) throws -> (value: Value, parcel: ReplicaBatch)
  ) throws(APIProblem) -> Deferred<Value> {
    // The lane would refuse the cards, and waiting for room would hold up every read of memories.
    if try memoryBackend().isDiskFull {
      throw APIProblem(
        .storageFailed, "nothing was written: this node's disk is full; try another node")
    }
    return try consult { try stage($0, renewing) }.then { staged throws(APIProblem) in
      try replicate(staged.parcel).then { outcome throws(APIProblem) in
        switch outcome {
        case .replicated: return .now(staged.value)
        case .needsKey where !renewing: return try replicating(renewing: true, stage)
        case .needsKey, .unavailable: throw Self.tooFewReplicas
        }
      }
    }
  }

  /// Replicates a parcel that has its keys, at the request's level.
  func spread(_ parcel: ReplicaBatch) throws(APIProblem) -> Deferred<Void> {
    try replicate(parcel).map { outcome throws(APIProblem) in
      guard outcome == .replicated else { throw Self.tooFewReplicas }
    }
  }

  private func replicate(_ parcel: ReplicaBatch) throws(APIProblem) -> Deferred<ReplicaOutcome> {
    let memories = try memoryBackend()
    let isQuorum = context.options.level > .local
    guard !parcel.isEmpty else { return .now(.replicated) }
    guard parcel.needsConfirmation(isQuorum: isQuorum) else {
      memories.replicate(parcel, isQuorum: false, until: context.deadline) { _ in }
      return .now(.replicated)
    }
    return .later { done in
      memories.replicate(parcel, isQuorum: isQuorum, until: context.deadline) { done(.success($0)) }
    }
  }

  private static var tooFewReplicas: APIProblem {
    APIProblem(
      .notReady,
      "nothing was written: too few replicas of the space stored the content in time; retry, or use"
        + " consistency local",
      pauseSeconds: 1, causes: [.alone, .noQuorum])
  }

  /// Fails unless some node can read each of the memories now.
  func requireReadable(_ summaries: [MemorySummary]) throws(APIProblem) -> Deferred<Void> {
    guard !summaries.isEmpty else { return .now(()) }
    return try view(summaries).map { views throws(APIProblem) in
      guard views.count < summaries.count else { return }
      throw APIProblem(
        .notReady,
        "this was already written, but no reachable node has the content; retry, or write it with a"
          + " new Idempotency-Key",
        pauseSeconds: 1)
    }
  }

  /// What a replica reports as lost of a space, among some memories or among all; `nil` if no
  /// replica can tell at present.
  func loss(
    in space: SpaceID, among memories: [MemoryID] = []
  ) throws(APIProblem) -> Deferred<SpaceResponse?> {
    let question = SpaceQuery(space, .lost(among: memories), atMilliseconds: 0)
    // Older programs cannot decode the question, so only this node is asked.
    guard backend.rules >= SpaceKey.protocolVersion else {
      // A node that cannot tell is the result `nil`.
      return try consult { try? $0.response(question) }
    }
    return try ask([question]).map { $0[0] }
  }

  /// Which of up to 1,000 memories of a space no member has the text or key of.
  func lost(
    among memories: [MemoryID], in space: SpaceID
  ) throws(APIProblem) -> Deferred<Set<MemoryID>> {
    guard !memories.isEmpty else { return .now([]) }
    return try loss(in: space, among: memories).map { Set(($0?.hits ?? []).map(\.memory)) }
  }
}
