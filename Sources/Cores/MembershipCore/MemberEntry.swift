internal import Primitives
internal import Records

/// An active suspicion of a member.
struct Suspicion: Sendable {
  /// The local start time.
  var start: Instant
  /// The nodes whose probes failed, in the order that their reports arrived.
  var accusers: [NodeID]
  /// Whether the member's host reported that no process is listening.
  var hasCrashHint = false
  /// Whether this node has pinged the member over the reliable channel.
  var isChecked = false
  /// Whether the member has sent a message since the suspicion started.
  var isContradicted = false
}

/// The local state of one other member.
struct MemberEntry: Sendable {
  let node: NodeID
  var state = MemberState.down
  var incarnation: UInt64 = 0
  var attributes: MemberAttributes
  /// The incarnation under which the attributes were announced; 0 if the caller supplied them.
  var attributesIncarnation: UInt64 = 0
  var load: UInt16 = 0
  var since: Instant
  var isConnected: Bool
  /// The time of the last message from the member, or of an indirect ack for it.
  var lastHeard: Instant?
  /// Whether its last message had a lower incarnation than the one known for it.
  var hasStaleIncarnation = false
  var roundTrip = RoundTrip()
  /// Set exactly while the state is `suspect`.
  var suspicion: Suspicion?
  var announceDue: Instant
  var announceBackoff: TimeSpan
  /// The last time that the member was sent its own record unrequested.
  var reconciledAt: Instant?
  /// The last time that the member was sent the full state on request.
  var exchangedAt: Instant?

  init(_ member: KnownMember, isConnected: Bool, at now: Instant, backoff: TimeSpan) {
    node = member.node
    attributes = member.attributes
    since = now
    self.isConnected = isConnected
    announceDue = now + backoff
    announceBackoff = backoff
  }

  /// Whether the member is down but connected, and so is pinged periodically.
  var needsAnnounce: Bool { isConnected && state == .down }

  /// Whether the member is connected and live.
  var isReachable: Bool { isConnected && state.isPresent }

  /// The update that describes the member's state; `nil` if there is none or it is incomplete.
  var record: MembershipUpdate? {
    guard incarnation > 0 else { return nil }
    switch state {
    case .alive:
      guard attributesIncarnation == incarnation else { return nil }
      return MembershipUpdate(node: node, incarnation: incarnation, claim: .alive(attributes))
    case .suspect:
      guard let accuser = suspicion?.accusers.first else { return nil }
      return MembershipUpdate(node: node, incarnation: incarnation, claim: .suspect(by: accuser))
    case .down:
      return MembershipUpdate(node: node, incarnation: incarnation, claim: .down)
    case .left:
      return MembershipUpdate(node: node, incarnation: incarnation, claim: .left)
    case .removed:
      return nil
    }
  }

  /// The member's last known `alive` update.
  var announcement: MembershipUpdate? {
    guard attributesIncarnation > 0 else { return nil }
    return MembershipUpdate(
      node: node, incarnation: attributesIncarnation, claim: .alive(attributes))
  }
}
