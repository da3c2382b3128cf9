package import Primitives

/// A transport's counters since its creation; all but `connections` are monotonic.
package struct QUICCounters: Sendable, Equatable {
  package var handshakesConfirmed: UInt64 = 0
  /// Handshakes rejected by this node or the peer.
  package var handshakesRefused: UInt64 = 0
  /// Handshakes that ended otherwise: timed out, unreachable, broken.
  package var handshakesFailed: UInt64 = 0
  /// Initial packets refused because a limit was reached.
  package var refusedByLimit: UInt64 = 0
  package var packetsIn: UInt64 = 0
  package var packetsOut: UInt64 = 0
  package var bytesIn: UInt64 = 0
  package var bytesOut: UInt64 = 0
  /// UDP datagrams that were not a QUIC packet for any connection.
  package var packetsDropped: UInt64 = 0
  /// UDP datagrams the kernel refused to send, other than for lack of buffer space.
  package var sendFailures: UInt64 = 0
  /// ICMP messages and local send errors, read from the sockets' error queues.
  package var socketErrors: UInt64 = 0
  /// Hints given to the owner that a peer's host refuses packets.
  package var refusalHints: UInt64 = 0
  /// Packets dropped in either direction by a blocking fault.
  package var faultsBlocked: UInt64 = 0
  /// Packets dropped in either direction by injected random loss.
  package var faultsLost: UInt64 = 0
  /// Packets delayed by a fault.
  package var faultsDelayed: UInt64 = 0
  /// Packets dropped because the delay queue was full.
  package var faultsDelayDropped: UInt64 = 0
  /// Datagrams withheld from an unresponsive peer.
  package var datagramsWithheld: UInt64 = 0
  /// Connections that the owner has abandoned.
  package var abandoned: UInt64 = 0
  /// Consensus frames received.
  package var consensusFramesIn: UInt64 = 0
  /// Consensus frames queued.
  package var consensusFramesOut: UInt64 = 0
  /// Control frames received.
  package var controlFramesIn: UInt64 = 0
  /// Control frames queued.
  package var controlFramesOut: UInt64 = 0
  /// Bundle frames received.
  package var bundleFramesIn: UInt64 = 0
  /// Bundle frames queued.
  package var bundleFramesOut: UInt64 = 0
  /// Requests received.
  package var requestsIn: UInt64 = 0
  /// Requests sent.
  package var requestsOut: UInt64 = 0
  /// Response frames received.
  package var responseFramesIn: UInt64 = 0
  /// Response frames queued.
  package var responseFramesOut: UInt64 = 0
  /// Framing violations, each of which closed a connection.
  package var malformedFrames: UInt64 = 0
  package var sendsHeldBack: UInt64 = 0
  package var retriesSent: UInt64 = 0
  /// Version negotiation packets sent.
  package var versionNegotiationsSent: UInt64 = 0
  package var statelessResetsSent: UInt64 = 0
  /// Datagrams (RFC 9221) received.
  package var datagramsIn: UInt64 = 0
  /// Datagrams handed to the network.
  package var datagramsOut: UInt64 = 0
  /// Datagrams dropped here because their queue was full.
  package var datagramsDropped: UInt64 = 0
  package var relayFramesForwarded: UInt64 = 0
  package var relayFramesDropped: UInt64 = 0
  /// Open connections, handshakes included.
  package var connections = 0

  package init() {}

  mutating func countFrameIn(_ channel: Channel) {
    switch channel {
    case .consensus: consensusFramesIn += 1
    case .control: controlFramesIn += 1
    case .bundles: bundleFramesIn += 1
    }
  }

  mutating func countFrameOut(_ channel: Channel) {
    switch channel {
    case .consensus: consensusFramesOut += 1
    case .control: controlFramesOut += 1
    case .bundles: bundleFramesOut += 1
    }
  }
}

extension QUICCounters: MetricSource {
  package static let metrics: Metrics<QUICCounters> = [
    "swarmoracle_quic_connections": Metric("Open QUIC connections.", \.connections),
    "swarmoracle_quic_handshakes_total": Metric(
      "QUIC handshakes by result.", by: "result", ("confirmed", \.handshakesConfirmed),
      ("refused", \.handshakesRefused), ("failed", \.handshakesFailed),
      ("limit", \.refusedByLimit)),
    "swarmoracle_quic_packets_total": Metric(
      "UDP packets by direction.", by: "direction", ("in", \.packetsIn), ("out", \.packetsOut)),
    "swarmoracle_quic_bytes_total": Metric(
      "UDP payload bytes by direction.", by: "direction", ("in", \.bytesIn), ("out", \.bytesOut)),
    "swarmoracle_quic_packets_dropped_total": Metric(
      "Packets that belong to no connection.", \.packetsDropped),
    "swarmoracle_quic_frames_malformed_total": Metric(
      "Malformed frames received.", \.malformedFrames),
    "swarmoracle_quic_sends_held_back_total": Metric(
      "Sends deferred by a full flow control window.", \.sendsHeldBack),
    "swarmoracle_quic_relay_frames_total": Metric(
      "Packet bursts forwarded around a broken link, or dropped for lack of a path or of room.",
      by: "result", ("forwarded", \.relayFramesForwarded), ("dropped", \.relayFramesDropped)),
    "swarmoracle_quic_retries_total": Metric("Retry packets sent.", \.retriesSent),
    "swarmoracle_quic_stateless_resets_total": Metric(
      "Stateless resets sent.", \.statelessResetsSent),
  ]
}
