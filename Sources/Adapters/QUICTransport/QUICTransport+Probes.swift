import CPlatform
import CQUIC
import Reactor

/// Detection of a path's recovery (docs/decisions/0063-silent-peers-are-probed.md).
///
/// QUIC's retransmissions and this transport's dials back off, so on their own they notice the end
/// of an outage late. Silent peers are therefore probed at a constant interval, and a response
/// ends the backoff.
extension QUICTransport {
  /// The time between two rounds of probes, in nanoseconds.
  private static let probeInterval: UInt64 = 100_000_000
  /// The maximum number of probes in a round. Further silent peers take turns.
  private static let probesPerRoundMax = 8
  /// The time after which a peer counts as gone, and is left to the dials, in nanoseconds.
  private static let probeDuration: UInt64 = 900_000_000_000
  /// The time for which a handshake's response may trail that of a later probe, in nanoseconds.
  private static let handshakeLag: UInt64 = 25_000_000

  /// Probes a peer while it is silent.
  func startProbes(of peer: PeerKey) {
    guard !isProbing(peer) else { return }
    probes.append(makeProbe(of: peer))
    if probeTimer == nil { scheduleProbes() }
  }

  func stopProbes(of peer: PeerKey) {
    probes.removeAll { $0.peer == peer }
  }

  func isProbing(_ peer: PeerKey) -> Bool {
    probes.contains { $0.peer == peer }
  }

  /// Handles a version negotiation packet; false if it responds to no probe.
  func receiveProbeResponse(_ identifier: ConnectionIdentifier) -> Bool {
    guard let index = probes.firstIndex(where: { $0.identifier == identifier }) else {
      return false
    }
    let peer = probes[index].peer
    if let fault = fault(for: peer), drops(packetUnder: fault) { return true }
    // Responses that are still in flight say nothing about the packets sent from now on.
    probes[index] = makeProbe(of: peer)
    if let connection = byKey[peer] {
      scheduleRetransmission(on: connection)
    } else {
      loop.schedule(at: loop.now() + QUICTransport.handshakeLag) { [weak self] in
        self?.skipDialBackoff(peer)
      }
    }
    return true
  }

  /// Ends a connection's retransmission backoff, unless it recovers by itself within one probe
  /// timeout.
  func scheduleRetransmission(on connection: Connection) {
    let inFlight = bytesInFlight(on: connection)
    let timeout = cquic_connection_probe_timeout(connection.library)
    loop.schedule(at: loop.now() + timeout) { [weak self, weak connection] in
      guard let self, let connection, !connection.hasEnded else { return }
      // A packet sent since then tests the path itself, and skipped time would inflate its RTT.
      guard bytesInFlight(on: connection) == inFlight else { return }
      connection.skipBackoff(at: loop.now())
      rearm(connection)
    }
  }

  private func makeProbe(of peer: PeerKey) -> PathProbe {
    PathProbe(peer: peer, startsAt: loop.now() + QUICTransport.probeInterval)
  }

  private func scheduleProbes() {
    probeTimer = loop.schedule(at: loop.now() + QUICTransport.probeInterval) { [weak self] in
      self?.sendProbes()
    }
  }

  private func sendProbes() {
    probeTimer = nil
    probes = probes.filter { isSilent($0.peer) }
    guard !probes.isEmpty, !isShuttingDown else { return }
    let now = loop.now()
    let round = Array(
      probes.filter { now < $0.startsAt + QUICTransport.probeDuration }
        .prefix(QUICTransport.probesPerRoundMax))
    probes = probes.filter { probe in !round.contains { $0.peer == probe.peer } } + round
    scheduleProbes()
    for probe in round where probe.startsAt <= now { send(probe) }
  }

  /// Whether a peer acknowledges nothing on its connection, or has not responded to a dial.
  package func isSilent(_ peer: PeerKey) -> Bool {
    if let connection = byKey[peer] { return connection.silenceDeadline <= loop.now() }
    guard let target = targets[peer] else { return false }
    guard let id = target.dialling, let attempt = connections[id] else { return true }
    return !attempt.hasReceived
  }

  private func send(_ probe: PathProbe) {
    let connection = byKey[probe.peer]
    guard let address = connection.map(currentAddress) ?? targets[probe.peer]?.address,
      let socket = connection?.socket ?? socket(for: address)
    else { return }
    let destination = address.kernelAddress
    withUnsafeBytes(of: destination.bytes) { bytes in
      let remote = UnsafeRawBufferPointer(rebasing: bytes.prefix(Int(destination.length)))
      probe.packet.withUnsafeBytes { packet in
        if let fault = fault(for: probe.peer) {
          send(packet, under: fault, on: socket, from: connection?.source, to: remote)
        } else {
          _ = send(
            packet, segmentBytes: packet.count, on: socket, from: connection?.source, to: remote)
        }
      }
    }
  }
}
