import CQUIC

/// Detection of a peer that acknowledges nothing.
///
/// Acknowledgements count rather than packets, because a peer that receives nothing still sends.
extension Connection {
  /// The shortest wait for an acknowledgement, in nanoseconds: more than a busy host's pauses.
  private static let silenceMin: UInt64 = 200_000_000
  /// The wait in probe timeouts, as for persistent congestion (RFC 9002, section 7.6.1).
  private static let silenceProbeTimeouts: UInt64 = 3
  /// The minimum time between two calls of `skipBackoff` that take effect, in nanoseconds. Each
  /// doubles the backoff, so a path that passes only probes would soon reach the idle timeout.
  private static let skipInterval: UInt64 = 1_000_000_000

  /// The time from which the peer counts as silent; `.max` while nothing awaits its response.
  var silenceDeadline: UInt64 {
    var waitingSince = unresponsiveSince
    for stream in streams.values where stream.isUnacknowledged && !stream.hasEnded {
      waitingSince = min(waitingSince, stream.progressedAt)
    }
    guard waitingSince != .max else { return .max }
    let timeout = Connection.silenceProbeTimeouts * cquic_connection_probe_timeout(library)
    return max(waitingSince, progressedAt) + max(timeout, Connection.silenceMin)
  }

  /// Whether this is a dial that has ended without any response from the peer.
  func isUnanswered(endedBy reason: DisconnectReason) -> Bool {
    guard role == .dialler, !hasReceived else { return false }
    if case .unreachable = reason { return true }
    return reason == .handshakeTimedOut
  }

  /// Makes a silent connection's backed-off probe timeout expire now.
  ///
  /// The library has no call for that, and sends nothing else while lost packets fill the
  /// congestion window. So its clock skips the wait. If the idle timeout comes first, the
  /// connection ends and is dialled again.
  func skipBackoff(at now: UInt64) {
    guard silenceDeadline <= now, now >= nextSkipAt, contender == nil else { return }
    // A keep-alive would hide the probe timeout, and is subject to the congestion window.
    cquic_connection_keep_alive(library, transport.configuration.idleTimeout)
    let expiry = cquic_connection_expiry(library)
    cquic_connection_keep_alive(library, transport.configuration.keepAliveInterval)
    let isBackedOff = expiry != .max && expiry > now + cquic_connection_probe_timeout(library)
    guard isBackedOff else { return }
    nextSkipAt = now + Connection.skipInterval
    cquic_connection_skip_time(library, expiry - now)
  }
}
