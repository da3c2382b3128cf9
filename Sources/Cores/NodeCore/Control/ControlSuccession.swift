internal import ControlCore
internal import RaftCore
package import Records
package import Wire

/// Lets the control log of a cluster begin with the state of another one, whose nodes are gone.
///
/// Every founder begins with the same snapshot: at one index, of one term, with one configuration.
/// So their logs match, and one that has lost its own takes the leader's, as in any cluster.
package enum ControlSuccession {
  /// Indexes and revisions that are left out, so that none is given twice: more than `SoleVoter`
  /// may have left out since the old state was written down.
  package static let leap: UInt64 = 1 << 40

  /// The step that puts the beginning into the place of an empty log.
  ///
  /// - Parameters:
  ///   - founders: the founders of the new cluster.
  ///   - bytes: the old state, as `ControlState` writes it; `nil` when nothing is known of it.
  ///   - cursor: where webhooks go on.
  /// - Returns: the step, the same for every founder.
  /// - Throws: `WireError` when the bytes are no state.
  package static func step(
    for founders: [NodeID], after bytes: [UInt8]?, webhookCursor cursor: String
  ) throws(WireError) -> ControlWrite {
    let founders = founders.sorted()
    var state = ControlState()
    if let bytes {
      state = try ControlState(
        snapshot: bytes, through: RaftLimits.numberMax - leap)
    }
    let next = state.successor(
      founders: founders, indexGap: leap, webhookCursor: cursor)
    var step = ControlWrite(sequence: 1)
    step.hardState = RaftHardState(term: 1, vote: nil, commit: next.appliedIndex)
    step.installedSnapshot = RaftSnapshot(
      index: next.appliedIndex, term: 1,
      configuration: ControlPlaneConfiguration.bootstrap(of: founders), bytes: next.snapshotBytes)
    return step
  }
}
