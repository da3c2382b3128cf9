internal import ControlCore
internal import CoreKit
internal import MembershipCore
internal import Primitives
internal import Records

/// Protocol version negotiation (see `ProtocolVersion`): finds the version that every member
/// supports, and propagates it to the control state.
///
/// ```
/// members advertise versions ─► validators consent ─► final state ─► leader ─► control state
/// ```
extension ControlPlane {
  /// The control state's active protocol version.
  package var protocolVersion: UInt16 { UInt16(clamping: state.settings.protocolVersion) }

  /// The protocol version that swarms may use, as far as the control plane is concerned.
  ///
  /// The stored commit index lags, so after a restart the control state can be older than it was,
  /// until a leader makes contact. The ledger is durable before its version is used, and never has
  /// a lower one than the control state; so it keeps the version from going back. A command that
  /// reaches the log ahead of its version is skipped by all members, and sent again.
  package var usableVersion: UInt16 { max(protocolVersion, versionAtStart) }

  /// The lowest protocol version that a peer must support.
  package var requiredVersion: UInt16 { max(ProtocolVersion.floor, usableVersion) }

  /// Computes the highest version that all members support, except removed ones; 0 while any
  /// member's is unknown.
  mutating func updateCommonVersion() {
    let versions = membership.members.filter { $0.state != .removed }.map(
      \.attributes.protocolVersion)
    commonVersion = versions.min() ?? 0
  }

  /// Records the protocol version of the final state.
  mutating func recordFinalVersion(_ version: UInt16, at now: Moment) {
    guard version > finalVersion else { return }
    finalVersion = version
    scheduleReconciliation(at: now, after: .zero)
  }

  /// As leader, writes the final state's protocol version into the control state.
  mutating func raiseVersion(at now: Moment, into effects: inout ControlPlaneEffects) {
    guard finalVersion > protocolVersion else { return }
    let operation = ControlOperation.setSetting(.rules, value: UInt64(finalVersion))
    guard !pending.entries.contains(where: { $0.value.command.operation == operation }) else {
      return
    }
    submit(
      nil, operation, idempotencyKey: nil,
      deadline: now.instant + ControlPlane.leaderCommandTimeout, at: now,
      into: &effects)
  }

  /// Stops the node if its binary does not support the active protocol version.
  func checkVersion(into effects: inout ControlPlaneEffects) {
    guard protocolVersion > ProtocolVersion.latest else { return }
    effects.notices.append(
      .unusable(
        "the cluster uses protocol version \(protocolVersion), but this binary supports up to "
          + "\(ProtocolVersion.latest): install the release that the other nodes run"))
  }

  /// Whether a forwarded command would raise the protocol version above the locally final one.
  func isPremature(_ operation: ControlOperation) -> Bool {
    guard case .setSetting(.rules, let value) = operation else { return false }
    return value > UInt64(finalVersion)
  }

  /// Rejects a peer below `requiredVersion`, which would skip other nodes' writes.
  ///
  /// Its messages are ignored from now on, and not only once the connection has closed. Otherwise
  /// each attempt to connect would make it a live member, which may be chosen as a relay.
  mutating func refuseOutdated(
    _ peer: PeerIndex, _ attributes: MemberAttributes, at now: Moment,
    into effects: inout ControlPlaneEffects
  ) {
    disconnect(peer, at: now)
    let node = peers[Int(peer.value)].node
    membership.handle(.refused(node, attributes), at: now, into: &membershipEffects)
    effects.outdated.append((peer, attributes.protocolVersion))
  }
}

extension MembershipMessage {
  /// Returns the attributes that the message advertises for a node.
  func attributes(of node: NodeID) -> MemberAttributes? {
    for update in updates where update.node == node {
      if case .alive(let attributes) = update.claim { return attributes }
    }
    return nil
  }
}
