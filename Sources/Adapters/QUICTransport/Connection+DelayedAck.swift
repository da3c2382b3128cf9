import CQUIC

/// Delays ACKs to piggyback them on outgoing data.
///
/// The library would send an ACK an eighth of a round trip after each packet. On a fast network
/// that costs one UDP datagram and a loop iteration at both ends per data packet. This node's
/// response usually follows within milliseconds and carries the ACK. QUIC datagrams are exempt:
/// they get a response in the same iteration or never, so a delay would only add a wakeup.
extension Connection {
  /// The maximum delay in nanoseconds: well below the 25 ms that peers assume (RFC 9000, section
  /// 18.2).
  private static let ackDelay: UInt64 = 10_000_000
  /// The bytes that trigger an immediate ACK, as in TCP (RFC 5681, section 4.2): two full packets.
  private static let ackPendingBytesMax = 2 * Int(CQUIC_PACKET_BYTES_MIN)

  /// The library's maximum ACK delay, in nanoseconds.
  private static let libraryDelayMax: UInt64 = 25_000_000

  /// Whether the received packets require only an ACK that can be delayed.
  ///
  /// Without a pending ACK, a flush sends only retransmissions of newly detected losses, and no
  /// timer is guaranteed to trigger them soon.
  func mayDelayAck(at now: UInt64) -> Bool {
    hasOnlyReceived && hasAckPendingData && ackPendingBytes < Connection.ackPendingBytesMax
      && hasNothingToSend
      && cquic_connection_expiry(library) <= now &+ Connection.libraryDelayMax
  }

  /// Returns the time at which to handle a library timer that is due at `expiry`.
  func delayedExpiry(_ expiry: UInt64, at now: UInt64) -> UInt64 {
    guard expiry < now &+ Connection.ackDelay, hasNothingToSend else {
      ackDeadline = nil
      return expiry
    }
    let latest = ackDeadline ?? now &+ Connection.ackDelay
    ackDeadline = latest
    return max(expiry, latest)
  }

  private var hasNothingToSend: Bool {
    guard isConfirmed, contender == nil, datagrams.isEmpty, pendingResets.isEmpty,
      bidirectionalCredit == 0
    else { return false }
    if let consensusOut, consensusOut.hasUnsent { return false }
    if let controlOut, controlOut.hasUnsent { return false }
    if let bundlesOut, bundlesOut.hasUnsent { return false }
    return !requestRotation.contains(where: \.hasUnsent) && !isRetransmitting
  }

  /// Whether lost stream data is still unacknowledged. The library queues its retransmission, which
  /// the streams do not see.
  private var isRetransmitting: Bool {
    streams.values.contains { stream in
      stream.isUnacknowledged
        && stream.isRetransmitting(after: cquic_connection_stream_losses(library, stream.id))
    }
  }
}
