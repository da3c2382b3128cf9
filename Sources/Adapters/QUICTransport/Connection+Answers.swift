import CQUIC

/// Letting acknowledgements wait for something to go with.
///
/// The library would send one an eighth of a round trip after each packet, which on a fast network
/// is a datagram, and a turn at both ends, for each that carries something. What this node says in
/// answer mostly follows within milliseconds, and takes the acknowledgement along. Not so after a
/// datagram, which is answered in the same turn or never: to wait would only be one more turn.
extension Connection {
  /// For how long it waits at most, in nanoseconds: well below the 25 ms that peers count with
  /// (RFC 9000, section 18.2).
  private static let answerDelay: UInt64 = 10_000_000
  /// Bytes that are acknowledged at once, as by TCP (RFC 5681, section 4.2): two full packets.
  private static let unansweredBytesMax = 2 * Int(CQUIC_PACKET_BYTES_MIN)

  /// The longest time that the library lets an acknowledgement wait, in nanoseconds.
  private static let libraryDelayMax: UInt64 = 25_000_000

  /// Whether packets came and call for no more than an acknowledgement that may wait.
  ///
  /// Without one a flush sends nothing but what the packets have shown to be lost, and no timer
  /// need be near that would bring it.
  func mayAnswerLater(at now: UInt64) -> Bool {
    hasOnlyHeard && hasUnansweredData && unansweredBytes < Connection.unansweredBytesMax && isQuiet
      && cquic_connection_expiry(library) <= now &+ Connection.libraryDelayMax
  }

  /// When the library's timer is to be heeded that is due at `expiry`.
  func putOff(_ expiry: UInt64, at now: UInt64) -> UInt64 {
    guard expiry < now &+ Connection.answerDelay, isQuiet else {
      answersAt = nil
      return expiry
    }
    let latest = answersAt ?? now &+ Connection.answerDelay
    answersAt = latest
    return max(expiry, latest)
  }

  /// Whether this side has nothing to say by itself.
  private var isQuiet: Bool {
    guard isConfirmed, contender == nil, datagrams.isEmpty, abandoned.isEmpty,
      bidirectionalCredit == 0
    else { return false }
    return consensusOut?.hasUnsent != true && controlOut?.hasUnsent != true
      && bundlesOut?.hasUnsent != true && !requestRotation.contains(where: \.hasUnsent)
      && !isRepairing
  }

  /// Whether something on a stream was lost and is not known to have arrived since. The library has
  /// it to send, of which the streams know nothing.
  private var isRepairing: Bool {
    streams.values.contains { stream in
      stream.isUnacknowledged
        && stream.isRepairing(after: cquic_connection_stream_losses(library, stream.id))
    }
  }
}
