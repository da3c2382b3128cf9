internal import ControlCore
package import Records
package import Wire

/// Lets one node vote alone in the control log, when a majority of the voters is gone for good.
///
/// The log begins anew with a snapshot of everything that the node's log held, also of what it did
/// not know to be committed: some of it may have been confirmed to somebody. Index and term leap so
/// far ahead that no other log can have come there. So whoever is left, or comes back, finds that
/// its log ends long before this one begins, and takes the snapshot in its place.
package enum SoleVoter {
  /// More entries than any log can have been ahead of another.
  package static let indexLeap: UInt64 = 1 << 32
  /// More elections than can have been held without the node.
  package static let termLeap: UInt64 = 1 << 20

  /// The step that puts the new beginning in the place of what storage held, which is `recovery`.
  package static func step(
    for node: NodeID, founders: [NodeID], replacing recovery: ControlRecovery
  ) throws(WireError) -> ControlWrite {
    let held = recovery.snapshot?.metadata.index ?? 0
    var state = ControlState(founders: founders.sorted())
    if let snapshot = recovery.snapshot {
      state = try ControlState(
        snapshot: snapshot.bytes, through: held, founders: founders.sorted())
    }
    var notices: [ControlNotice] = []
    var last = held
    for entry in recovery.entries where entry.index > held {
      last = entry.index
      // What is no command, every member skips.
      guard entry.kind == .command, let command = try? ControlCommand(decoding: entry.payload),
        state.allows(command.operation)
      else { continue }
      _ = state.apply(command, index: entry.index, into: &notices)
      notices.removeAll(keepingCapacity: true)
    }
    let vote = ControlCommand(operation: .restoreMember(node, role: .voter))
    _ = state.apply(vote, index: last + 1, into: &notices)

    let member = RaftMember(node: node, incarnation: recovery.raftIncarnation)
    let term = recovery.hardState.term + termLeap
    let index = last + indexLeap
    var step = ControlWrite(sequence: 1)
    step.hardState = RaftHardState(term: term, vote: nil, commit: index)
    step.installedSnapshot = RaftSnapshot(
      index: index, term: term,
      configuration: RaftConfiguration(members: [member], voters: [member.id]),
      bytes: state.snapshotBytes)
    return step
  }
}
