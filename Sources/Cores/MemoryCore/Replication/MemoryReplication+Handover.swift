internal import CoreKit
internal import Primitives
package import Records

/// The state of moving surplus: texts and keys of spaces that this node does not replicate.
struct Handover: Sendable {
  /// The maximum number of concurrent handovers.
  static let activeMax = 8

  /// One batch in flight to the replicas.
  struct Batch: Sendable {
    let number: UInt64
    let payload: ReplicaBatch
    var deliveries = SortedMap<NodeID, Delivery>()
  }

  var surplus: Set<SpaceID> = []
  /// The spaces that remain in the current pass.
  var queue: [SpaceID] = []
  /// The start of the next pass.
  var due: Instant?
  var activeBatches = SortedMap<SpaceID, Batch>()

  var nextDeadline: Instant? { queue.isEmpty ? due : nil }
}

/// Handover: surplus is copied to the replicas and then deleted (R2).
extension MemoryReplication {
  /// The interval between passes, in which the surplus of further writes accumulates.
  private static let passInterval = TimeSpan.milliseconds(500)

  /// Whether every space that is placed on a member has another, reachable replica. O(spaces).
  package func isCovered(_ member: NodeID) -> Bool {
    directory.spaces.allSatisfy { space in
      let replicas = replicaSet(of: space)
      guard replicas.contains(member) else { return true }
      return replicas.contains { $0 != member && isReachable($0) }
    }
  }

  /// Schedules a handover if a space is placed on other nodes. An undescribed space has no known
  /// placement.
  mutating func recordSurplus(of space: SpaceID) {
    guard directory.space(space) != nil, !isReplica(of: space) else { return }
    handover.surplus.insert(space)
    handover.due = handover.due ?? now.instant + MemoryReplication.passInterval
  }

  /// Discards the confirmations received so far, because the placement has changed.
  mutating func cancelHandover(of space: SpaceID) {
    guard handover.activeBatches[space].take() != nil else { return }
    handover.queue.append(space)
  }

  mutating func continueHandover(_ store: some ReplicaStore) throws {
    // The checkpoint must stop covering a space before its texts are deleted.
    guard audit.arePlacementsChecked else { return }
    if handover.nextDeadline.map({ $0 <= now.instant }) == true {
      (handover.queue, handover.due) = (handover.surplus.sorted(), nil)
    }
    while handover.activeBatches.count < Handover.activeMax, let space = handover.queue.popLast() {
      if handover.activeBatches[space] == nil { try beginHandover(of: space, store) }
    }
  }

  private mutating func beginHandover(of space: SpaceID, _ store: some ReplicaStore) throws {
    handover.surplus.remove(space)
    let replicas = replicaSet(of: space)
    guard directory.space(space) != nil, !replicas.contains(node) else { return }
    let reachableReplicas = replicas.filter(isReachable)
    guard reachableReplicas.count > replicas.count / 2 else { return recordSurplus(of: space) }
    var payload = ReplicaBatch()
    payload.secrets = try seeds(of: space, store)
    var byteCount = 0
    for memory in try store.memories(of: space, limit: ReplicaFetch.countMax)
    where byteCount < ReplicaBatch.textBytesMax {
      guard let text = try store.text(of: memory) else { continue }
      byteCount += text.bytes.count
      payload.texts.append(text)
    }
    guard !payload.isEmpty else { return }
    transfers.lastNumber += 1
    var batch = Handover.Batch(number: transfers.lastNumber, payload: payload)
    for member in reachableReplicas {
      batch.deliveries[member] = startDelivery(
        payload, to: member, for: .handover(space, batch.number))
    }
    guard batch.deliveries.entries.contains(where: { $0.value.pendingCount > 0 }) else {
      return recordSurplus(of: space)
    }
    handover.surplus.insert(space)
    handover.activeBatches[space] = batch
  }

  /// Deletes the data that all reachable replicas have confirmed. An unreachable replica fetches it
  /// from the others later.
  mutating func finishHandovers(
    _ store: inout some ReplicaStore, _ effects: inout ReplicationEffects
  ) throws {
    for (space, batch) in handover.activeBatches.entries {
      let deliveries = batch.deliveries.entries.map(\.value)
      guard deliveries.allSatisfy({ $0.pendingCount == 0 }) else { continue }
      handover.activeBatches[space] = nil
      guard deliveries.allSatisfy({ $0.isStored && !$0.isForeign }) else {
        recordSurplus(of: space)
        continue
      }
      guard !directory.isForgotten(space) else { continue }
      precondition(!isReplica(of: space), "R2: a replica of \(space) deletes its texts")
      var changes = TextChanges()
      for text in batch.payload.texts where try store.text(of: text.memory) == text {
        changes.deletions.append(text.reference)
        cleanup.orphans[text.memory] = nil
      }
      try changes.commit(to: &store)
      if try store.memories(of: space, limit: 1).isEmpty,
        try seeds(of: space, store).allSatisfy(batch.payload.secrets.contains)
      {
        try store.erase(space)
        effects.changedKeys.append(space)
        handover.surplus.remove(space)
      } else if batch.payload.texts.count == ReplicaFetch.countMax
        || batch.payload.byteCount >= ReplicaBatch.textBytesMax
      {
        handover.queue.append(space)
      } else {
        recordSurplus(of: space)
      }
    }
  }
}
