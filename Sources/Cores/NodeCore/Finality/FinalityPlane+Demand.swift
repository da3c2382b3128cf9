internal import BFTCore
internal import CoreKit
internal import GossipCore
internal import Primitives
internal import Records
internal import SwarmState

/// The blocks that clients wait for. Demand is a hint: if it is lost, timers make the block.
struct Demand: Sendable {
  /// The last demanded bundle of each lane, until it is final.
  var bundles = SortedMap<LaneID, UInt64>()
  /// The latest demanded bundles that are not final, oldest first.
  var recent: [LanePosition] = []
  /// The batching wait that lets the clients unblocked by the last block send their next writes.
  var writerWait: BatchWait?
  /// The height whose root is to be certified.
  var height: UInt64 = 0
  /// Demand not yet sent to the validators.
  var unsent: [BlockDemand] = []
  /// The deadline for bundles without demand; `nil` while there are none.
  var lazyUntil: Instant?
  var isOverdue = false
}

/// Finality on demand: a block costs every node the same whatever it carries, so bundles that no
/// client waits for share one.
extension FinalityPlane {
  /// The operation count above which a block is proposed without demand.
  private static let lazyOperationsMax = CutBuilder.operationsMax / 4

  /// The lowest height whose state has every write that this node has executed.
  package var changedHeight: UInt64 { min(lastChange, executedHeight) }

  /// Whether a vote, an execution or a demanded block may be waiting for this node's disk.
  var awaitsSync: Bool {
    !awaitedCuts.isEmpty || !missingBundles.isEmpty || !demand.bundles.isEmpty
  }

  /// Records demand, and queues it for the validators if it is new and `isAnnounced`.
  mutating func recordDemand(_ request: BlockDemand, isAnnounced: Bool) {
    switch request {
    case .bundle(let end):
      guard end.number > demand.bundles[end.lane] ?? windows[end.lane]?.final ?? 0,
        windows[end.lane] != nil || demand.bundles.count < BlockLimits.entriesMax
      else { return }
      demand.bundles[end.lane] = end.number
      if demand.recent.count == BatchWait.operationsMax { demand.recent.removeFirst() }
      demand.recent.append(end)
    case .root(let height):
      guard height > demand.height else { return }
      demand.height = height
    }
    if isAnnounced, demand.unsent.count < BlockLimits.entriesMax { demand.unsent.append(request) }
  }

  /// Sends new demand. Demand for a local bundle waits for the disk, and so travels with the
  /// bundle.
  mutating func announceDemand(_ gossip: borrowing Gossip) {
    guard !demand.unsent.isEmpty else { return }
    for request in exchange(&demand.unsent, with: []) {
      if case .bundle(let end) = request, end.lane == gossip.ownLane,
        end.number > gossip.synced(end.lane), end.number <= windows[end.lane]?.last ?? 0
      {
        demand.unsent.append(request)
      } else {
        engine.sendToValidators(.wanted(request), into: &effects)
      }
    }
  }

  /// Starts or stops the timer for the bundles above the final cut.
  mutating func updateLazyTimer(at now: Moment) {
    demand.lazyUntil = hasAdvance ? demand.lazyUntil ?? now.instant + configuration.lazyDelay : nil
    demand.isOverdue = demand.lazyUntil.map { $0 <= now.instant } ?? false
  }

  /// Clears the demand that a final block satisfies, and restarts the timer for the remaining
  /// bundles.
  mutating func satisfyDemand(by block: Block) {
    for end in block.body.advances where demand.bundles[end.lane] ?? .max <= end.number {
      demand.bundles[end.lane] = nil
    }
    demand.recent.removeAll { [windows] in $0.number <= windows[$0.lane]?.final ?? 0 }
    if !block.body.advances.isEmpty { (demand.lazyUntil, demand.isOverdue) = (nil, false) }
  }

  /// Whether bundles above `chain`, blocks on top of the final one, are due for a block.
  mutating func isAdvanceDue(after chain: [Block] = []) -> Bool {
    guard hasAdvance else { return false }
    if demand.isOverdue, chain.isEmpty { return true }
    let base = CutBase(after: chain)
    var budget = CutBudget(
      operations: FinalityPlane.lazyOperationsMax, bytes: CutBuilder.bytesMax / 4)
    for (lane, window) in windows.entries where window.count > 0 {
      let from = base.number(of: lane, over: windows)
      guard from < window.last else { continue }
      if demand.bundles[lane] ?? 0 > from || window.last - from >= BlockLimits.laneAdvanceMax {
        return true
      }
      for number in from + 1...window.last {
        if let outline = window[number], !budget.deductWithLoad(outline) { return true }
      }
    }
    return false
  }
}
