package import Records

/// The active protocol versions and their activation times, by which all nodes agree which
/// operations count.
///
/// A binary ignores operations of versions that it does not know. An operation written before its
/// version is active, which no honest node does, would thus count at some nodes only. Instead it
/// counts nowhere: the final state records the time of each activation, and only later operations
/// count.
package struct ActiveVersions: Hashable, Sendable {
  /// The activation of a protocol version.
  package struct Activation: Hashable, Sendable {
    package let version: UInt16
    /// Operations that this version introduced count only if stamped after this time.
    package let time: HybridTime

    package init(version: UInt16, time: HybridTime) {
      self.version = version
      self.time = time
    }
  }

  /// The current version, see `ProtocolVersion`.
  package let current: UInt16
  /// The activations since the first version that introduced operations, ascending.
  package let activations: [Activation]

  package init(current: UInt16, activations: [Activation]) {
    self.current = current
    self.activations = activations
  }

  /// Creates the versions of a chain that began at `version`.
  package init(since version: UInt16) {
    self.init(current: version, activations: [Activation(version: version, time: .zero)])
  }

  /// Every version that this binary knows, active from time zero: for tables without a final state.
  package static let all = ActiveVersions(
    current: ProtocolVersion.latest, activations: [Activation(version: .max, time: .zero)])

  /// Whether an operation introduced by a version counts; `nil` while that version is not active.
  package func accepts(_ version: UInt16, at time: HybridTime) -> Bool? {
    if Self.isAlwaysActive(version) { return true }
    return activations.first { $0.version >= version }.map { time > $0.time }
  }

  /// Whether a version is active, and was already at `time`.
  package func isActive(_ version: UInt16, at time: HybridTime) -> Bool {
    accepts(version, at: time) ?? false
  }
}
