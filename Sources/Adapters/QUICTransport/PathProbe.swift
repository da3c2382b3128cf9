import CQUIC

/// A test of the path to a silent peer.
///
/// Its packet has a reserved QUIC version, to which every endpoint responds with version
/// negotiation (RFC 9000, sections 6.1 and 15). That needs no connection, no congestion window and
/// no cryptography.
struct PathProbe {
  /// The long header form, then a version of the reserved pattern `0x?a?a?a?a`.
  private static let header: [UInt8] = [0xc0, 0x0a, 0x0a, 0x0a, 0x0a]

  let peer: PeerKey
  /// The random connection ID that a response echoes, which an off-path attacker cannot guess.
  let identifier: ConnectionIdentifier
  let packet: [UInt8]
  /// The earliest time to send the packet.
  let startsAt: UInt64

  init(peer: PeerKey, startsAt: UInt64) {
    self.peer = peer
    self.startsAt = startsAt
    var random = cquic_id()
    random.length = UInt8(CQUIC_CONNECTION_ID_BYTES)
    let count = Int(random.length)
    let bytes = withUnsafeMutableBytes(of: &random.bytes) { buffer in
      cquic_random(buffer.baseAddress?.assumingMemoryBound(to: UInt8.self), count)
      return [UInt8](buffer.prefix(count))
    }
    identifier = ConnectionIdentifier(random)
    // It serves as both destination and source ID.
    let field = [random.length] + bytes
    let content = PathProbe.header + field + field
    // Endpoints ignore a smaller packet of an unknown version (RFC 9000, section 5.2.2).
    packet = content + repeatElement(0, count: QUICConfiguration.packetBytesMin - content.count)
  }
}
