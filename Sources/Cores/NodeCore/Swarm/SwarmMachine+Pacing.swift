internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// The timing of syncs. It affects latency alone: nothing is acknowledged before it is durable.
extension SwarmMachine {
  /// The number of the batch that waits for a lazy sync. The tables already reflect it.
  package var heldBatch: UInt64? { lazySync.isHolding ? batch.sequence : nil }

  /// Announces to peers whether writes wait for their acknowledgements.
  mutating func announcePace(isAwaited: Bool) {
    let streak = lazySync.streak + (commitDelay.concurrency > 1 ? 2 : -1)
    lazySync.streak = isAwaited ? 0 : min(max(streak, 0), LazySync.streakMax)
    guard protocolVersion >= LazySync.protocolVersion,
      lazySync.streak.isMultiple(of: LazySync.streakMax)
    else {
      return
    }
    gossip.setLazy(lazySync.streak > 0, into: &gossipEffects)
  }

  /// Whether the batch waits for more. Mutating, so that the machine is not copied.
  mutating func holdsBatch(at now: Moment) -> Bool {
    guard now.instant < lazySync.due, lazySync.suspendedUntil <= now.instant,
      !batch.bundles.isEmpty, batch.proofs.isEmpty, batch.rows.count < LazySync.rowsMax,
      finality?.awaitsSync != true
    else { return false }
    for index in batch.bundles.indices where !gossip.isLazy(batch.bundles[index].header.node) {
      return false
    }
    return true
  }

  /// The end of the earliest delay.
  mutating func pacingDeadline(at now: Moment) -> Instant? {
    // A commit delay that has passed without a bundle waits for something else.
    let own = commitDelay.deadline.flatMap { $0 > now.instant ? $0 : nil }
    guard lazySync.isHolding else { return own }
    // Finality has run since, and may need the batch.
    let held = finality?.awaitsSync == true ? now.instant : lazySync.due
    return min(held, own ?? held)
  }
}
