package import BFTCore
package import Primitives
package import Records
package import SwarmState

/// What a node's ledger holds of its chain: from it follows where agreement goes on.
package struct StoredChain: Sendable {
  /// Final blocks that agreement remembers from the start, for peers and for what its journal
  /// refers to.
  package static let recentMax: UInt64 = 64
  /// Heights whose roots are remembered.
  package static let rootsMax: UInt64 = 17

  /// All epochs, ascending; the first has the founders, and the chain's name for its parent.
  package var epochs: [LedgerEpoch] = []
  /// The latest executed blocks, ascending, at most `recentMax`.
  package var recent: [FinalizedBlock] = []
  /// The latest execution roots, ascending, at most `rootsMax`; the last one is the last block's,
  /// or that of the state with which the chain began, if it began with one.
  package var roots: [(height: UInt64, root: Digest)] = []
  /// The time of the state with which the chain began, in milliseconds since 1970; 0 when it began
  /// without one.
  package var startTimestamp: UInt64 = 0
  /// The cut at the last block.
  package var cut: [LanePosition] = []
  /// Lanes of which a block has the proof that they forked.
  package var forkedLanes: [LaneID] = []
  /// Validators that were convicted of a lie and are still there.
  package var jailed: [NodeID] = []
  /// When the ledger next changes by time alone, in milliseconds since 1970.
  package var nextDue: UInt64?
  /// The earliest time that the watermark has yet to exceed for a window to end.
  package var awaitedWatermark: UInt64?
  /// Where the latest epoch whose validators were to change says so first.
  package var change: (epoch: UInt64, height: UInt64)?
  /// The rules of the next block.
  package var rules = RulesInForce.released

  package init() {}

  /// The earliest epoch whose end no quorum has confirmed, if there is one.
  package var unconfirmed: EpochEnd? {
    let place = epochs.indices.dropFirst().first {
      epochs[$0].handover == nil && epochs[$0 - 1].epoch + 1 == epochs[$0].epoch
    }
    guard let place else { return nil }
    let (ended, begun) = (epochs[place - 1], epochs[place])
    let boundary = BlockReference(
      epoch: ended.epoch, view: 0, height: begun.parent.height, hash: begun.parent.hash)
    // The first epoch follows nothing but the chain's name.
    return EpochEnd(
      chain: ChainID(digest: epochs[0].parent.hash), boundary: boundary,
      validators: ended.validators, next: begun.validators)
  }

  /// Where agreement goes on: after the last executed block, in its epoch or the one that it began.
  ///
  /// - Precondition: the first epoch is there.
  package func recovery(votes: [[UInt8]], isAmnesiac: Bool) -> FinalityRecovery {
    var engine = BFTRecovery()
    engine.journal = votes
    engine.isAmnesiac = isAmnesiac
    let height = recent.last?.block.header.height ?? 0
    if let last = roots.last {
      precondition(last.height == height, "the root of height \(last.height) after \(height)")
      engine.executed = last
      engine.earlierRoots = Array(roots.dropLast())
    }
    guard let epoch = epochs.last(where: { $0.parent.height <= height }) else {
      preconditionFailure("no epoch of height \(height) is known")
    }
    engine.startTimestamp = startTimestamp
    engine.epoch = epoch.epoch
    engine.validators = epoch.validators
    engine.handover = epoch.handover
    engine.unconfirmed = unconfirmed
    if epoch.parent.height > 0 { engine.genesis = epoch.parent }
    for earlier in epochs where earlier.epoch < epoch.epoch && epoch.epoch - earlier.epoch <= 3 {
      engine.earlierSets.append((earlier.epoch, earlier.validators))
    }
    engine.recent = recent
    if let change, change.epoch == epoch.epoch { engine.changeHeight = change.height }
    if let tip = recent.last, height > epoch.parent.height {
      engine.tip = tip.block
      engine.certificate = tip.certificate
    }
    var recovery = FinalityRecovery(engine: engine)
    recovery.cut = cut
    // A restored chain starts even when idle, since a new node needs a certified snapshot.
    recovery.nextDue = height == 0 && startTimestamp > 0 ? startTimestamp : nextDue
    recovery.awaitedWatermark = awaitedWatermark
    recovery.forkedLanes = forkedLanes
    recovery.jailed = jailed
    recovery.rules = rules
    recovery.lastChange = recent.last { !$0.block.body.isEmpty }?.block.header.height ?? 0
    return recovery
  }
}
