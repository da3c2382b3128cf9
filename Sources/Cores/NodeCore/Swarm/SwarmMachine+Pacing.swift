internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// The timing of syncs. It affects latency alone: nothing is acknowledged before it is durable.
extension SwarmMachine {
  /// The number of the batch that waits for a lazy sync. The tables already reflect it.
  package var heldBatch: UInt64? { lazySync.isHolding ? batch.sequence : nil }

  /// Announces to peers whether writes wait for their acknowledgements.
  mutating func announceSyncMode(isAwaited: Bool) {
    let score = lazySync.score + (commitDelay.concurrency > 1 ? 2 : -1)
    lazySync.score = isAwaited ? 0 : min(max(score, 0), LazySync.scoreMax)
    guard lazySync.score.isMultiple(of: LazySync.scoreMax) else { return }
    gossip.setLazy(lazySync.score > 0, into: &gossipEffects)
  }

  /// Whether to delay the batch's sync for more bundles. Mutating, so that the machine is not
  /// copied.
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
    // Ignore an expired commit delay: if no bundle was written, something else blocks the writes.
    let commitDue = commitDelay.deadline.flatMap { $0 > now.instant ? $0 : nil }
    guard lazySync.isHolding else { return commitDue }
    // The finality plane has run since the batch was delayed, and may now need it synced.
    let isAwaited = finality?.awaitsSync ?? false
    let syncDue = isAwaited ? now.instant : lazySync.due
    return min(syncDue, commitDue ?? syncDue)
  }
}
