extension MembershipMessage {
  /// The lowest sequence number that is a clock reading, in milliseconds since 1970 (the year
  /// 2004). Versions that send no clock count from 1.
  private static let clockMin: UInt64 = 1 << 40

  /// The sender's clock in milliseconds since 1970, if the message carries it.
  ///
  /// Only the sender interprets a ping's sequence number. Deriving it from the clock gives every
  /// receiver a clock sample in a format that all versions can decode.
  package var clockMilliseconds: UInt64? {
    switch body {
    case .ping(let sequence, _, _), .pingRequest(let sequence, _, _, _):
      sequence >= MembershipMessage.clockMin ? sequence : nil
    case .ack, .nack, .gossip, .exchange: nil
    }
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
