/// One ordered write to the control plane's storage.
///
/// Its fields are persisted in declaration order. A write is durable once all its fields and all
/// earlier writes are.
package struct ControlWrite: Sendable {
  /// A gapless sequence number, from 1 in each run. Raft numbers its own writes, and the control
  /// plane renumbers them among all of the node's writes.
  package var sequence: UInt64
  /// The incarnation that membership may announce once this is durable.
  package var incarnation: UInt64?
  /// The term, vote and commit index, persisted before any entry of that term.
  package var hardState: RaftHardState?
  /// A snapshot from the leader. It replaces the stored snapshot and discards the log.
  package var installedSnapshot: RaftSnapshot?
  /// Contiguous entries to append, after truncating the log from the first one's index.
  package var entries: [RaftEntry] = []
  /// A snapshot of this node's own state; the log is unchanged.
  package var localSnapshot: RaftSnapshot?
  /// The index through which storage may, but need not, discard entries.
  package var compactedThrough: UInt64?

  package init(sequence: UInt64) {
    self.sequence = sequence
  }

  /// Whether there is nothing to persist.
  package var isEmpty: Bool {
    incarnation == nil && hardState == nil && installedSnapshot == nil && entries.isEmpty
      && localSnapshot == nil && compactedThrough == nil
  }
}

/// The control plane's state as recovered from storage.
package struct ControlRecovery: Sendable {
  /// The incarnation of this Raft log (see `RaftMember`).
  package var raftIncarnation: UInt64
  /// The last membership incarnation that may have been announced.
  package var incarnation: UInt64 = 0
  /// The term, vote and commit index.
  package var hardState = RaftHardState()
  /// The newest snapshot.
  package var snapshot: RaftSnapshot?
  /// The entries after the snapshot, and those before it that were kept; contiguous.
  package var entries: [RaftEntry] = []

  /// Creates the state of a new, empty Raft log.
  package init(raftIncarnation: UInt64) {
    self.raftIncarnation = raftIncarnation
  }
}
