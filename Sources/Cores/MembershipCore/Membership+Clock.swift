extension MembershipMessage {
  /// The lowest sequence number that is a clock reading, in milliseconds since 1970 (the year
  /// 2004). Versions that send no clock count from 1.
  private static let clockMin: UInt64 = 1 << 40

  /// Returns the sender's clock in milliseconds since 1970, if the message has a fresh reading.
  ///
  /// Only the sender interprets a ping's sequence number. Deriving it from the clock gives every
  /// receiver a clock sample in a format that all versions can decode. The messages of a probe's
  /// indirect phase repeat the number of its first ping, which can be many seconds old.
  package func clockMilliseconds(over channel: MembershipChannel) -> UInt64? {
    guard channel == .datagram, case .ping(let sequence, _, _) = body else { return nil }
    return sequence >= MembershipMessage.clockMin ? sequence : nil
  }
}

extension Membership {
  /// The time within which an ack may still arrive.
  private static let ackWindowMilliseconds: UInt64 = 60_000

  /// Returns a ping's sequence number: the local clock, or the next unused number if the clock
  /// would repeat one that may still be acked.
  mutating func allocateSequence() -> UInt64 {
    let isClockFarBehind = clockMilliseconds + Membership.ackWindowMilliseconds < nextSequence
    let canRewind = isClockFarBehind && clockMilliseconds > 0
    if clockMilliseconds > nextSequence || canRewind {
      nextSequence = clockMilliseconds
    }
    defer { nextSequence += 1 }
    return nextSequence
  }
}
