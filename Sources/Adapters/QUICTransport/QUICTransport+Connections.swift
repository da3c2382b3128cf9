internal import Telemetry
import CPlatform
import CQUIC
import Reactor

extension QUICTransport {
  /// The maximum number of connections in the closing state; further ones are dropped immediately.
  private static let closingMax = 1_024

  // MARK: Creating

  func librarySettings() -> cquic_settings {
    cquic_settings(
      idle_timeout: configuration.idleTimeout,
      handshake_timeout: configuration.handshakeTimeout,
      connection_window_bytes: UInt64(configuration.connectionReceiveWindowBytes),
      stream_window_bytes: UInt64(configuration.receiveWindowBytes),
      bidirectional_streams_max: UInt64(configuration.requestsMax),
      unidirectional_streams_max: UInt64(Channel.allCases.count), datagram_frame_bytes_max: 65_535,
      congestion_control: configuration.congestionControl.rawValue,
      packet_bytes_max: UInt32(configuration.packetBytes))
  }

  func makeConnection(
    role: ConnectionRole, socket: UDPSocket, address: SocketAddress, key: PeerKey?
  ) -> Connection {
    let id = PeerConnectionID(number: nextConnectionNumber)
    nextConnectionNumber += 1
    return Connection(
      transport: self, id: id, role: role, socket: socket, address: address, expectedKey: key)
  }

  /// Registers a connection with its library object, routes and timer.
  func adopt(_ connection: Connection, _ raw: OpaquePointer) {
    connection.raw = raw
    connections[connection.id] = connection
    byAddress[connection.address, default: []].append(connection)
    counters.connections = connections.count
    if connection.role == .acceptor { handshakesInbound += 1 }
    var identifiers = [cquic_id](repeating: cquic_id(), count: 8)
    let count = identifiers.withUnsafeMutableBufferPointer {
      cquic_connection_identifiers(raw, $0.baseAddress, $0.count)
    }
    for identifier in identifiers.prefix(count) {
      route(ConnectionIdentifier(identifier), to: connection)
    }
    connection.timer = loop.makeTimer { [weak self, weak connection] in
      guard let self, let connection else { return }
      self.timerFired(connection)
    }
  }

  func route(_ identifier: ConnectionIdentifier, to connection: Connection) {
    routes[identifier] = .connection(connection)
    connection.identifiers.append(identifier)
  }

  func unroute(_ identifier: ConnectionIdentifier, from connection: Connection) {
    routes[identifier] = nil
    connection.identifiers.removeAll { $0 == identifier }
  }

  private func timerFired(_ connection: Connection) {
    guard !connection.hasEnded else { return }
    let now = loop.now()
    connection.ackDeadline = nil
    if connection.handshakeDeadline <= now {
      end(connection, .handshakeTimedOut, closePacket: nil)
      return
    }
    // A silent peer causes probe timeouts, so this check needs no timer of its own.
    if connection.isAnnounced, let key = connection.key, connection.silenceDeadline <= now {
      startProbes(of: key)
    }
    connection.expireRequests(at: now)
    if cquic_connection_expiry(connection.library) <= now {
      let result = cquic_connection_handle_expiry(connection.library, now)
      switch Int32(clamping: result) {
      case 0: break
      case CQUIC_EXPIRY_IDLE: end(connection, .idle, closePacket: nil)
      case CQUIC_EXPIRY_HANDSHAKE: end(connection, .handshakeTimedOut, closePacket: nil)
      default: fail(connection, with: result)
      }
    }
    markDirty(connection)
  }

  // MARK: Announcing

  /// Handles a mutually authenticated handshake: keeps one connection per peer and announces it.
  func confirm(_ connection: Connection) {
    guard let key = connection.key else {
      preconditionFailure("connection \(connection.id) was confirmed without a key")
    }
    if connection.role == .acceptor { handshakesInbound -= 1 }
    connection.isConfirmed = true
    counters.handshakesConfirmed += 1
    deduplicate(connection, key)
  }

