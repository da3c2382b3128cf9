package import CoreKit
package import GossipCore
internal import Primitives
package import Records
package import SwarmState

/// The outcome of a write, as reported to its submitter.
package enum WriteOutcome: Hashable, Sendable {
  /// The level was reached. The operation ids are in submission order.
  case reached(WriteLevel, [OperationID])
  /// The deadline passed first. The operations may still reach the level: unknown, not failed.
  case undecided(reached: WriteLevel?, [OperationID])
  /// Too much is pending, or the deadline passed before the node could begin; nothing was written.
  case overloaded
}

/// A notification for the driver, operators or agents.
package enum SwarmNotice: Sendable {
  /// A write ended.
  case write(WriteID, WriteOutcome)
  /// The members or voters changed: the transport must be updated.
  case membersChanged
  /// A lane forked and is frozen.
  indirect case laneForked(EquivocationProof)
  /// A peer has more of the local lane than this node: the node must restart with a new epoch.
  case ownLaneAhead(LanePosition)
  /// All peers have pruned the next bundles that this node needs of these lanes: only a snapshot
  /// lets it catch up. Reported once.
  case snapshotNeeded([LaneID])
  /// The local lane ends this far ahead of cluster time. Peers would delay its later bundles for as
  /// long, so the node must restart with a new epoch. Reported once.
  case ownLaneInFuture(milliseconds: UInt64)
  /// Loaded answers differ from those that the tables evicted: nothing more is applied, and the
  /// rows must be rebuilt.
  case answersCorrupt
}

/// The actions that a swarm requests from its driver. As in `NodeEffects`, none has to wait for
/// another.
package struct SwarmEffects: Sendable {
  /// A bundle for several peers, encoded once.
  package struct Push: Sendable {
    package let peers: [PeerIndex]
    /// The bundle on the wire.
    package let bytes: [UInt8]

    package init(peers: [PeerIndex], bytes: [UInt8]) {
      self.peers = peers
      self.bytes = bytes
    }
  }

  /// Messages on control channels, in order per peer.
  package var sends: [GossipEffects.Send] = []
  /// Bundles on push channels, in order.
  package var pushes: [Push] = []
  /// Pulls to start.
  package var pulls: [GossipEffects.Pull] = []
  /// Headers to be read from the log.
  package var headerRequests: [GossipEffects.HeaderRequest] = []
  /// Peers to be disconnected, with the reason.
  package var disconnects: [(peer: PeerIndex, reason: StaticString)] = []
  /// Evicted answers to load in one batch; applying waits for the first of them.
  package var loadRequests: [LoadRequest] = []
  /// A step to make durable, after all earlier ones.
  package var batch: StorageBatch?
  /// Bundles that were applied, for the driver to cache until they are executed.
  package var prepared: [PreparedBundle] = []
  /// The positions up to which to prune lanes, in steps; the driver reports each step with
  /// `pruned`.
  package var prune: [LanePosition] = []
  package var notices: [SwarmNotice] = []
  package var finality = FinalityPlaneEffects()

  package init() {}

  /// Drops the effects for a disconnected peer: a new connection may have replaced the old one
  /// within the iteration.
  mutating func forget(_ peer: PeerIndex) {
    sends.removeAll { $0.peer == peer }
    disconnects.removeAll { $0.peer == peer }
    finality.sends.removeAll { $0.peer == peer }
  }

  /// Removes all effects, keeping capacity.
  package mutating func removeAll() {
    sends.clear()
    pushes.clear()
    pulls.clear()
    headerRequests.clear()
    disconnects.clear()
    loadRequests.clear()
    batch = nil
    prepared.clear()
    prune.clear()
    notices.clear()
    finality.removeAll()
  }
}
