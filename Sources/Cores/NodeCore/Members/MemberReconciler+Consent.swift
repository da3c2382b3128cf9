internal import SwarmState
internal import BFTCore
package import ControlCore
package import ExecutionCore
internal import Primitives
package import Records

/// A validator's automatic consent. The control state only selects among the changes that the
/// operator has signed, since a Byzantine member can write anything into it.
extension MemberReconciler {
  /// Returns the consent that a validator has yet to give.
  ///
  /// - Parameters:
  ///   - chain: the chain of `main` or of a swarm with manual validator changes.
  ///   - machine: the validator's replica of that swarm.
  ///   - statuses: every key in its ledger's table of validators.
  ///   - isAuthorized: `MemberChange.isAuthorized(by:)` for the pinned key, which callers may
  ///   cache.
  /// - Returns: the event for the finality plane, if any.
  package func consent(
    on chain: ChainID, in machine: borrowing SwarmMachine,
    _ statuses: [(node: NodeID, status: ValidatorStatus)], isAuthorized: (MemberChange) -> Bool
  ) -> FinalityPlaneEvent? {
    guard let finality = machine.finality else { return nil }
    let engine = finality.engine
    guard finality.protocolVersion.current >= ProtocolVersion.floor, engine.consentBlocker == nil,
      engine.areValidatorsSettled,
      !statuses.contains(where: { $0.status == .joining || $0.status == .leaving })
    else { return nil }
    let localNode = machine.node
    let own = engine.proposedChanges.first { $0.supporters.contains(localNode) }
    if let own, keepsManualConsent(removing: own.removed, from: engine.validators) { return nil }
    var view = self
    view.validators[chain] = engine.validators.members
    // Lookup only.
    let retired = Set(statuses.map(\.node))
    let changes = state.memberChanges.filter {
      $0.covers(chain) && !retired.contains($0.id) && isAuthorized($0)
    }
    guard let next = view.nextChange(on: chain, engine.validators, among: changes) else {
      return nil
    }
    if let own, own.added == next.added, own.removed == next.removed { return nil }
    return .proposeChange(added: next.added, removed: next.removed)
  }

  /// A consent that the host's operator has given by hand names no one-time key. It yields only to
  /// a running change that all validators can follow.
  private func keepsManualConsent(removing removed: [NodeID], from set: ValidatorSet) -> Bool {
    guard removed.allSatisfy(set.members.contains) else { return false }
    let hasRunningChange = state.memberChanges.contains { $0.phase == .running }
    return !hasRunningChange || set.members.contains(where: unpinned.contains)
  }

  private func nextChange(on chain: ChainID, _ set: ValidatorSet, among changes: [MemberChange])
    -> ValidatorChange?
  {
    // Retiring the key of a revoked or unused authorization makes the revocation final.
    let unused = changes.filter { change in
      change.phase == .standby ? chain != main : change.isFinished
    }
    if !unused.isEmpty {
      return ValidatorChange(added: [], removed: unused.prefix(Reconfiguration.nodesMax).map(\.id))
    }
    for change in changes where change.phase == .running {
      if let next = substitution(change, on: chain, set) { return next }
    }
    guard chain == main, set.count < ValidatorSet.countMax else { return nil }
    let joinsMax = ValidatorRotation.joinsMax(after: set, under: ProtocolVersion.floor)
    let due = dueCandidates(among: changes).prefix(min(Reconfiguration.nodesMax, joinsMax))
    guard !due.isEmpty else { return nil }
    return ValidatorChange(added: due.compactMap { $0.successor(on: main) }, removed: due.map(\.id))
  }

  private func substitution(_ change: MemberChange, on chain: ChainID, _ set: ValidatorSet)
    -> ValidatorChange?
  {
    let leaver = change.terms.leaver
    let successor = change.successor(on: chain)
    let added = [successor].compactMap(\.self).filter { !set.members.contains($0) }
    let hosts =
      chain == main ? members : state.swarms.first { $0.chain == chain }?.activeHosts ?? []
    if let leaver {
      guard set.members.contains(leaver), successor != leaver else { return nil }
    } else {
      // `dueCandidates` decides when `main` grows.
      guard chain != main, !added.isEmpty else { return nil }
    }
    if change.terms.invites, successor == nil { return nil }
    guard added.allSatisfy({ reachable.contains($0) && hosts.contains($0) }),
      fault(replacing: leaver, by: successor, on: chain, of: "") == nil
    else { return nil }
    return ValidatorChange(added: added, removed: [leaver, change.id].compactMap(\.self))
  }
}
