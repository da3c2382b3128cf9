internal import Records
internal import Wire

/// An inconsistency in the stored Raft state, which this member cannot have written.
///
/// The node must not participate under this ID again: its votes and acknowledgements are unknown.
package struct RaftRecoveryFault: Error, Hashable, Sendable {
  /// The kind of inconsistency.
  package enum Reason: UInt8, Hashable, Sendable {
    /// Entries are missing between others, or between the snapshot and the first one.
    case gap = 0
    /// Terms decrease, or an entry's term exceeds the stored current term.
    case terms = 1
    /// The log ends before the stored commit index.
    case short = 2
    /// The snapshot and the log disagree on the term of the snapshot's last entry.
    case snapshot = 3
    /// A configuration entry cannot be decoded.
    case configuration = 4
  }

  package let reason: Reason
  /// The log index of the inconsistency.
  package let index: UInt64
}

extension RaftRecoveryFault: CustomStringConvertible {
  package var description: String { "recovering the Raft log: \(reason) at \(index)" }
}

/// A log and its configurations, rebuilt from storage.
struct RecoveredLog {
  let log: RaftLog
  let configurations: ConfigurationHistory

  init(
    _ recovery: ControlRecovery, bootstrap: RaftConfiguration?
  ) throws(RaftRecoveryFault) {
    let metadata = recovery.snapshot?.metadata
    let snapshotIndex = metadata?.index ?? 0
    let snapshotTerm = metadata?.term ?? 0
    var log = RaftLog(baseIndex: snapshotIndex, baseTerm: snapshotTerm)
    var entries = recovery.entries[...]
    if let last = entries.last, last.index > snapshotIndex, let first = entries.first {
      guard first.index <= snapshotIndex + 1 else {
        throw RaftRecoveryFault(reason: .gap, index: first.index)
      }
      if first.index == 1 {
        log.reset(index: 0, term: 0)
      } else if first.index <= snapshotIndex {
        // The term before the first entry is not stored, so that entry becomes the base.
        log.reset(index: first.index, term: first.term)
        entries = entries.dropFirst()
      }
      try RecoveredLog.check(entries, after: log, termMax: recovery.hardState.term)
      log.append(contentsOf: entries)
    }
    guard log.term(at: snapshotIndex) == snapshotTerm else {
      throw RaftRecoveryFault(reason: .snapshot, index: snapshotIndex)
    }
    guard log.lastTerm <= recovery.hardState.term else {
      throw RaftRecoveryFault(reason: .terms, index: log.lastIndex)
    }
    guard recovery.hardState.commit <= log.lastIndex else {
      throw RaftRecoveryFault(reason: .short, index: recovery.hardState.commit)
    }
    var history = ConfigurationHistory(
      index: snapshotIndex, metadata?.configuration ?? bootstrap ?? RaftConfiguration())
    for entry in log.entries where entry.kind == .configuration && entry.index > snapshotIndex {
      guard let configuration = try? RaftConfiguration(decoding: entry.payload) else {
        // The cause is irrelevant: this member decoded the entry before writing it.
        throw RaftRecoveryFault(reason: .configuration, index: entry.index)
      }
      history.append(configuration, at: entry.index)
    }
    self.log = log
    configurations = history
  }

  private static func check(
    _ entries: ArraySlice<RaftEntry>, after log: RaftLog, termMax: UInt64
  ) throws(RaftRecoveryFault) {
    var (index, term) = (log.lastIndex, log.lastTerm)
    for entry in entries {
      guard entry.index == index + 1 else {
        throw RaftRecoveryFault(reason: .gap, index: entry.index)
      }
      guard entry.term >= term, entry.term <= termMax else {
        throw RaftRecoveryFault(reason: .terms, index: entry.index)
      }
      (index, term) = (entry.index, entry.term)
    }
  }
}
