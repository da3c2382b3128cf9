internal import Primitives
internal import Records

/// An in-flight probe of one member.
struct Probe: Sendable {
  enum Phase: Sendable {
    /// The member was pinged directly.
    case direct
    /// The member was also pinged through helpers and over the reliable channel.
    case indirect
    /// An ack arrived before the end of the period.
    case acked
  }

  let sequence: UInt64
  let target: NodeID
  let start: Instant
  /// The time at which the indirect phase starts.
  let indirectDue: Instant
  /// The deadline for an ack.
  let end: Instant
  /// The start of the next probe if this one succeeds.
  let periodEnd: Instant
  var phase = Phase.direct
  /// The helpers that have not sent a nack.
  var helpers: [NodeID] = []
  /// Whether any ping request was sent.
  var hadHelpers = false
  /// The helpers that have reached the member, fastest first.
  var witnesses: [NodeID] = []
  /// Whether the member itself has responded.
  var isAckedDirectly = false
}

/// A ping sent on behalf of another node.
struct Relay: Sendable {
  /// The local sequence number.
  let sequence: UInt64
  let target: NodeID
  let requester: NodeID
  let requesterSequence: UInt64
  /// The incarnation of the target's attributes known to the requester.
  let knownIncarnation: UInt64
  /// The time at which the requester is sent a nack.
  let due: Instant
}
