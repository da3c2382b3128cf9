package import BFTCore
package import Primitives
package import Records
package import SwarmState

/// The chain state stored in a node's ledger, from which consensus resumes.
package struct StoredChain: Sendable {
  /// The number of final blocks loaded at startup, for peers and for references from the vote
  /// journal.
  package static let recentMax: UInt64 = 64
  /// The number of recent roots that are loaded.
  package static let rootsMax: UInt64 = 17

  /// All epochs, ascending; the first has the initial members, and the chain id as its parent.
  package var epochs: [LedgerEpoch] = []
  /// The latest executed blocks, ascending, at most `recentMax`.
  package var recent: [FinalizedBlock] = []
  /// The latest execution roots, ascending, at most `rootsMax`. The last is the root of the last
  /// block or, before the first block, of the chain's initial state, if any.
  package var roots: [(height: UInt64, root: Digest)] = []
  /// The timestamp of the chain's initial state, in Unix milliseconds; 0 if the chain began empty.
  package var startTimestamp: UInt64 = 0
  /// The cut at the last block.
  package var cut: [LanePosition] = []
  /// Lanes whose fork proof is in a block.
  package var forkedLanes: [LaneID] = []
  /// Validators that were proven Byzantine and are still in the set.
  package var jailed: [NodeID] = []
  /// The time of the ledger's next time-triggered change, in Unix milliseconds.
  package var nextDue: UInt64?
  /// The earliest end of a question's time window that the watermark has not passed.
  package var awaitedWatermark: UInt64?
  /// The latest epoch with a validator change, and the first height that announces it.
  package var change: (epoch: UInt64, height: UInt64)?
  /// The protocol version of the next block.
  package var protocolVersion = ActiveVersions(since: ProtocolVersion.latest)

  package init() {}

  /// The earliest epoch whose end no quorum has confirmed, if there is one.
  package var unconfirmed: EpochEnd? {
    let index = epochs.indices.dropFirst().first {
      epochs[$0].handover == nil && epochs[$0 - 1].epoch + 1 == epochs[$0].epoch
    }
    guard let index else { return nil }
    let ended = epochs[index - 1]
    let begun = epochs[index]
    let boundary = BlockReference(
      epoch: ended.epoch, view: 0, height: begun.parent.height, hash: begun.parent.hash)
    // The first epoch's parent hash is the chain id.
    return EpochEnd(
      chain: ChainID(digest: epochs[0].parent.hash), boundary: boundary,
      validators: ended.validators, next: begun.validators)
  }

  /// Returns the state from which consensus resumes: after the last executed block, in its epoch or
  /// the one that it began.
  ///
  /// - Precondition: `epochs` contains the first epoch.
  package func recovery(votes: [[UInt8]], isAmnesiac: Bool) -> FinalityRecovery {
    var engine = BFTRecovery()
    engine.journal = votes
    engine.hasLostVotes = isAmnesiac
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
    engine.unconfirmedEnd = unconfirmed
    if epoch.parent.height > 0 { engine.genesis = epoch.parent }
    for pastEpoch in epochs
    where pastEpoch.epoch < epoch.epoch && epoch.epoch - pastEpoch.epoch <= 3 {
      engine.earlierSets.append((pastEpoch.epoch, pastEpoch.validators))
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
    recovery.protocolVersion = protocolVersion
    recovery.lastChange = recent.last { !$0.block.body.isEmpty }?.block.header.height ?? 0
    return recovery
  }
}
