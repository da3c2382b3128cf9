package import ControlCore
package import CoordinatorCore
package import CoreKit
package import MembershipCore
internal import Primitives
package import RaftCore
package import Records

/// What a node's control plane asks its driver to do. As in `NodeEffects`, nothing here has to wait
/// for something else here.
package struct ControlPlaneEffects: Sendable {
  /// A message for one peer.
  package struct Send: Sendable {
    /// The peer.
    package let peer: PeerIndex
    /// The message.
    package let message: ControlMessage
    /// Whether it may be lost and overtaken: it is small, and the next one makes it worthless.
    package let isDatagram: Bool
  }

  /// A state to be encoded, on whatever thread; it shares its memory with the live one.
  package struct SnapshotWanted: Sendable {
    /// What the control log asks for.
    let wanted: RaftEffects.SnapshotWanted
    /// The state.
    let state: ControlState

    /// The snapshot, cut and hashed. Takes time in proportion to its size: ask on another thread.
    package var snapshot: RaftSnapshot { wanted.snapshot(of: state.snapshotBytes) }
  }

  /// Messages, in order per peer and way.
  package var sends: [Send] = []
  /// Peers to be disconnected, with the reason.
  package var disconnects: [(peer: PeerIndex, reason: StaticString)] = []
  /// Peers to be disconnected because of the rules that they know: higher ones are in force.
  package var outdated: [(peer: PeerIndex, rules: UInt16)] = []
  /// A step to make durable, after all earlier ones.
  package var write: ControlWrite?
  /// Requests that ended.
  package var replies: [(request: ControlRequestID, reply: ControlReply)] = []
  /// A state to encode.
  package var snapshotWanted: SnapshotWanted?
  /// What others are to hear of.
  package var notices: [ControlPlaneNotice] = []
  /// With whom gossip compares frontiers from now on, when that changed.
  package var comparePeer: ComparePeer?
  /// Which way bundles go from now on, when that changed.
  package var routes: RelayRoutes?
  /// Entries that were applied, for the simulator's checkers; filled only when asked for.
  package var applied: [RaftEntry] = []

  package init() {}

  /// Drops what was to be said to a peer whose connection is gone: another one may have taken its
  /// place within the turn.
  mutating func forget(_ peer: PeerIndex) {
    sends.removeAll { $0.peer == peer }
    disconnects.removeAll { $0.peer == peer }
  }

  /// Forgets everything and keeps the room.
  package mutating func removeAll() {
    sends.clear()
    disconnects.clear()
    outdated.clear()
    write = nil
    replies.clear()
    snapshotWanted = nil
    notices.clear()
    comparePeer = nil
    routes = nil
    applied.clear()
  }
}

/// Something the driver, operators or watches are to hear of.
package enum ControlPlaneNotice: Sendable {
  /// The control log's own news.
  case raft(RaftNotice)
  /// The history of the control state has events of this revision.
  case eventsAdded(revision: UInt64)
  /// The whole control state was replaced by a snapshot.
  case restored(revision: UInt64)
  /// A lease that waited for a lock holds it, or has stopped waiting.
  case lockWaitEnded(name: ControlName, lease: LeaseID, token: UInt64?)
  /// Members are to be something else from this revision on; after a snapshot that is said of all.
  case membersSet([ControlMember], revision: UInt64)
  /// What membership says of a node changed.
  case member(MembershipEffects.Change)
  /// Packets to a member are to go through a third node.
  case linkBroken(MembershipEffects.BrokenLink)
  /// Who coordinates changed, or how bundles spread.
  case coordination(CoordinatorNotice)
  /// The stored state cannot be read, or commands cannot: the node must stop.
  case unusable(String)
}
