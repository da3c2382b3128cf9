internal import CQUIC
package import Reactor

/// A transport's identity, addresses and limits. Times are in nanoseconds.
package struct QUICConfiguration: Sendable {
  /// The congestion controllers the library has.
  package enum CongestionControl: UInt32, Sendable {
    case reno = 0
    case cubic = 1
    case bbr = 2
  }

  /// The certificate presented in the handshake. Peers accept only Ed25519.
  package enum Credential: Sendable {
    case ed25519
    case none
    case ecdsa
  }

  /// The 32-byte Ed25519 seed of the node's key.
  package var identitySeed: [UInt8]
  /// Addresses to bind, each with a socket of its own; port 0 lets the kernel choose.
  package var bindAddresses: [SocketAddress]
  /// Seeds the jitter of reconnecting.
  package var jitterSeed: UInt64
  /// Values other than the default exist only to test that they are rejected.
  package var credential = Credential.ed25519
  /// The application protocol (RFC 7301); both sides must name the same.
  package var applicationProtocol = "swarmoracle/2"

  /// The maximum UDP payload of an established connection. Raise it only if every path's MTU
  /// allows.
  package var packetBytes = packetBytesMin

  /// The time without stream progress from a responsive peer after which the packet size drops to
  /// the minimum.
  package var blackHoleTimeout: UInt64 = 1_000_000_000

  /// Open connections, handshakes included; further ones are refused.
  package var connectionsMax = 512
  /// Inbound handshakes in progress; further ones are refused.
  package var handshakesMax = 128
  /// Whether inbound handshakes are answered; if not, they are dropped silently.
  package var acceptsConnections = true
  /// The number of inbound handshakes in progress at which a Retry round trip is required.
  package var handshakesBeforeRetry = 32
  /// Bytes of frames waiting or unacknowledged on a connection, over all streams, above which
  /// bundles and requests are held back.
  package var bufferedBytesMax = 8 << 20
  /// Bytes waiting or unacknowledged on the consensus channel.
  package var consensusWindowBytes = 4 << 20
  /// Bytes waiting or unacknowledged on the control channel.
  package var controlWindowBytes = 1 << 20
  /// Bytes waiting or unacknowledged on the bundle channel.
  package var bundleWindowBytes = 4 << 20
  /// Bytes waiting or unacknowledged on one request stream.
  package var requestWindowBytes = 1 << 20
  /// The largest frame, sent or accepted.
  package var frameBytesMax = 1 << 20
  /// Inbound requests served at once, per connection.
  package var requestsMax = 16
  /// The sum of a response's frames.
  package var responseBytesMax = 64 << 20
  /// Datagrams waiting to be sent, per connection; further ones are dropped.
  package var datagramsQueuedMax = 64
  /// Packets delayed by faults at once; further ones are dropped.
  package var delayedPacketsMax = 16_384
  /// Bytes of packets delayed by faults; further ones are dropped.
  package var delayedBytesMax = 16 << 20
  /// The flow control window of one inbound stream.
  package var receiveWindowBytes = 2 << 20
  /// The inbound flow control window of a connection.
  package var connectionReceiveWindowBytes = 8 << 20

  /// Idle time after which a PING is sent.
  package var keepAliveInterval: UInt64 = 5_000_000_000
  /// Idle time after which a connection is closed.
  package var idleTimeout: UInt64 = 20_000_000_000
  /// Time for a handshake to complete.
  package var handshakeTimeout: UInt64 = 5_000_000_000
  /// Time for a dialled peer to send its first packet.
  package var dialTimeout: UInt64 = 2_000_000_000
  /// Idle time after which a request fails.
  package var requestTimeout: UInt64 = 10_000_000_000
  /// The first delay before dialling again.
  package var reconnectDelayMin: UInt64 = 100_000_000
  /// The longest delay before dialling again.
  package var reconnectDelayMax: UInt64 = 1_000_000_000
  /// The minimum time between two hints that a peer's host refuses packets.
  package var refusalInterval: UInt64 = 100_000_000
  package var retryTokenLifetime: UInt64 = 10_000_000_000
  package var congestionControl = CongestionControl.cubic

  /// The UDP payload size that every path must support (RFC 9000, section 14).
  package static let packetBytesMin = Int(CQUIC_PACKET_BYTES_MIN)
  /// The upper bound of `packetBytes`.
  package static let packetBytesMax = Int(CQUIC_PACKET_BYTES_MAX)
  /// Bytes a datagram may carry: what fits the smallest path QUIC allows, 1,200 bytes (RFC 9000,
  /// section 14), after packet and frame headers.
  package static let datagramBytesMax = 1_100

  package init(identitySeed: [UInt8], bindAddresses: [SocketAddress], jitterSeed: UInt64) {
    self.identitySeed = identitySeed
    self.bindAddresses = bindAddresses
    self.jitterSeed = jitterSeed
  }

  func windowBytes(of channel: Channel) -> Int {
    switch channel {
    case .consensus: consensusWindowBytes
    case .control: controlWindowBytes
    case .bundles: bundleWindowBytes
    }
  }

  func checkLimits() {
    precondition(identitySeed.count == 32, "a seed has 32 bytes, not \(identitySeed.count)")
    precondition(!bindAddresses.isEmpty, "a transport needs an address to bind")
    precondition(
      (QUICConfiguration.packetBytesMin...QUICConfiguration.packetBytesMax).contains(packetBytes),
      "packets of \(packetBytes) bytes")
    precondition(connectionsMax > 0, "connectionsMax \(connectionsMax)")
    precondition(frameBytesMax > 0, "frameBytesMax \(frameBytesMax)")
    precondition(
      frameBytesMax + FrameAssembler.headerBytes <= bufferedBytesMax,
      "a frame of \(frameBytesMax) bytes could never be sent")
    precondition(requestsMax > 0, "requestsMax \(requestsMax)")
    precondition(
      reconnectDelayMin > 0 && reconnectDelayMin <= reconnectDelayMax,
      "reconnect delays \(reconnectDelayMin)...\(reconnectDelayMax)")
    precondition(
      keepAliveInterval < idleTimeout,
      "a keep-alive of \(keepAliveInterval) ns is too long for an idle timeout of \(idleTimeout) ns"
    )
  }
}
