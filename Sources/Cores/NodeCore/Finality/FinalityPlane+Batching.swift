internal import BFTCore
internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records

/// A leader's wait for more bundles before it proposes.
struct BatchWait: Sendable {
  /// The operation count at which a block is proposed without waiting.
  static let operationsMax = 256
  /// The minimum number of concurrent writes that justifies a wait. Fewer may overlap by chance.
  static let concurrencyMin = 8

  /// The number of demanded operations (those that clients wait for) that ends the wait early.
  let operations: Int
  let until: Instant
}

/// Group commit for blocks, whose cost is fixed (decision 0026).
extension FinalityPlane {
  /// Returns a wait that lets the clients now blocked on `final` send their next writes; `nil` if
  /// too few writes are concurrent.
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
    _ request: BodyRequest, _ advances: [CutAdvance], _ gossip: borrowing Gossip, at now: Moment
  ) -> Bool {
    guard request.parentChain.count <= 1, request.parent.view + 1 == request.view else {
      return false
    }
    let load = CutBuilder.load(of: advances, over: CutBase(after: request.parentChain), windows)
    let isParentFinal = request.parent.height <= engine.finalized.height
    var wait = isParentFinal ? demand.writerWait : waitForWriters(at: now)
    if wait == nil, deferredBody == nil, !request.parentChain.isEmpty, load.bundles > 1 {
      wait = BatchWait(operations: .max, until: now.instant + configuration.engine.batchDelay)
    }
    guard let wait, now.instant < wait.until,
      (1..<BatchWait.operationsMax).contains(load.operations),
      demandedOperations(after: request.parentChain, gossip) < wait.operations
    else { return false }
    deferredBody = request
    deferredUntil = wait.until
    batchTarget = wait.operations
    return true
  }

  /// Counts the operations in demanded bundles that a block after `chain` can include.
  mutating func demandedOperations(after chain: [Block], _ gossip: borrowing Gossip) -> Int {
    let base = CutBase(after: chain)
    var proposable: [LanePosition] = []
    for bundle in demand.recent where bundle.number > base.number(of: bundle.lane, over: windows) {
      if bundle.number <= CutBuilder.proposableEnd(bundle.lane, gossip) {
        proposable.append(bundle)
      }
    }
    return operationCount(of: proposable)
  }

  private mutating func operationCount(of bundles: [LanePosition]) -> Int {
    bundles.reduce(0) { $0 + (windows[$1.lane]?[$1.number]?.operationCount ?? 0) }
  }
}
