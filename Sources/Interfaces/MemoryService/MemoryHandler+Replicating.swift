internal import SwarmBackend
internal import Memories
internal import MemoryCore
internal import Operations
internal import Records
internal import ServiceKit

/// Replication of texts, and queries for lost memories.
extension MemoryHandler {
  /// Stores texts on this node with `stage` and replicates its batch at the request's level. If no
  /// replica has the key, `stage` runs once more with `true`, to use an additional key.
  func replicating<Value: Sendable>(renewing: Bool = false, _ stage: @escaping Staging<Value>)
    throws(APIProblem) -> Deferred<Value>
  {
    try replicating(renewing: renewing, overlaps: false, stage) { .now($0) }
  }

  /// A function that stores texts, with an additional key if its flag is set.
  typealias Staging<Value> =
    @Sendable (MemoryEngine, Bool) throws -> (value: Value, payload: ReplicaBatch)

  /// Also writes the cards; with `overlaps`, possibly while the texts are being synced.
  func replicating<Value: Sendable, Output>(
    renewing: Bool = false, overlaps: Bool, _ stage: @escaping Staging<Value>,
    writeCards: @escaping (Value) throws(APIProblem) -> Deferred<Output>
  ) throws(APIProblem) -> Deferred<Output> {
    let memories = try memoryBackend()
    let isQuorum = context.options.level > .local
    // The lane would reject the cards, and waiting for free space would block every read of
    // memories.
    if memories.isDiskFull {
      throw APIProblem(
        .storageFailed, "nothing was written: this node's disk is full; try another node")
    }
    return .later { done in
      var cards: (() throws(APIProblem) -> Deferred<Output>)?
      memories.store({ try stage($0, renewing) }, isQuorum: isQuorum, until: context.deadline) {
        value in
        if overlaps { cards = Deferred.start { () throws(APIProblem) in try writeCards(value) } }
      } completion: { result in
        Deferred.run(done) { () throws(APIProblem) in
          switch (result, cards) {
          case (.success((_, .replicated)), let cards?): return try cards()
          // A replica has confirmed the key, and then not responded; the text is on this disk.
          case (.success((_, .needsKey)), let cards?) where !isQuorum: return try cards()
          case (_, let cards?):
            return try cards().map { _ throws(APIProblem) in throw writing.abandon() }
          case (.failure(let fault), nil): throw APIProblem(fault)
          case (.success((let value, .replicated)), nil): return try writeCards(value)
          case (.success((_, .needsKey)), nil) where !renewing:
            return try replicating(renewing: true, stage).then(writeCards)
          case (.success, nil): throw Self.tooFewReplicas
          }
        }
      }
    }
  }

  /// Fails unless the texts of an earlier attempt at another node have reached the request's level.
  func requireLevel(of summaries: [MemorySummary]) throws(APIProblem) -> Deferred<Void> {
    guard let space = summaries.first?.card.space, context.options.level > .local else {
      return .now(())
    }
    let memories = try memoryBackend()
    return .later { done in
      memories.confirmMajority(has: summaries.map(\.textID), in: space, until: context.deadline) {
        done($0 ? .success(()) : .failure(writing.abandon()))
      }
    }
  }

  /// Replicates a batch that includes its keys at the request's consistency level, or fails.
  func requireReplicated(_ batch: ReplicaBatch) throws(APIProblem) -> Deferred<Void> {
    try replicate(batch).map { outcome throws(APIProblem) in
      guard outcome == .replicated else { throw Self.tooFewReplicas }
    }
  }

  private func replicate(_ batch: ReplicaBatch) throws(APIProblem) -> Deferred<ReplicaOutcome> {
    let memories = try memoryBackend()
    let isQuorum = context.options.level > .local
    guard !batch.isEmpty else { return .now(.replicated) }
    guard batch.needsConfirmation(isQuorum: isQuorum) else {
      memories.replicate(batch, isQuorum: false, until: context.deadline) { _ in }
      return .now(.replicated)
    }
    return .later { done in
      memories.replicate(batch, isQuorum: isQuorum, until: context.deadline) { done(.success($0)) }
    }
  }

  private static var tooFewReplicas: APIProblem {
    APIProblem(
      .notReady,
      "nothing was written: too few replicas of the space stored the content in time; retry, or use"
        + " consistency local",
      retryAfterSeconds: 1, causes: [.alone, .noQuorum])
  }

  /// Fails unless some node can read each of the memories now.
  func requireReadable(_ summaries: [MemorySummary]) throws(APIProblem) -> Deferred<Void> {
    guard !summaries.isEmpty else { return .now(()) }
    return try view(summaries).map { views throws(APIProblem) in
      guard views.count < summaries.count else { return }
      context.progress?.recordWrite()
      throw APIProblem(
        .notReady,
        "this was already written, but no reachable node has the content; retry, or write it with a"
          + " new Idempotency-Key",
        retryAfterSeconds: 1)
    }
  }

  /// Returns a replica's report of lost memories, among the given ones or all of the space; `nil`
  /// if no replica can determine them now.
  func lossReport(
    in space: SpaceID, among memories: [MemoryID] = []
  ) throws(APIProblem) -> Deferred<SpaceResponse?> {
    let query = SpaceQuery(space, .lost(among: memories), atMilliseconds: 0)
    return try queryReplicas([query]).map { $0[0] }
  }

  /// Returns those of up to 1,000 memories whose text or key no member has.
  func lost(
    among memories: [MemoryID], in space: SpaceID
  ) throws(APIProblem) -> Deferred<Set<MemoryID>> {
    guard !memories.isEmpty else { return .now([]) }
    return try lossReport(in: space, among: memories).map { Set(($0?.hits ?? []).map(\.memory)) }
  }
}
