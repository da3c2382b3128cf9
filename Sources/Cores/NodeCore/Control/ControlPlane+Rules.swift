internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import Records

/// The rules that all nodes read alike, see `ProtocolVersion`: which ones every member knows, and
/// how they get into the control state.
///
/// ```
/// members tell what they know ─► validators consent ─► final state ─► leader ─► control state
/// ```
extension ControlPlane {
  /// The rules in force for the control state.
  package var rules: UInt16 { UInt16(clamping: state.settings.protocolVersion) }

  /// The protocol version that swarms may use, as far as the control plane is concerned.
  ///
  /// The stored commit index lags, so after a restart the control state can be older than it was,
  /// until a leader is heard. The ledger is durable before its version is used, and never has a
  /// lower one than the control state; so it keeps the version from going back. A command that
  /// reaches the log ahead of its version is skipped by all members, and sent again.
  package var usableRules: UInt16 { max(rules, rulesAtStart) }

  /// Finds the highest rules that every member knows that was not removed; 0 while one has not been
  /// heard of.
  mutating func updateCommonRules() {
    let told = membership.members.filter { $0.state != .removed }.map(\.attributes.protocolVersion)
    commonRules = told.min() ?? 0
  }

  /// Takes note of the rules in the final state.
  mutating func noteFinalRules(_ rules: UInt16, at now: Moment) {
    guard rules > finalRules else { return }
    finalRules = rules
    planReconciliation(at: now, after: .zero)
  }

  /// Writes the rules of the final state into the control state: the leader's duty.
  mutating func raiseRules(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard finalRules > rules else { return }
    let operation = ControlOperation.setSetting(.rules, value: UInt64(finalRules))
    guard !pending.entries.contains(where: { $0.value.command.operation == operation }) else {
      return
    }
    submit(
      nil, operation, name: nil, deadline: now.instant + ControlPlane.dutySpan, at: now,
      into: &effects)
  }

  /// Stops a node whose program does not know the rules in force.
  func checkRules(into effects: inout ControlPlaneEffects) {
    guard rules > ProtocolVersion.latest else { return }
    effects.notices.append(
      .unusable(
        "the cluster uses protocol version \(rules), but this binary supports up to "
          + "\(ProtocolVersion.latest): install the release that the other nodes run"))
  }

  /// Whether a forwarded command would raise the rules beyond those that are final here.
  func isPremature(_ operation: ControlOperation) -> Bool {
    guard case .setSetting(.rules, let value) = operation else { return false }
    return value > UInt64(finalRules)
  }

  /// Turns away a peer that says that it knows less than what is in force: it would pass over what
  /// others write.
  func refuseOutdated(
    _ news: MembershipMessage, from peer: PeerIndex, into effects: inout ControlPlaneEffects
  ) {
    let node = peers[Int(peer.value)].node
    for update in news.updates where update.node == node {
      guard case .alive(let attributes) = update.claim, attributes.protocolVersion < rules else {
        continue
      }
      effects.outdated.append((peer, attributes.protocolVersion))
    }
  }
}
