/// A connection's maximum packet size, in bytes of UDP payload.
///
/// It starts at QUIC's minimum. An operator may configure more for networks with a larger MTU. The
/// size then drops permanently when the network reports a packet as too long, or when a responsive
/// peer acknowledges nothing on a stream for a while, which indicates an MTU black hole.
struct PacketSize {
  private(set) var bytes = QUICConfiguration.packetBytesMin
  /// The time without progress after which a stream counts as stuck.
  private let timeout: UInt64
  private var receivedAt: UInt64 = 0
  /// The end of the peer's last long silence, after which it needs time to catch up.
  private var responsiveSince: UInt64 = 0

  init(timeout: UInt64) { self.timeout = timeout }

  /// Whether the size exceeds QUIC's minimum.
  var isRaised: Bool { bytes > QUICConfiguration.packetBytesMin }

  /// Switches to the configured size.
  mutating func raise(to size: Int) { bytes = size }

  /// Lowers the size to `limit`, but not below the minimum; returns whether it changed.
  mutating func lower(to limit: Int) -> Bool {
    let newSize = max(QUICConfiguration.packetBytesMin, limit)
    guard newSize < bytes else { return false }
    bytes = newSize
    return true
  }

  /// Records the arrival of a packet from the peer.
  mutating func recordPacket(at now: UInt64) {
    if now &- receivedAt > timeout / 2 { responsiveSince = now }
    receivedAt = now
  }

  /// Whether a stream last acknowledged at `progress` is stuck.
  func isStuck(since progress: UInt64) -> Bool {
    let start = max(progress, responsiveSince)
    return receivedAt > start && receivedAt - start > timeout
  }
}
