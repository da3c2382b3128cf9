package import ControlCore
package import CoordinatorCore
package import CoreKit
package import MembershipCore
internal import Primitives
package import RaftCore
package import Records

/// The actions that the control plane requests from its driver. As in `NodeEffects`, none has to
/// wait for another.
package struct ControlPlaneEffects: Sendable {
  /// A message for one peer.
  package struct Send: Sendable {
    package let peer: PeerIndex
    package let message: ControlMessage
    /// Whether it may be lost or reordered: it is small, and the next one supersedes it.
    package let isDatagram: Bool
  }

  /// A state to encode on any thread; a copy-on-write copy of the live one.
  package struct SnapshotJob: Sendable {
    /// Raft's request.
    let request: RaftEffects.SnapshotRequest
    let state: ControlState

    /// The snapshot, chunked and hashed. O(size), so compute it on a worker thread.
    package var snapshot: RaftSnapshot { request.snapshot(of: state.snapshotBytes) }
  }

  /// Messages, in order per peer and channel.
  package var sends: [Send] = []
  /// Peers to be disconnected, with the reason.
  package var disconnects: [(peer: PeerIndex, reason: StaticString)] = []
  /// Peers to disconnect because their protocol version is below `requiredVersion`.
  package var outdated: [(peer: PeerIndex, version: UInt16)] = []
  /// A step to make durable, after all earlier ones.
  package var write: ControlWrite?
  /// Replies to completed requests.
  package var replies: [(request: ControlRequestID, reply: ControlReply)] = []
  /// A state to encode.
  package var snapshotJob: SnapshotJob?
  package var notices: [ControlPlaneNotice] = []
  /// The peer with which gossip compares frontiers, if it changed.
  package var comparePeer: ComparePeer?
  /// The relay routes of bundles, if they changed.
  package var routes: RelayRoutes?
  /// Entries that were applied, for the simulator's checkers; filled only with `emitsApplied`.
  package var applied: [RaftEntry] = []

  package init() {}

  /// Drops the effects for a disconnected peer: a new connection may have replaced the old one
  /// within the iteration.
  mutating func forget(_ peer: PeerIndex) {
    sends.removeAll { $0.peer == peer }
    disconnects.removeAll { $0.peer == peer }
    outdated.removeAll { $0.peer == peer }
  }

  /// Removes all effects, keeping capacity.
  package mutating func removeAll() {
    sends.clear()
    disconnects.clear()
    outdated.clear()
    write = nil
    replies.clear()
    snapshotJob = nil
    notices.clear()
    comparePeer = nil
    routes = nil
    applied.clear()
  }
}

/// A notification for the driver, operators or watches.
package enum ControlPlaneNotice: Sendable {
  /// A notice from Raft.
  case raft(RaftNotice)
  /// The history of the control state has events of this revision.
  case eventsAdded(revision: UInt64)
  /// The whole control state was replaced by a snapshot.
  case restored(revision: UInt64)
  /// A lease that waited for a lock holds it, or has stopped waiting.
  case lockWaitEnded(name: ControlName, lease: LeaseID, token: UInt64?)
  /// Members' roles changed at this revision; after a snapshot it lists all members.
  case membersSet([ControlMember], revision: UInt64)
  /// A node's membership status changed.
  case member(MembershipEffects.Change)
  /// Packets to a member must be relayed through a third node.
  case linkBroken(MembershipEffects.BrokenLink)
  /// The coordinator or the dissemination of bundles changed.
  case coordination(CoordinatorNotice)
  /// The stored state or the commands cannot be read: the node must stop.
  case unusable(String)
}
