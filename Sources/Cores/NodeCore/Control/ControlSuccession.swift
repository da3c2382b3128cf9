package import ControlCore
package import Primitives
internal import RaftCore
package import Records

/// The bootstrap of a cluster's Raft log from the state of another cluster whose nodes are lost, or
/// from the settings of a plan.
///
/// Every initial member starts from the same snapshot, with the same index, term and configuration.
/// So their logs match, and a node that has lost its log gets the leader's, as in any cluster.
package enum ControlSuccession {
  /// The indexes and revisions skipped so that none is reused: more than `SoleVoter` may have
  /// skipped since the old state was saved.
  package static let indexGap: UInt64 = 1 << 40

  /// Returns the step that installs the initial snapshot in an empty log.
  ///
  /// - Parameters:
  ///   - founders: the initial members of the new cluster.
  ///   - bytes: the old state, as `ControlState` encodes it; `nil` if it is unknown.
  ///   - cursor: the cursor from which webhooks resume.
  ///   - protocolVersion: the control state's initial version in the new cluster's genesis.
  ///   - amend: adds the restored swarms to the new state.
  /// - Returns: the step, identical for every initial member.
  /// - Throws: `WireError` if the bytes are not a valid state or a node could not load the new one,
  ///   or the error of `amend`.
  package static func step(
    for founders: [NodeID], after bytes: [UInt8]?, webhookCursor cursor: String,
    protocolVersion: UInt16,
    amend: (inout ControlState) throws -> Void = { _ in }
  ) throws -> ControlWrite {
    let founders = founders.sorted()
    var state = ControlState()
    if let bytes {
      state = try ControlState(
        snapshot: bytes, through: RaftLimits.numberMax - indexGap)
    }
    var next = state.successor(
      founders: founders, indexGap: indexGap, webhookCursor: cursor,
      protocolVersion: protocolVersion)
    try amend(&next)
    return try step(installing: next, at: next.appliedIndex, for: founders)
  }

  /// Returns the step that starts the log of a new cluster, whose backups are encrypted to
  /// `recipient` from then on.
  package static func firstStep(
    for founders: [NodeID], protocolVersion: UInt16, recipient: Digest
  ) throws -> ControlWrite {
    let founders = founders.sorted()
    var state = ControlState(founders: founders, protocolVersion: protocolVersion)
    state.addInitialRecipient(recipient)
    return try step(installing: state, at: 1, for: founders)
  }

  private static func step(
    installing state: ControlState, at index: UInt64, for founders: [NodeID]
  ) throws -> ControlWrite {
    let snapshot = state.snapshotBytes
    _ = try ControlState(snapshot: snapshot, through: index, founders: founders)
    var step = ControlWrite(sequence: 1)
    step.hardState = RaftHardState(term: 1, vote: nil, commit: index)
    step.installedSnapshot = RaftSnapshot(
      index: index, term: 1, configuration: ControlPlaneConfiguration.bootstrap(of: founders),
      bytes: snapshot)
    return step
  }
}
