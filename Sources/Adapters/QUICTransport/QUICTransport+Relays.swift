internal import CPlatform
internal import Primitives
internal import Reactor
internal import Telemetry

/// The third node through which a peer's packets go while the direct link is broken.
struct RelayRoute {
  /// Longer than the keep-alive interval, so that only a route that carries nothing expires.
  static let lifetime: UInt64 = 8_000_000_000
  /// The time for which a direct packet shows that the link works.
  static let directInterval: UInt64 = 2_000_000_000

  var relay: PeerKey
  var expiry: UInt64
  /// Whether packets have come back through the relay.
  var isConfirmed = false
  var receivesDirectlyUntil: UInt64 = 0
}

/// Relaying around a broken link (docs/decisions/0045-broken-links-are-relayed-below-quic.md).
///
/// The packets of the connection are sent both directly and through the relay, which can neither
/// read nor alter them. QUIC drops duplicates, and the direct copies show when the link is back.
/// Only direct links carry relay frames, so there are no loops.
extension QUICTransport {
  /// The peers that are reached only through a relay.
  package var relayedPeers: [(peer: PeerKey, relay: PeerKey)] {
    relays.keys.sorted().compactMap { peer in
      route(to: peer).flatMap { $0.isConfirmed ? (peer, $0.relay) : nil }
    }
  }

  /// Relays a silent peer's packets through the first usable candidate. The current relay has
  /// evidently failed, so it is chosen only if there is no alternative.
  package func relay(_ peer: PeerKey, through candidates: [PeerKey]) {
    let usable = candidates.filter { directLink(to: $0) != nil }
    let current = route(to: peer)?.relay
    guard targets[peer] != nil, let relay = usable.first(where: { $0 != current }) ?? usable.first
    else { return }
    setRoute(to: peer, through: relay)
    // A handshake would otherwise wait for its retransmission timer.
    if current == nil { restartDial(peer) }
  }

  /// Forwards or delivers a frame that begins with `RelayFrame.tag`; false if it is malformed.
  package func receive(relayFrame bytes: [UInt8], from id: PeerConnectionID) -> Bool {
    guard var frame = RelayFrame(bytes) else { return false }
    guard let sender = connections[id]?.key, frame.peer != sender, directLink(to: sender) != nil
    else {
      return true
    }
    if frame.flags.contains(.forwarded) {
      deliver(frame, through: sender)
    } else if targets[frame.peer] != nil {
      let destination = exchange(&frame.peer, with: sender)
      frame.flags.insert(.forwarded)
      if send(frame, through: destination) { counters.relayFramesForwarded += 1 }
    }
    return true
  }

  /// Sends a copy of a burst through the relay of its connection, if that has one.
  func relay(_ bytes: UnsafeRawBufferPointer, segmentBytes: Int, of connection: Connection) {
    guard let peer = relayedPeer(of: connection), let route = route(to: peer) else { return }
    let frame = RelayFrame(
      flags: loop.now() < route.receivesDirectlyUntil ? .receivesDirectly : [], peer: peer,
      segmentBytes: segmentBytes, packets: ArraySlice(bytes))
    send(frame, through: route.relay)
  }

  /// Records a packet that has come over the direct link.
  func recordDirectPacket(on connection: Connection, at now: UInt64) {
    guard let peer = relayedPeer(of: connection) else { return }
    relays[peer]?.receivesDirectlyUntil = now + RelayRoute.directInterval
  }

  /// The peer of a connection that has a route. Before the handshake its address identifies it.
  func relayedPeer(of connection: Connection) -> PeerKey? {
    guard !relays.isEmpty else { return nil }
    let peer =
      connection.key ?? connection.expectedKey
      ?? relays.keys.first { targets[$0]?.address == connection.address }
    return peer.flatMap { route(to: $0) == nil ? nil : $0 }
  }

  private func deliver(_ frame: RelayFrame, through relay: PeerKey) {
    let peer = frame.peer
    let now = loop.now()
    guard let address = targets[peer]?.address, let socket = socket(for: address) else { return }
    if frame.flags.contains(.restored) { return endRoute(to: peer) }
    let current = route(to: peer)
    if frame.flags.contains(.receivesDirectly), now < (current?.receivesDirectlyUntil ?? 0) {
      send(RelayFrame(flags: .restored, peer: peer), through: relay)
      endRoute(to: peer)
    } else if current != nil || now >= (byKey[peer]?.staysDirectUntil ?? 0) {
      setRoute(to: peer, through: relay)
      relays[peer]?.isConfirmed = true
    }
    // The packets must appear to come from the peer's address, or QUIC would migrate the
    // connection.
    let remote = (byKey[peer].map(currentAddress) ?? address).kernelAddress
    withUnsafeBytes(of: remote.bytes) { bytes in
      let path = ReturnPath(
        relayedTo: socket, from: .init(rebasing: bytes.prefix(Int(remote.length))))
      frame.packets.withUnsafeBufferPointer { packets in
        for start in stride(from: 0, to: packets.count, by: frame.segmentBytes) {
          process(.init(rebasing: packets[start...].prefix(frame.segmentBytes)), path, at: now)
        }
      }
    }
  }

  /// Queues a relay frame, or drops it if it would crowd out regular control frames. QUIC treats
  /// the drop as congestion.
  @discardableResult
  private func send(_ frame: RelayFrame, through peer: PeerKey) -> Bool {
    let bytes = frame.encoded
    guard let directLink = directLink(to: peer), let stream = directLink.controlOut,
      stream.outgoing.bufferedBytes < directLink.window(of: stream) / 2,
      bytes.count <= configuration.frameBytesMax,
      send(frame: bytes, on: .control, to: directLink.id) == .queued
    else {
      counters.relayFramesDropped += 1
      return false
    }
    return true
  }

  private func directLink(to peer: PeerKey) -> Connection? {
    route(to: peer) == nil ? byKey[peer] : nil
  }

  private func route(to peer: PeerKey) -> RelayRoute? {
    if let route = relays[peer], route.expiry <= loop.now() { relays[peer] = nil }
    return relays[peer]
  }

  private func setRoute(to peer: PeerKey, through relay: PeerKey) {
    var route = route(to: peer) ?? RelayRoute(relay: relay, expiry: 0)
    if route.expiry == 0 {
      log(.debug, "relaying", [("peer", "\(peer)"), ("relay", "\(relay)")])
      if let connection = byKey[peer] { scheduleRetransmission(on: connection) }
    }
    route.relay = relay
    route.expiry = loop.now() + RelayRoute.lifetime
    relays[peer] = route
  }

  private func endRoute(to peer: PeerKey) {
    relays[peer] = nil
    byKey[peer]?.staysDirectUntil = loop.now() + RelayRoute.directInterval
  }
}