  /// Chooses between a new connection and any existing one to the peer; announces the new one if it
  /// wins.
  func deduplicate(_ connection: Connection, _ key: PeerKey) {
    let isShared = connection.role == .acceptor && isShared(key)
    if !isShared, let existing = byKey[key] {
      if existing.incarnation != connection.incarnation, !connection.isOnlyIncarnation {
        probeLiveness(existing, against: connection)
        return
      }
      // A newer connection from the same incarnation also proves liveness.
      refuseContender(of: existing)
      if existing.role == connection.role || existing.incarnation != connection.incarnation
        || isStale(existing, given: connection)
      {
        close(existing, .replaced, .replaced)
      } else if isPreferred(connection.role, to: key) {
        close(existing, .duplicate, .duplicate)
      } else {
        if connection.role == .dialler { targets[key]?.dialling = nil }
        close(connection, .duplicate, .duplicate)
        return
      }
    }
    guard connection.openChannels() else {
      close(connection, .unknownStream, .protocolFailure("the peer allows no channels"))
      return
    }
    if !isShared { byKey[key] = connection }
    announce(connection, key)
  }

  /// Of two connections between the same nodes, the one dialled by the smaller key is kept.
  private func isPreferred(_ role: ConnectionRole, to peer: PeerKey) -> Bool {
    switch role {
    case .dialler: key < peer
    case .acceptor: peer < key
    }
  }

  /// Whether an inbound `connection` shows that the peer has lost `existing`. A peer dials only
  /// while it has no connection, and one announced more than `dialTimeout` earlier cannot be a
  /// simultaneous open.
  private func isStale(_ existing: Connection, given connection: Connection) -> Bool {
    connection.role == .acceptor
      && connection.startedAt > existing.announcedAt &+ configuration.dialTimeout
  }

  private func announce(_ connection: Connection, _ key: PeerKey) {
    connection.isAnnounced = true
    connection.packetSize.raise(to: configuration.packetBytes)
    connection.announcedAt = loop.now()
    cquic_connection_keep_alive(connection.library, configuration.keepAliveInterval)
    if connection.role == .dialler { targets[key]?.dialling = nil }
    cancelRedial(key)
    stopProbes(of: key)
    // A dial that was lost in an outage would succeed on retransmission, and could replace this
    // connection while it is in use.
    if let id = targets[key]?.dialling, let attempt = connections[id], !attempt.hasReceived {
      end(attempt, .duplicate, closePacket: [])
    }
    emit(.connected(connection.id, key, connection.address, connection.role))
    let earlyEvents = connection.earlyEvents
    connection.earlyEvents = []
    for event in earlyEvents { emit(event) }
    log(
      .info, "connected",
      [
        ("peer", "\(key)"), ("address", "\(connection.address)"),
        ("role", connection.role == .dialler ? "dialler" : "acceptor"),
        ("connection", "\(connection.id)"),
      ])
    markDirty(connection)
  }

  // MARK: Ending

  /// Closes a connection with an application error code.
  func close(_ connection: Connection, _ code: ApplicationError, _ reason: DisconnectReason) {
    guard !connection.hasEnded else { return }
    let text = Array("\(reason)".utf8.prefix(100))
    let length = text.withUnsafeBufferPointer {
      cquic_connection_write_close(
        connection.library, scratch.burst, WriteScratch.packetBytes, code.rawValue,
        $0.baseAddress, $0.count, loop.now())
    }
    sendClose(length, connection, reason)
  }

  /// Closes a connection after a framing violation by its peer.
  func endForViolation(
    _ connection: Connection, _ violation: (code: ApplicationError, detail: String)
  ) {
    counters.malformedFrames += 1
    close(connection, violation.code, .malformed(violation.detail))
  }

