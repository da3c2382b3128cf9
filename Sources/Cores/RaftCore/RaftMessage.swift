package import Records

/// A message between Raft members, in the vocabulary of etcd's raft.
package struct RaftMessage: Hashable, Sendable {
  /// An AppendEntries request.
  package struct Append: Hashable, Sendable {
    /// The index that precedes `entries`; both logs must match there.
    package let previousIndex: UInt64
    /// That entry's term.
    package let previousTerm: UInt64
    /// The leader's commit index.
    package let commit: UInt64
    /// Contiguous entries; may be empty.
    package let entries: [RaftEntry]

    package init(
      previousIndex: UInt64, previousTerm: UInt64, commit: UInt64, entries: [RaftEntry]
    ) {
      self.previousIndex = previousIndex
      self.previousTerm = previousTerm
      self.commit = commit
      self.entries = entries
    }
  }

  /// A leader's heartbeat.
  package struct Heartbeat: Hashable, Sendable {
    /// The commit index, capped at the receiver's match index.
    package let commit: UInt64
    /// The number of committed entries that the receiver lacks.
    package let lag: UInt64
    /// The round number within the leader's term, echoed by responses.
    package let round: UInt64
    /// The time until the next heartbeat.
    package let intervalMilliseconds: UInt16
    /// The voters other than the leader, best successor first.
    package let ranks: [RaftID]

    package init(
      commit: UInt64, lag: UInt64, round: UInt64, intervalMilliseconds: UInt16, ranks: [RaftID]
    ) {
      self.commit = commit
      self.lag = lag
      self.round = round
      self.intervalMilliseconds = intervalMilliseconds
      self.ranks = ranks
    }
  }

  /// The payload of a message.
  package enum Body: Hashable, Sendable {
    /// A non-binding vote request for the message's term, with the sender's last durable entry.
    case preVote(lastIndex: UInt64, lastTerm: UInt64)
    /// A grant, with the requested term, or a rejection, with the sender's term.
    case preVoteResponse(isGranted: Bool)
    /// A vote request for the message's term, with the sender's last durable entry.
    case vote(lastIndex: UInt64, lastTerm: UInt64, isTransfer: Bool)
    /// A vote response; a granted vote is durable.
    case voteResponse(isGranted: Bool)
    /// Entries, from the leader.
    case append(Append)
    /// The follower's log is durable and matches the leader's through this entry.
    case appendAccepted(index: UInt64, entryTerm: UInt64)
    /// The previous entry does not match; the logs may match up to the hint.
    case appendRejected(previousIndex: UInt64, hintIndex: UInt64, hintTerm: UInt64)
    /// The leader is alive.
    case heartbeat(Heartbeat)
    /// A heartbeat's acknowledgement. With `isBehind`, the follower has not yet confirmed that its
    /// log matches through the commit index.
    case heartbeatResponse(round: UInt64, isBehind: Bool)
    /// A liveness probe. If the process is dead, its kernel responds with ICMP port unreachable.
    case probe
    /// Makes the target of a leadership transfer campaign immediately.
    case timeoutNow
    /// Requests the index that must be applied before serving a read that starts now.
    case readIndex(context: UInt64)
    /// The read index for the request with this context.
    case readIndexResponse(context: UInt64, index: UInt64)
    /// Offers a snapshot to a follower that needs compacted entries.
    case snapshotOffer(RaftSnapshotMetadata)
    /// Requests a chunk of the snapshot with this last entry.
    case snapshotPull(index: UInt64, entryTerm: UInt64, chunk: UInt32)
    /// A chunk of the snapshot with this last entry.
    case snapshotChunk(index: UInt64, entryTerm: UInt64, chunk: UInt32, bytes: [UInt8])
  }

  package let from: RaftID
  package let to: RaftID
  /// The sender's term; in a `preVote` and its grant, the proposed term.
  package let term: UInt64
  package let body: Body

  package init(from: RaftID, to: RaftID, term: UInt64, body: Body) {
    self.from = from
    self.to = to
    self.term = term
    self.body = body
  }

  /// Whether the message is small and latency-sensitive, and tolerates loss and reordering. All
  /// others use the ordered stream.
  package var prefersDatagram: Bool {
    switch body {
    case .preVote, .preVoteResponse, .vote, .voteResponse, .heartbeat, .heartbeatResponse, .probe:
      true
    case .append, .appendAccepted, .appendRejected, .timeoutNow, .readIndex, .readIndexResponse,
      .snapshotOffer, .snapshotPull, .snapshotChunk:
      false
    }
  }
}
