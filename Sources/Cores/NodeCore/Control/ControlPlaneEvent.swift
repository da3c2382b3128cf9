package import ControlCore
package import CoreKit
package import Primitives
package import Records

/// The submitter's id for a control plane request.
package struct ControlRequestID: Hashable, Comparable, Sendable {
  package let value: UInt64

  /// Wraps a number, which the submitter must never reuse.
  package init(_ value: UInt64) {
    self.value = value
  }

  package static func < (left: Self, right: Self) -> Bool { left.value < right.value }
}

/// The consistency level of a read.
package enum ControlReadLevel: Hashable, Sendable {
  /// The locally applied state; the reply reports how stale it may be.
  case local
  /// At least as new as every response sent to any client before the read arrived (Ongaro 2014,
  /// section 6.4).
  case linearizable
  /// The locally applied state once it reaches the revision: read-your-writes on any node.
  case after(revision: UInt64)
}

/// The outcome of a request.
package enum ControlReply: Hashable, Sendable {
  /// The command was applied.
  case result(ControlResult)
  /// The query's result.
  case answer(ControlQueryResult, ControlFreshness)
  /// The deadline passed first, and the command may still be applied: unknown, not failed.
  case unknown
  /// The deadline passed, and the command never left this node or no leader confirmed the read: it
  /// has no effect, now or later. Carries the leader, if known.
  case unavailable(leader: NodeID?)
  /// Too many requests are pending; nothing was changed.
  case overloaded
  /// The membership change would leave no live majority, because these voters are unavailable;
  /// nothing was changed.
  case votersMissing([NodeID])
}

/// The staleness of a read's result.
package struct ControlFreshness: Hashable, Sendable {
  /// The time since the node last knew that it was up to date; `nil` if it never was, 0 for a
  /// linearizable read.
  package let staleMilliseconds: UInt64?
  /// The last Raft log entry that the result reflects.
  package let index: UInt64
  /// The leader, as far as this node knows.
  package let leader: NodeID?

  package init(staleMilliseconds: UInt64?, index: UInt64, leader: NodeID?) {
    self.staleMilliseconds = staleMilliseconds
    self.index = index
    self.leader = leader
  }
}

/// An input to a node's control plane.
package enum ControlPlaneEvent: Sendable {
  /// A client submitted a command; an idempotency key makes retries safe.
  case submit(
    ControlRequestID, ControlOperation, idempotencyKey: Identifier<ControlIdempotency>?,
    deadline: Instant)
  /// A client submitted a query.
  case read(ControlRequestID, ControlQuery, ControlReadLevel, deadline: Instant)
  /// A decoded message came from a connected member.
  case received(ControlMessage, from: PeerIndex, isDatagram: Bool)
  /// The peer's host reported that the port is closed: its process is down.
  case refused(PeerIndex)
  /// Every step up to this one is durable.
  case persisted(through: UInt64)
  /// The snapshot that `ControlPlaneEffects.snapshotJob` requested.
  case snapshotEncoded(RaftSnapshot)
  /// A request to transfer leadership, if this node leads, to the given node or the best candidate.
  case transferLeadership(NodeID?)
  /// The node is about to shut down gracefully.
  case leaving
}