  /// Ends a connection on which the library has failed.
  func fail(_ connection: Connection, with error: Int64) {
    guard !connection.hasEnded else { return }
    if let violation = connection.violation {
      endForViolation(connection, violation)
      return
    }
    let alert = cquic_connection_alert(connection.library)
    let reason: DisconnectReason
    if let refusal = connection.refusal {
      reason = .refusedHere(refusal)
    } else if alert != 0 {
      reason = .refusedHere("TLS alert \(alert)")
    } else {
      reason = .protocolFailure(String(cString: cquic_error_text(error)))
    }
    let length = cquic_connection_write_close_for(
      connection.library, scratch.burst, WriteScratch.packetBytes, error, loop.now())
    sendClose(length, connection, reason)
  }

  private func sendClose(_ length: Int64, _ connection: Connection, _ reason: DisconnectReason) {
    guard length > 0 else {
      end(connection, reason, closePacket: nil)
      return
    }
    let packet = [UInt8](UnsafeBufferPointer(start: scratch.burst, count: Int(length)))
    var remoteLength: UInt32 = 0
    cquic_connection_remote(connection.library, scratch.remote, &remoteLength)
    let remote = UnsafeRawBufferPointer(start: scratch.remote, count: Int(remoteLength))
    packet.withUnsafeBytes { bytes in
      _ = send(bytes, segmentBytes: bytes.count, for: connection, to: remote)
    }
    end(connection, reason, closePacket: packet)
  }

  /// Removes a connection, notifies the owner, and schedules the next attempt.
  ///
  /// Late packets get `closePacket` in response. If it is empty (the peer has closed) they are
  /// ignored; if it is `nil` they are treated as packets of an unknown connection.
  func end(_ connection: Connection, _ reason: DisconnectReason, closePacket: [UInt8]?) {
    guard !connection.hasEnded else { return }
    for stream in connection.streams.values where stream.kind == .requestOut {
      connection.endRequest(stream, .disconnected, code: nil)
    }
    connection.hasEnded = true
    linger(connection, closePacket)
    connections[connection.id] = nil
    forgetAddress(of: connection)
    counters.connections = connections.count
    if let timer = connection.timer { loop.cancel(timer) }
    connection.timer = nil
    if !connection.isConfirmed {
      if connection.role == .acceptor { handshakesInbound -= 1 }
      countFailure(reason)
    }
    logEnd(connection, reason)
    if connection.isAnnounced, uptime(connection) >= configuration.reconnectDelayMax {
      resetBackoff(connection)
    }
    if let key = connection.key, connection.isAnnounced {
      if byKey[key] === connection { byKey[key] = nil }
      emit(.disconnected(connection.id, key, reason))
    } else if let expected = connection.expectedKey, reason != .duplicate {
      // Probes would only defeat the backoff from a peer that rejects this node.
      if !connection.isUnanswered(endedBy: reason) { stopProbes(of: expected) }
      emit(.failedToConnect(expected, connection.address, reason))
    }
    connection.release()
    if let contender = connection.contender, let key = contender.key, !contender.hasEnded {
      contender.isOnlyIncarnation = true
      deduplicate(contender, key)
    }
    connection.contender = nil
    if let key = connection.expectedKey ?? connection.key {
      // A reset shows that the peer is running and has lost the connection's state.
      let wasReset = reason == .reset && connection.isAnnounced
      connectionEnded(
        key, connection.id, wasReset: wasReset, immediately: connection.redialsImmediately)
    }
  }

  private func forgetAddress(of connection: Connection) {
    byAddress[connection.address]?.removeAll { $0 === connection }
    if byAddress[connection.address]?.isEmpty == true { byAddress[connection.address] = nil }
  }

  private func uptime(_ connection: Connection) -> UInt64 { loop.now() &- connection.announcedAt }

