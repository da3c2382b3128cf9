import CQUIC
import Reactor

/// Distinguishes a restarted peer from a second process with the same key.
///
/// Both present the connected peer's key with a different incarnation. So the existing connection
/// is probed before the new one is announced. If its process has exited, the probe times out or the
/// successor resets the connection, and the new one replaces it. If it responds, it stays, and the
/// new one is closed with the address at which the key is in use.
extension QUICTransport {
  /// The bounds of the liveness probe's timeout, in nanoseconds.
  private static let livenessTimeout: ClosedRange<UInt64> = 50_000_000...1_000_000_000

  /// Holds `contender` until `existing` responds to a probe or times out.
  func probeLiveness(_ existing: Connection, against contender: Connection) {
    if let oldContender = existing.contender { close(oldContender, .replaced, .replaced) }
    existing.contender = contender
    // A keep-alive interval of 1 ns forces a PING at the next write, at the end of this iteration.
    cquic_connection_keep_alive(existing.library, 1)
    markDirty(existing)
    let livenessTimeout = min(
      max(
        3 * cquic_connection_probe_timeout(existing.library),
        QUICTransport.livenessTimeout.lowerBound),
      QUICTransport.livenessTimeout.upperBound)
    loop.schedule(at: loop.now() &+ livenessTimeout) { [weak self, weak existing, weak contender] in
      guard let existing, let contender, existing.contender === contender else { return }
      self?.close(existing, .replaced, .replaced)
    }
  }

  /// Restores the keep-alive interval once an ack-eliciting packet is in flight. A packet that
  /// carries an ACK omits the probe, which then goes in the next one.
  func stopProbing(_ connection: Connection) {
    guard !connection.hasEnded, bytesInFlight(on: connection) > 0 else { return }
    cquic_connection_keep_alive(connection.library, configuration.keepAliveInterval)
  }

  /// Returns the unacknowledged bytes. Only their decrease proves liveness, since the library
  /// silently ignores packets that are not the peer's.
  func bytesInFlight(on connection: Connection) -> UInt64 {
    var statistics = cquic_statistics()
    cquic_connection_statistics(connection.library, &statistics)
    return statistics.bytes_in_flight
  }

  /// Rejects the contender of a connection that has proved alive: it is a second process.
  func refuseContender(of connection: Connection) {
    guard let contender = connection.contender else { return }
    connection.contender = nil
    close(contender, .keyInUse, .keyInUse(at: "\(currentAddress(of: connection))"))
  }
}
