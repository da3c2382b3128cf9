internal import Primitives
package import Records

/// The role of a Raft member.
package enum RaftRole: UInt8, Hashable, Sendable {
  /// Replicates a leader's log, or waits for a leader.
  case follower = 0
  /// Requests pre-votes.
  case preCandidate = 1
  /// Requests votes.
  case candidate = 2
  /// Appends and replicates entries.
  case leader = 3
}

/// The result of a proposal, membership change or read.
package enum RaftOutcome: Hashable, Sendable {
  /// The entry was appended to the leader's log. It is committed if an entry with this index and
  /// term commits, and lost if one with another term does. Until then the result is unknown,
  /// whatever happens to the leader.
  case appended(term: UInt64, index: UInt64)
  /// This node is not the leader; `leader` is, if known. Nothing was appended.
  case notLeader(leader: RaftID?)
  /// A limit was reached, such as on uncommitted bytes or pending reads. Nothing was appended.
  case dropped
  /// A leadership transfer or another change is in progress, no entry of the leader's term is
  /// committed yet, or the change is a no-op. Nothing was appended.
  case busy
  /// The read may be served once these effects are applied; the state then includes `index`.
  case readable(index: UInt64)
  /// The leader is unknown, or was lost before it responded. The caller should retry.
  case readFailed(leader: RaftID?)
}

/// A protocol violation, caused by a faulty peer or network.
package enum RaftViolation: UInt8, Hashable, Sendable {
  /// The term is implausibly far ahead.
  case termLeap = 0
  /// The message is addressed to another member, or claims to be from this node.
  case address = 1
  /// The sender claims to lead a term that has another leader.
  case secondLeader = 2
  /// The entries are not contiguous, or have a higher term than their leader.
  case entries = 3
  /// The message would overwrite committed entries.
  case committed = 4
  /// The message acknowledges something that this leader never sent.
  case acknowledgement = 5
  /// A configuration or snapshot is invalid.
  case content = 6
}

/// A notification for the owner, logs and traces.
package enum RaftNotice: Hashable, Sendable {
  /// This node's role or term changed.
  case role(RaftRole, term: UInt64)
  /// The known leader changed.
  case leader(RaftID?, term: UInt64)
  /// A new configuration is active; it may still be rolled back.
  case configuration(index: UInt64)
  /// The active configuration is committed.
  case configurationCommitted(index: UInt64)
  /// Leadership was transferred.
  case transferred(to: RaftID)
  /// A leadership transfer failed or was rejected.
  case transferAborted(to: RaftID?)
  /// This leader stepped down after losing its quorum.
  case quorumLost(term: UInt64)
  /// The leader was forgotten after a hint that it is dead.
  case leaderForgotten(RaftID)
  /// The election timeout was extended because this process was not scheduled.
  case stalled(nanoseconds: UInt64)
  /// A member was offered a snapshot.
  case snapshotOffered(to: RaftID, index: UInt64)
  /// A snapshot was received and installed.
  case snapshotInstalled(index: UInt64)
  /// A message was dropped as a protocol violation.
  case breach(RaftViolation, from: RaftID)
}

/// The effects that the owner of a `Raft` must perform.
///
/// No effect has to wait for the write: the core holds back messages until their state is durable.
/// The owner applies `restored`, then `committed`, before it handles `responses`, so that reads
/// observe both.
package struct RaftEffects: Sendable {
  /// The response to one request.
  package struct Response: Hashable, Sendable {
    package let requestID: UInt64
    package let outcome: RaftOutcome
  }

  /// A request for the owner to create a snapshot.
  package struct SnapshotRequest: Hashable, Sendable {
    /// The exact index to snapshot at: the last one applied with these effects.
    package let index: UInt64
    /// That entry's term.
    package let term: UInt64
    /// The configuration as of that entry.
    package let configuration: RaftConfiguration

    /// Builds the snapshot from the serialized state. O(bytes).
    package func snapshot(of bytes: [UInt8]) -> RaftSnapshot {
      RaftSnapshot(index: index, term: term, configuration: configuration, bytes: bytes)
    }
  }

  /// Messages, in order per receiver.
  package var sends: [RaftMessage] = []
  /// A write to persist; at most one per event loop iteration.
  package var write: ControlWrite?
  /// A snapshot that replaces the entire control state.
  package var restored: RaftSnapshot?
  /// Entries to apply in order, each emitted once since startup or the last `restored`.
  package var committed: [RaftEntry] = []
  package var responses: [Response] = []
  /// A snapshot to create after applying `committed`, and to return in `RaftEvent.snapshotTaken`.
  package var snapshotRequest: SnapshotRequest?
  package var notices: [RaftNotice] = []

  package init() {}

  package var isEmpty: Bool {
    sends.isEmpty && write == nil && restored == nil && committed.isEmpty && responses.isEmpty
      && snapshotRequest == nil && notices.isEmpty
  }

  /// Removes all effects, keeping the capacity.
  package mutating func removeAll() {
    sends.clear()
    write = nil
    restored = nil
    committed.clear()
    responses.clear()
    snapshotRequest = nil
    notices.clear()
  }
}
