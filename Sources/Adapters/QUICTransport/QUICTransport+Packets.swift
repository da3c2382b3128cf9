internal import Telemetry
import CPlatform
import CQUIC
import Reactor

/// A rate limit on responses to packets of unknown origin, which could be reflected at a third
/// party.
struct ResponseRateLimiter {
  private static let perSecond = 200
  private var windowStart: UInt64 = 0
  private var used = 0

  mutating func acquire(at now: UInt64) -> Bool {
    if now &- windowStart >= 1_000_000_000 {
      windowStart = now
      used = 0
    }
    guard used < ResponseRateLimiter.perSecond else { return false }
    used += 1
    return true
  }
}

extension QUICTransport {
  /// The minimum size of a datagram that opens a connection (RFC 9000, section 14.1).
  private static let initialDatagramBytesMin = 1_200
  /// The minimum size of a stateless reset (RFC 9000, section 10.3).
  private static let resetBytesMin = 21

  func process(_ packet: UnsafeBufferPointer<UInt8>, _ path: ReturnPath, at now: UInt64) {
    var header = cquic_header()
    let kind = cquic_route(packet.baseAddress, packet.count, &header)
    guard kind != CQUIC_ROUTE_MALFORMED else {
      counters.packetsDropped += 1
      return
    }
    switch routes[ConnectionIdentifier(header.destination)] {
    case .connection(let connection):
      read(packet, path, for: connection, at: now)
    case .closing(let closing):
      if let fault = closing.key.flatMap(fault(for:)), fault.blocks { return }
      closing.packetsSeen += 1
      guard !closing.closePacket.isEmpty, closing.packetsSeen.nonzeroBitCount == 1 else { return }
      closing.closePacket.withUnsafeBytes { bytes in
        _ = send(bytes, segmentBytes: bytes.count, on: path)
      }
    case nil:
      let isVersionNegotiation = kind == CQUIC_ROUTE_LONG && header.version == 0
      if isVersionNegotiation, receiveProbeResponse(ConnectionIdentifier(header.destination)) {
        return
      }
      if !path.isRelayed, injector.blocks(path.remote) {
        counters.faultsBlocked += 1
      } else if kind == CQUIC_ROUTE_LONG {
        accept(packet, header, path, at: now)
      } else {
        respondStatelessly(packet, header, kind, path, at: now)
      }
    }
  }

  /// Responds to a packet of an unknown version or connection, within the budget.
  private func respondStatelessly(
    _ packet: UnsafeBufferPointer<UInt8>, _ header: cquic_header, _ kind: Int32,
    _ path: ReturnPath, at now: UInt64
  ) {
    var header = header
    let isShort = kind == CQUIC_ROUTE_SHORT
    if isShort, isReset(packet, path, at: now) { return }
    guard isShort || packet.count >= QUICTransport.initialDatagramBytesMin,
      responseLimiter.acquire(at: now)
    else {
      counters.packetsDropped += 1
      return
    }
    let capacity = WriteScratch.packetBytes
    let length =
      isShort
      ? cquic_write_stateless_reset(
        identity, scratch.burst, capacity, header.destination, packet.count)
      : cquic_write_version_negotiation(scratch.burst, capacity, &header)
    guard length > 0 else {
      counters.packetsDropped += 1
      return
    }
    if isShort {
      counters.statelessResetsSent += 1
    } else {
      counters.versionNegotiationsSent += 1
    }
    sendSingle(length, from: scratch.burst, on: path)
  }

  /// Whether the packet is a stateless reset of a connection with the sender.
  ///
  /// A reset looks like a packet for an unknown connection ID; only the connection can recognize
  /// it, by the token in its last bytes (RFC 9000, section 10.3.1).
  private func isReset(
    _ packet: UnsafeBufferPointer<UInt8>, _ path: ReturnPath, at now: UInt64
  ) -> Bool {
    guard packet.count >= QUICTransport.resetBytesMin,
      let address = SocketAddress(kernelBytes: path.remote), let candidates = byAddress[address]
    else { return false }
    for connection in candidates {
      read(packet, path, for: connection, at: now)
      if connection.hasEnded { return true }
    }
    return false
  }

  // MARK: Accepting

  private func accept(
    _ packet: UnsafeBufferPointer<UInt8>, _ routingHeader: cquic_header, _ path: ReturnPath,
    at now: UInt64
  ) {
    var header = routingHeader
    guard configuration.acceptsConnections, packet.count >= QUICTransport.initialDatagramBytesMin,
      cquic_accept(packet.baseAddress, packet.count, &header),
      let address = SocketAddress(kernelBytes: path.remote)
    else {
      counters.packetsDropped += 1
      return
    }
    if isShuttingDown || connections.count >= configuration.connectionsMax
      || handshakesInbound >= configuration.handshakesMax
    {
      counters.refusedByLimit += 1
      guard responseLimiter.acquire(at: now) else { return }
      log(
        .warning, "connection refused",
        [
          ("address", "\(address)"), ("connections", "\(connections.count)"),
          ("handshakes", "\(handshakesInbound)"),
          ("reason", isShuttingDown ? "this node is shutting down" : "a limit was reached"),
        ])
      refuse(header, code: CQUIC_REFUSE_CONNECTION, path)
      return
    }
    var original = cquic_id()
    var hasRetried = false
    if header.token_length > 0 {
      let lifetime = configuration.retryTokenLifetime
      guard
        cquic_verify_retry(identity, &header, path.libraryRemote, lifetime, now, &original)
      else {
        refuse(header, code: CQUIC_REFUSE_TOKEN, path)
        return
      }
      hasRetried = true
    } else if handshakesInbound >= configuration.handshakesBeforeRetry {
      retry(header, path, at: now)
      return
    }
    start(header, hasRetried ? original : nil, packet, path, address, at: now)
  }

