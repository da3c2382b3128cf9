import Reactor

/// A peer that the transport keeps connected until it is forgotten.
struct DialTarget {
  var address: SocketAddress
  /// The earliest time at which the peer's signal that it is back may skip the backoff again.
  var nextImmediateDialAt: UInt64 = 0
  /// Attempts since the last stable connection.
  var attempts = 0
  /// Fires when the next attempt is due.
  var timer: TimerToken?
  /// The attempt in flight.
  var dialling: PeerConnectionID?
}
