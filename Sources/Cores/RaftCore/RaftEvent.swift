package import Primitives
package import Records

/// A membership change.
package struct RaftChange: Hashable, Sendable {
  /// The final configuration; never joint, and with at least one voter.
  package let target: RaftConfiguration

  package init(members: [RaftMember], voters: [RaftID], learners: [RaftID] = []) {
    precondition(!voters.isEmpty, "a change that leaves no voter")
    target = RaftConfiguration(members: members, voters: voters, learners: learners)
  }
}

/// An input to the Raft state machine.
package enum RaftEvent: Sendable {
  /// A message arrived; `from` was verified to be an incarnation of the connection's node.
  case received(RaftMessage)
  /// Appends a command, if this node is the leader.
  case propose([UInt8], requestID: UInt64)
  /// A member forwarded a command and is waiting for the current log to commit.
  case awaited(by: RaftID)
  /// Requests the index that this node must apply before a linearizable read. Valid in any role.
  case read(requestID: UInt64)
  /// Changes the membership, if this node is the leader.
  case changeConfiguration(RaftChange, requestID: UInt64)
  /// Transfers leadership, if this node is the leader, to a voter or (`nil`) to the best successor.
  case transferLeadership(RaftID?)
  /// A node's process or host is suspected to have failed.
  case suspectLeader(NodeID)
  /// A member became reachable.
  case connected(RaftID)
  /// Messages to a member may have been lost.
  case disconnected(RaftID)
  /// The round-trip time to a quorum has changed.
  case measured(roundTrip: TimeSpan)
  /// Every write up to this one is durable.
  case persisted(through: UInt64)
  /// The response to `RaftEffects.snapshotRequest`.
  case snapshotTaken(RaftSnapshot)
  /// `nextDeadline` has passed, and all messages received before it were handled.
  case deadline
  /// The event loop iteration ended, so batched writes and messages are flushed.
  case turnEnded
}