  private func refuse(_ header: cquic_header, code: Int32, _ path: ReturnPath) {
    var header = header
    let length = cquic_write_refusal(
      scratch.burst, WriteScratch.packetBytes, &header, UInt64(code))
    sendSingle(length, from: scratch.burst, on: path)
  }

  private func retry(_ header: cquic_header, _ path: ReturnPath, at now: UInt64) {
    var header = header
    let length = cquic_write_retry(
      identity, scratch.burst, WriteScratch.packetBytes, &header, path.libraryRemote, now)
    guard length > 0 else { return }
    counters.retriesSent += 1
    sendSingle(length, from: scratch.burst, on: path)
  }

  private func start(
    _ header: cquic_header, _ original: cquic_id?, _ packet: UnsafeBufferPointer<UInt8>,
    _ path: ReturnPath, _ address: SocketAddress, at now: UInt64
  ) {
    let connection = makeConnection(
      role: .acceptor, socket: path.socket, address: address, key: nil)
    connection.source = path.source
    var header = header
    var settings = librarySettings()
    var callbacks = Connection.callbackTable()
    var code: Int32 = 0
    let from = path.libraryRemote
    let local = path.source ?? path.socket.kernelAddress
    let raw = withUnsafeBytes(of: local.bytes) { bytes in
      let to = cquic_address(bytes: bytes.baseAddress, length: local.length)
      guard var original else {
        return cquic_server_new(
          identity, &settings, &callbacks, connection.owner, to, from, &header, nil, now, &code)
      }
      return cquic_server_new(
        identity, &settings, &callbacks, connection.owner, to, from, &header, &original, now,
        &code)
    }
    guard let raw else {
      counters.handshakesFailed += 1
      log(.warning, "connection refused", [("address", "\(address)"), ("code", "\(code)")])
      return
    }
    adopt(connection, raw)
    route(ConnectionIdentifier(header.destination), to: connection)
    read(packet, path, for: connection, at: now)
  }

  // MARK: Reading

  private func read(
    _ packet: UnsafeBufferPointer<UInt8>, _ path: ReturnPath, for connection: Connection,
    at now: UInt64
  ) {
    guard !connection.hasEnded else { return }
    if !path.isRelayed {
      if let fault = connection.fault, drops(packetUnder: fault) { return }
      recordDirectPacket(on: connection, at: now)
    }
    connection.ackPendingBytes += packet.count
    let inFlight = connection.contender == nil ? 0 : bytesInFlight(on: connection)
    let result = cquic_connection_read(
      connection.library, path.libraryRemote, packet.baseAddress, packet.count, now)
    if connection.wasReset {
      end(connection, .reset, closePacket: nil)
      return
    }
    switch Int32(clamping: result) {
    case CQUIC_READ_OK:
      if cquic_connection_heard(connection.library) { connection.recordPacket(at: now) }
      if inFlight > 0, bytesInFlight(on: connection) < inFlight { refuseContender(of: connection) }
      afterRead(connection)
    case CQUIC_READ_DRAINING:
      end(connection, closeReason(of: connection), closePacket: [])
    case CQUIC_READ_DROP:
      end(connection, .protocolFailure("dropped"), closePacket: nil)
    case CQUIC_READ_RETRY:
      end(connection, .protocolFailure("a retry is needed"), closePacket: nil)
    default:
      fail(connection, with: result)
    }
  }

  private func afterRead(_ connection: Connection) {
    if let violation = connection.violation {
      endForViolation(connection, violation)
      return
    }
    let isConfirmedByBoth =
      switch connection.role {
      case .dialler: connection.handshakeConfirmed
      case .acceptor: connection.handshakeCompleted
      }
    if isConfirmedByBoth, !connection.isConfirmed {
      let isBlocked = connection.fault?.blocks ?? false
      if !isBlocked || relayedPeer(of: connection) != nil { confirm(connection) }
    }
    if !connection.hasEnded { markReceived(connection) }
  }

  /// Turns the peer's CONNECTION_CLOSE into a reason.
  private func closeReason(of connection: Connection) -> DisconnectReason {
    var information = cquic_close_information()
    cquic_connection_close_information(connection.library, &information)
    let text = withUnsafeBytes(of: &information.reason) { bytes in
      String(decoding: bytes.prefix(information.reason_length), as: UTF8.self)
    }
    if information.application {
      if information.code == ApplicationError.duplicate.rawValue { return .duplicate }
      if information.code == ApplicationError.keyInUse.rawValue {
        // The address is the last word of the peer's reason phrase.
        return .keyInUse(at: text.split(separator: " ").last.map(String.init) ?? "another address")
      }
      return .closedByPeer(code: information.code, reason: text)
    }
    // CRYPTO_ERROR carries the TLS alert in its low byte (RFC 9001, section 4.8).
    if (0x100...0x1ff).contains(information.code) {
      return .refusedByPeer(alert: information.code & 0xff)
    }
    return .protocolFailure("the peer closed with transport error \(information.code) \(text)")
  }
}
