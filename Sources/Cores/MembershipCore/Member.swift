package import Primitives
package import Records

/// A member's state according to the local failure detector.
package enum MemberState: UInt8, Hashable, Sendable, CaseIterable {
  /// Responds to probes.
  case alive = 1
  /// Failed a probe, and can still refute the suspicion.
  case suspect = 2
  /// Did not refute a suspicion in time, or was never seen (incarnation 0).
  case down = 3
  /// Announced its departure.
  case left = 4
  /// Removed from the cluster by the caller; gossip cannot undo this.
  case removed = 5

  /// Whether the member counts as live. A suspect still does.
  package var isPresent: Bool {
    switch self {
    case .alive, .suspect: true
    case .down, .left, .removed: false
    }
  }
}

/// One member as a node sees it.
package struct Member: Hashable, Sendable {
  package let node: NodeID
  package var state: MemberState
  /// The number that the member raises to refute claims about it; 0 if it was never seen.
  package var incarnation: UInt64
  /// The attributes that the member last announced, or else those that the caller supplied.
  package var attributes: MemberAttributes
  /// The last reported load, in a unit that the caller defines.
  package var load: UInt16
  /// The local time of the last state change.
  package var since: Instant
  package var isConnected: Bool
  /// The smoothed round-trip time; `nil` before the first sample.
  package var roundTrip: TimeSpan?

  package init(
    node: NodeID, state: MemberState, incarnation: UInt64, attributes: MemberAttributes,
    load: UInt16, since: Instant, isConnected: Bool, roundTrip: TimeSpan?
  ) {
    self.node = node
    self.state = state
    self.incarnation = incarnation
    self.attributes = attributes
    self.load = load
    self.since = since
    self.isConnected = isConnected
    self.roundTrip = roundTrip
  }
}

/// A member as listed in the genesis file or the Raft log.
package struct KnownMember: Hashable, Sendable {
  package let node: NodeID
  /// The attributes to use until the member announces its own.
  package let attributes: MemberAttributes

  package init(node: NodeID, attributes: MemberAttributes) {
    self.node = node
    self.attributes = attributes
  }
}
