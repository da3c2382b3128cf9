internal import ControlCore
package import Records
package import Wire

/// Disaster recovery that makes one node the only Raft voter after a majority is permanently lost.
///
/// The log restarts from a snapshot of all entries in the node's log, including those not known to
/// be committed, since a client may have seen them acknowledged. Index and term jump further ahead
/// than any other log can have reached. So a surviving or returning node finds that its log ends
/// long before this one begins, and installs the snapshot.
package enum SoleVoter {
  /// More entries than any log can have been ahead of another.
  package static let indexGap: UInt64 = 1 << 32
  /// More elections than can have been held without the node.
  package static let termGap: UInt64 = 1 << 20

  /// Returns the step that replaces the stored state, `recovery`, with the new snapshot. A log
  /// without a snapshot is replayed from `initialVersion`, which the genesis determines.
  package static func step(
    for node: NodeID, founders: [NodeID], initialVersion: UInt16,
    replacing recovery: ControlRecovery
  ) throws(WireError) -> ControlWrite {
    let snapshotIndex = recovery.snapshot?.metadata.index ?? 0
    var state = ControlState(founders: founders.sorted(), protocolVersion: initialVersion)
    if let snapshot = recovery.snapshot {
      state = try ControlState(
        snapshot: snapshot.bytes, through: snapshotIndex, founders: founders.sorted())
    }
    var notices: [ControlNotice] = []
    var last = snapshotIndex
    for entry in recovery.entries where entry.index > snapshotIndex {
      last = entry.index
      // Every member skips entries that are not valid commands.
      guard entry.kind == .command, let command = try? ControlCommand(decoding: entry.payload),
        state.allows(command.operation)
      else { continue }
      _ = state.apply(command, index: entry.index, into: &notices)
      notices.removeAll(keepingCapacity: true)
    }
    let vote = ControlCommand(operation: .restoreMember(node, role: .voter))
    _ = state.apply(vote, index: last + 1, into: &notices)

    let member = RaftMember(node: node, incarnation: recovery.raftIncarnation)
    let term = recovery.hardState.term + termGap
    let index = last + indexGap
    var step = ControlWrite(sequence: 1)
    step.hardState = RaftHardState(term: term, vote: nil, commit: index)
    step.installedSnapshot = RaftSnapshot(
      index: index, term: term,
      configuration: RaftConfiguration(members: [member], voters: [member.id]),
      bytes: state.snapshotBytes)
    return step
  }
}
