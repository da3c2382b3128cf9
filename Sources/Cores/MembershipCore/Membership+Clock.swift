extension MembershipMessage {
  /// The lowest sequence number that is a clock reading, in milliseconds since 1970 (the year
  /// 2004). A node that has no clock reading counts from 1.
  private static let clockMin: UInt64 = 1 << 40

  /// Returns the sender's clock in milliseconds since 1970, if the message has a fresh reading.
  ///
  /// Only the sender interprets a ping's sequence number. Deriving it from the clock gives every
  /// receiver a clock sample without another field. The messages of a probe's indirect phase
  /// repeat the number of its first ping, which can be many seconds old.
  package func clockMilliseconds(over channel: MembershipChannel) -> UInt64? {
    guard channel == .datagram, case .ping(let sequence, _, _) = body else { return nil }
    return sequence >= MembershipMessage.clockMin ? sequence : nil
  }
}

extension Membership {
  /// How far sequence numbers may lead the clock, as they do in a burst of pings.
  private static let sequenceLeadMax: UInt64 = 500

  /// Returns a ping's sequence number: the local clock, or the next unused number.
  mutating func allocateSequence() -> UInt64 {
    // Peers would otherwise count a corrected clock as wrong until it had caught up again.
    let hasSteppedBack =
      clockMilliseconds > 0 && clockMilliseconds + Membership.sequenceLeadMax < nextSequence
    // Their numbers will be used again, and a new ack would give a false round-trip time.
    if hasSteppedBack { overduePings.removeAll() }
    if clockMilliseconds > nextSequence || hasSteppedBack { nextSequence = clockMilliseconds }
    defer { nextSequence += 1 }
    return nextSequence
  }
}
