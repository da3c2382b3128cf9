internal import LaneStorage
internal import Memories
internal import MemoryCore
internal import MemoryStorage
internal import Primitives
internal import Records
internal import SwarmBackend
internal import Wire

/// The event loop's state of the writes whose texts are committed and being synced.
struct SyncOverlap {
  /// The name of a closure that waits for a commit, for use on another thread.
  struct Listener<Value>: Sendable { fileprivate let number: UInt64 }

  private var attachments: [Attachment] = []
  private var listeners: [UInt64: (any Sendable) -> Void] = [:]
  private var lastNumber: UInt64 = 0

  mutating func listen<Value>(_ body: @escaping (Value) -> Void) -> Listener<Value> {
    lastNumber += 1
    listeners[lastNumber] = { ($0 as? Value).map(body) }
    return Listener(number: lastNumber)
  }

  mutating func remove<Value>(_ listener: Listener<Value>) { listeners[listener.number] = nil }

  /// Returns the texts that the next local cards may refer to.
  mutating func takeAttachments() -> [Attachment] { exchange(&attachments, with: []) }

  fileprivate mutating func add(_ attachment: Attachment, for listener: UInt64) -> (
    (any Sendable) -> Void
  )? {
    attachments = attachments.filter { !$0.isSynced } + [attachment]
    return listeners[listener]
  }
}

extension MemoryWorker.Completion {
  /// Passes `value` to a listener as soon as the cards of a batch can be journaled.
  mutating func announceCommit<Value: Sendable>(
    of batch: ReplicaBatch, _ value: Value, to listener: SyncOverlap.Listener<Value>,
    _ inbox: SwarmInbox
  ) {
    onCommit = {
      let attachment = AttachedTexts.attachment(batch.texts)
      inbox.call { $0.memories?.overlap.add(attachment, for: listener.number)?(value) }
      return attachment
    }
  }
}

/// A write whose texts are in the local store.
private struct StagedWrite<Value: Sendable>: Sendable {
  /// The largest write whose texts are worth writing twice.
  private static var bytesMax: Int { 128 << 10 }
  /// The sync latency below which a probe costs more than it saves.
  private static var slowSyncNanoseconds: UInt64 { 500_000 }

  let value: Value
  let batch: ReplicaBatch
  /// Whether the cards need only the local commit.
  private(set) var isSelfContained = false
  /// The confirmations after which the cards need not wait for the replicas' syncs.
  private(set) var plan: (probe: ReplicaProbe, replicas: [NodeID], count: Int)?

  init(_ staged: (value: Value, payload: ReplicaBatch), isQuorum: Bool, _ engine: MemoryEngine) {
    (value, batch) = staged
    guard let space = batch.texts.first?.space, batch.byteCount <= Self.bytesMax else { return }
    isSelfContained = !batch.needsConfirmation(isQuorum: isQuorum)
    guard !isSelfContained, engine.store.syncNanoseconds >= Self.slowSyncNanoseconds
    else { return }
    var probe = ReplicaProbe(space: space)
    if batch.secrets.isEmpty {
      let keys = engine.directory.space(space)?.keys
      guard
        let key = keys?.first(where: { key in batch.texts.allSatisfy { $0.isEncrypted(to: key) } })
      else { return }
      probe.publicKeys = [key]
    }
    let replicas = engine.replicas(of: space)
    let countsItself = !batch.secrets.isEmpty && engine.replication.isReplica(of: space)
    let required = isQuorum ? replicas.count / 2 + 1 : 1
    plan = (probe, replicas, countsItself ? required - 1 : required)
  }
}

/// Storing a write's texts concurrently with its cards (decision 0055).
extension MemoryReplicator {
  func store<Value: Sendable>(
    _ stage: @escaping @Sendable (MemoryEngine) throws -> (value: Value, payload: ReplicaBatch),
    isQuorum: Bool, until deadline: Instant, onAccepted: @escaping (Value) -> Void,
    completion: @escaping (Result<(Value, ReplicaOutcome), MemoryFault>) -> Void
  ) {
    let listener = overlap.listen(onAccepted)
    consult { engine in
      StagedWrite(try stage(engine), isQuorum: isQuorum, engine)
    } pacing: { [inbox] write, completion in
      completion.skipsSync =
        write.batch.needsConfirmation(isQuorum: isQuorum) && !write.batch.isEmpty
      if write.isSelfContained {
        completion.announceCommit(of: write.batch, write.value, to: listener, inbox)
      }
    } completion: { [self] result in
      overlap.remove(listener)
      switch result {
      case .failure(let fault): completion(.failure(fault))
      case .success(let write):
        replicate(write, isQuorum: isQuorum, until: deadline, onAccepted) {
          completion(.success((write.value, $0)))
        }
      }
    }
  }

  private func replicate<Value>(
    _ write: StagedWrite<Value>, isQuorum: Bool, until deadline: Instant,
    _ onAccepted: @escaping (Value) -> Void,
    completion: @escaping (ReplicaOutcome) -> Void
  ) {
    guard !write.batch.isEmpty else { return completion(.replicated) }
    guard write.batch.needsConfirmation(isQuorum: isQuorum) else {
      replicate(write.batch, isQuorum: false, until: deadline) { _ in }
      return completion(.replicated)
    }
    var isPending = true
    beginWrite(write.batch, isQuorum: isQuorum, until: deadline) { [self] in
      guard let plan = write.plan else { return }
      probe(plan.probe, plan.replicas, count: plan.count, until: deadline) {
        if $0, isPending { onAccepted(write.value) }
      }
    } completion: {
      isPending = false
      completion($0)
    }
  }
}
