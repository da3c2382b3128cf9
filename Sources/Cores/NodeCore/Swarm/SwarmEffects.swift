package import CoreKit
package import GossipCore
internal import Primitives
package import Records
package import SwarmState

/// How a write ended for its submitter.
package enum WriteOutcome: Hashable, Sendable {
  /// The level was reached. The operations are named in the order they were given.
  case reached(WriteLevel, [OperationID])
  /// The deadline passed first. The operations may still reach the level: unknown, not failed.
  case undecided(reached: WriteLevel?, [OperationID])
  /// Too much is pending, or the deadline passed before the node could begin; nothing was written.
  case overloaded
}

/// Something the driver, operators or agents are to hear of.
package enum SwarmNotice: Sendable {
  /// A write ended.
  case write(WriteID, WriteOutcome)
  /// Who is a member or votes has changed: the transport must follow.
  case membersChanged
  /// A lane forked and is frozen.
  indirect case laneForked(EquivocationProof)
  /// A peer holds more of the own lane than this node: the node must stop and come back with a
  /// new epoch.
  case ownLaneAhead(LanePosition)
  /// All peers have let go of what comes next here of these lanes: only a snapshot leads on. Told
  /// once.
  case outOfReach([LaneID])
  /// The own lane ends so many milliseconds ahead of the cluster's time: others would hold back for
  /// as long what follows in it, so that the node must come back with a new epoch. Told once.
  case ownLaneEarly(milliseconds: UInt64)
  /// Answers at rest that were read are not those that the tables let go of: nothing more is
  /// applied, and the rows have to be made anew.
  case answersDamaged
}

/// What a swarm asks its driver to do. As in `NodeEffects`, nothing here has to wait for something
/// else here.
package struct SwarmEffects: Sendable {
  /// A bundle for several peers, encoded once.
  package struct Push: Sendable {
    /// The peers.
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
  package var headersWanted: [GossipEffects.HeaderRequest] = []
  /// Peers to be disconnected, with the reason.
  package var disconnects: [(peer: PeerIndex, reason: StaticString)] = []
  /// Answers at rest to be read together; applying waits for the first of them.
  package var answersWanted: [AnswersWanted] = []
  /// A step to make durable, after all earlier ones.
  package var batch: StorageBatch?
  /// Bundles that were applied, for the driver to cache until they are executed.
  package var prepared: [PreparedBundle] = []
  /// How far lanes are to be let go of, step by step; each step is answered by `pruned`.
  package var prune: [LanePosition] = []
  /// What others are to hear of.
  package var notices: [SwarmNotice] = []
  /// What finality asks for.
  package var finality = FinalityPlaneEffects()

  package init() {}

  /// Drops what was to be said to a peer whose connection is gone: another one may have taken its
  /// place within the turn.
  mutating func forget(_ peer: PeerIndex) {
    sends.removeAll { $0.peer == peer }
    disconnects.removeAll { $0.peer == peer }
    finality.sends.removeAll { $0.peer == peer }
  }

  /// Forgets everything and keeps the room.
  package mutating func removeAll() {
    sends.clear()
    pushes.clear()
    pulls.clear()
    headersWanted.clear()
    disconnects.clear()
    answersWanted.clear()
    batch = nil
    prepared.clear()
    prune.clear()
    notices.clear()
    finality.removeAll()
  }
}