  private func countFailure(_ reason: DisconnectReason) {
    switch reason {
    case .refusedHere, .refusedByPeer:
      counters.handshakesRefused += 1
    case .closedHere, .abandoned, .shutDown, .closedByPeer, .idle, .handshakeTimedOut, .reset,
      .duplicate, .replaced, .keyInUse, .malformed, .protocolFailure, .unreachable:
      counters.handshakesFailed += 1
    }
  }

  private func logEnd(_ connection: Connection, _ reason: DisconnectReason) {
    let peer = connection.key ?? connection.expectedKey
    let fields = [
      ("peer", peer.map { "\($0)" } ?? "unknown"), ("address", "\(connection.address)"),
      ("role", connection.role == .dialler ? "dialler" : "acceptor"),
      ("connection", "\(connection.id)"), ("reason", "\(reason)"),
    ]
    // A discovery dial may reach no peer, or this node itself.
    let foundNoPeer = connection.isDiscovery && peer == nil
    if foundNoPeer || ownAddresses.contains(connection.address) {
      log(.debug, "nobody met", fields)
      return
    }
    switch reason {
    case .refusedHere, .refusedByPeer, .keyInUse: log(.warning, "peer refused", fields)
    case .malformed: log(.warning, "peer closed for a breach", fields)
    case .closedHere, .abandoned, .shutDown, .closedByPeer, .idle, .handshakeTimedOut, .reset,
      .duplicate, .replaced, .protocolFailure, .unreachable:
      // A member can be absent for weeks, so only attempts 1, 2, 4 and so on are of interest.
      let attempts = peer.flatMap { targets[$0]?.attempts } ?? 0
      let isRepetition = connection.isUnanswered(endedBy: reason) && attempts.nonzeroBitCount > 1
      let event = connection.isAnnounced ? "disconnected" : "handshake ended"
      log(isRepetition ? .debug : .info, event, fields)
    }
  }

  /// Keeps responding to late packets for three probe timeouts (RFC 9000, section 10.2).
  private func linger(_ connection: Connection, _ closePacket: [UInt8]?) {
    let identifiers = connection.identifiers
    guard let closePacket, closingCount < QUICTransport.closingMax, !isShuttingDown else {
      for identifier in identifiers { routes[identifier] = nil }
      return
    }
    let closing = ClosingConnection(
      closePacket: closePacket, identifiers: identifiers,
      key: connection.key ?? connection.expectedKey)
    for identifier in identifiers { routes[identifier] = .closing(closing) }
    closingCount += 1
    let closingPeriod = 3 * cquic_connection_probe_timeout(connection.library)
    loop.schedule(at: loop.now() &+ closingPeriod) { [weak self] in
      guard let self else { return }
      for identifier in closing.identifiers { self.routes[identifier] = nil }
      self.closingCount -= 1
    }
  }

  /// Closes a connection; a dial target is redialled. The peer receives up to 78 bytes of the
  /// reason.
  package func disconnect(_ id: PeerConnectionID, because reason: String? = nil) {
    guard let connection = connections[id] else { return }
    close(connection, .closed, reason.map { .refusedHere($0) } ?? .closedHere)
  }

  /// Aborts a connection without waiting for the idle timeout, because the owner suspects that the
  /// peer's process or its network path is down.
  ///
  /// A dial target is redialled with its backoff reset.
  package func abandon(_ id: PeerConnectionID) {
    guard let connection = connections[id], connection.isAnnounced else { return }
    resetBackoff(connection)
    counters.abandoned += 1
    close(connection, .closed, .abandoned)
  }

  private func resetBackoff(_ connection: Connection) {
    if let key = connection.key { targets[key]?.attempts = 0 }
  }

  /// Closes all connections, stops accepting, and calls `completion` once the close packets are
  /// sent.
  package func shutdown(completion: @escaping () -> Void) {
    isShuttingDown = true
    for key in targets.keys { cancelRedial(key) }
    targets = [:]
    for connection in Array(connections.values) {
      close(connection, .shutDown, .shutDown)
    }
    shutdownCompletion = completion
    loop.requestTurnEnd()
  }
}
