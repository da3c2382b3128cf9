internal import BFTCore
internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// A leader's wait for more bundles before it proposes.
struct BatchWait: Sendable {
  /// Operations that are worth a block at once, whatever follows.
  static let operationsMax = 256
  /// Fewer concurrent writes overlap by chance, and predict no further ones.
  static let concurrencyMin = 8

  /// The wanted operations that end it early.
  let operations: Int
  let until: Instant
}

/// Group commit for blocks, whose cost is fixed (decision 0026).
extension FinalityPlane {
  /// The wait for the next writes of the clients that wait for `final` now, if they are concurrent.
  mutating func waitForWriters(at now: Moment) -> BatchWait? {
    let operations = operationCount(of: demand.recent)
    guard demand.recent.count > 1, operations >= BatchWait.concurrencyMin else { return nil }
    return BatchWait(
      operations: min(operations, BatchWait.operationsMax),
      until: now.instant + configuration.engine.batchDelay)
  }

  /// Defers a non-empty block if more bundles are likely to follow, except after a failed view,
  /// which this block may have to make up for.
  mutating func beginBatch(
    _ wanted: BodyRequest, _ advances: [CutAdvance], _ gossip: borrowing Gossip, at now: Moment
  ) -> Bool {
    guard wanted.parentChain.count <= 1, wanted.parent.view + 1 == wanted.view else { return false }
    let load = CutBuilder.load(of: advances, over: CutBase(after: wanted.parentChain), windows)
    let isParentFinal = wanted.parent.height <= engine.finalized.height
    var wait = isParentFinal ? demand.returning : waitForWriters(at: now)
    if wait == nil, deferred == nil, !wanted.parentChain.isEmpty, load.bundles > 1 {
      wait = BatchWait(operations: .max, until: now.instant + configuration.engine.batchDelay)
    }
    guard let wait, now.instant < wait.until,
      (1..<BatchWait.operationsMax).contains(load.operations),
      wantedOperations(after: wanted.parentChain, gossip) < wait.operations
    else { return false }
    (deferred, deferredUntil, batchTarget) = (wanted, wait.until, wait.operations)
    return true
  }

  /// The operations of the wanted bundles that a block after `chain` can carry.
  mutating func wantedOperations(after chain: [Block], _ gossip: borrowing Gossip) -> Int {
    let base = CutBase(after: chain)
    var durable: [LanePosition] = []
    for bundle in demand.recent where bundle.number > base.number(of: bundle.lane, over: windows) {
      if bundle.number <= gossip.synced(bundle.lane) { durable.append(bundle) }
    }
    return operationCount(of: durable)
  }

  private mutating func operationCount(of bundles: [LanePosition]) -> Int {
    bundles.reduce(0) { $0 + (windows[$1.lane]?[$1.number]?.operationCount ?? 0) }
  }
}
