package import Wire
/// A swarm's session with one peer, over the connection that all swarms share.
///
/// Gossip and BFT exchange their state when a connection begins, but hosts open and close a swarm
/// while the connection stays. So each side draws a nonce, and the session is up once the peer has
/// echoed it. Handshake messages are ordered with gossip, so a gossip hello never arrives before
/// the session is up.
package struct SwarmLink: Sendable {
  /// A message of the nonce exchange.
  package struct Handshake: Hashable, Sendable, WireCodable {
    /// The sender's nonce; 0 when it has closed the swarm.
    let nonce: UInt64
    /// The receiver's nonce as the sender knows it.
    let echo: UInt64

    package func encode(into writer: inout WireWriter) {
      writer.write(nonce)
      writer.write(echo)
    }
  }

  /// Whether frames flow.
  package private(set) var isUp = false
  private let localNonce: UInt64
  private var peerNonce: UInt64 = 0

  /// Begins a session with a fresh nonce; with 0, sending `handshake` ends the session.
  package init(nonce: UInt64) { localNonce = nonce }

  /// The message to send.
  package var handshake: Handshake { Handshake(nonce: localNonce, echo: peerNonce) }

  /// Handles the peer's message. If the peer has a new nonce, the previous session has ended, and
  /// the caller must send `handshake` before anything else.
  package mutating func receive(_ handshake: Handshake) -> (
    hasExited: Bool, mustReply: Bool, hasBegun: Bool
  ) {
    let wasUp = isUp
    let isNew = handshake.nonce != peerNonce
    peerNonce = handshake.nonce
    isUp = peerNonce != 0 && handshake.echo == localNonce
    return (wasUp && (isNew || !isUp), isNew && peerNonce != 0, isUp && (isNew || !wasUp))
  }
}

extension SwarmLink.Handshake {
  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    nonce = try cursor.readUInt64(span)
    echo = try cursor.readUInt64(span)
  }
}
