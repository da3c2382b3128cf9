internal import Primitives
internal import Records

/// A tracker of this member's durable, in-flight and unsubmitted writes.
///
/// Writes complete in order. An in-flight write may contain entries that a later one replaces; its
/// completion makes neither them nor their replacements count as durable.
struct RaftDisk: Sendable {
  private struct InFlightWrite: Sendable {
    let sequence: UInt64
    let term: UInt64
    let vote: RaftID?
    /// The last index that this write makes durable; lowered when the log is truncated.
    var lastIndex: UInt64
    let isInstall: Bool
    let start: Instant
  }

  /// The sequence number of the next write.
  private(set) var sequence: UInt64 = 1
  private var inFlight: [InFlightWrite] = []
  /// The highest durable index that no in-flight write will undo.
  private(set) var persistedIndex: UInt64
  /// The durable term and vote.
  private(set) var term: UInt64
  private(set) var vote: RaftID?
  /// The term and vote of the last submitted write.
  private var submittedTerm: UInt64
  private var submittedVote: RaftID?
  /// The highest index submitted for writing.
  private(set) var submittedIndex: UInt64

  /// A received snapshot, a local snapshot and a compaction that await submission.
  var installedSnapshot: RaftSnapshot?
  var localSnapshot: RaftSnapshot?
  var compactedThrough: UInt64?

  init(_ state: RaftHardState, lastIndex: UInt64) {
    term = state.term
    submittedTerm = state.term
    vote = state.vote
    submittedVote = state.vote
    persistedIndex = lastIndex
    submittedIndex = lastIndex
  }

  /// Whether a received snapshot is not yet durable, so that the log has no durable base.
  var isInstalling: Bool { installedSnapshot != nil || inFlight.contains(where: \.isInstall) }

  /// The start of the oldest write that is not durable.
  var oldestStart: Instant? { inFlight.first?.start }

  /// Records that the entries after `index` were truncated.
  mutating func truncate(after index: UInt64) {
    persistedIndex = min(persistedIndex, index)
    submittedIndex = min(submittedIndex, index)
    for offset in inFlight.indices {
      inFlight[offset].lastIndex = min(inFlight[offset].lastIndex, index)
    }
  }

  /// Records that a received snapshot replaces the log.
  mutating func install(_ snapshot: RaftSnapshot) {
    truncate(after: 0)
    submittedIndex = snapshot.metadata.index
    installedSnapshot = snapshot
    localSnapshot = nil
    compactedThrough = nil
  }

  /// Returns the next write, or `nil` if nothing has changed.
  mutating func nextWrite(
    term: UInt64, vote: RaftID?, commit: UInt64, log: RaftLog, at now: Instant
  )
    -> ControlWrite?
  {
    var write = ControlWrite(sequence: sequence)
    let hardStateChanged = term != submittedTerm || vote != submittedVote
    write.installedSnapshot = installedSnapshot
    if submittedIndex < log.lastIndex {
      write.entries = Array(log.slice(submittedIndex + 1, log.lastIndex))
    }
    write.localSnapshot = localSnapshot
    write.compactedThrough = compactedThrough
    if hardStateChanged || !write.isEmpty {
      // The stored commit index covers only entries that are already durable: a write can be torn.
      write.hardState = RaftHardState(
        term: term, vote: vote, commit: min(commit, persistedIndex))
    }
    guard !write.isEmpty else { return nil }
    inFlight.append(
      InFlightWrite(
        sequence: sequence, term: term, vote: vote, lastIndex: log.lastIndex,
        isInstall: installedSnapshot != nil, start: now))
    sequence += 1
    submittedTerm = term
    submittedVote = vote
    submittedIndex = log.lastIndex
    installedSnapshot = nil
    localSnapshot = nil
    compactedThrough = nil
    return write
  }

  /// Records that the writes through `last` are durable.
  mutating func markPersisted(through last: UInt64) {
    precondition(last < sequence, "R2: write \(last) is durable before write \(sequence) is made")
    while let first = inFlight.first, first.sequence <= last {
      inFlight.removeFirst()
      (term, vote) = (first.term, first.vote)
      persistedIndex = max(persistedIndex, first.lastIndex)
    }
  }
}
