internal import Primitives
import CPlatform
import CQUIC
package import Reactor

extension QUICTransport {
  /// The number of silent peers that are dialled per `reconnectDelayMax`. More of them share that
  /// rate, since probes notice their return at a fraction of a handshake's cost.
  private static let silentDialsMax = 4

  /// Keeps a connection to a peer until `forget`: dials now, and again whenever it is lost.
  ///
  /// A peer that is already connected, in either direction, is not dialled. Calling this again
  /// changes the peer's address for later attempts.
  package func connect(to address: SocketAddress, expecting key: PeerKey) {
    precondition(key != self.key, "a node cannot dial itself")
    precondition(
      sockets.contains { $0.address.family == address.family },
      "no socket is bound for \(address)")
    guard !isShuttingDown else { return }
    if targets[key] != nil {
      targets[key]?.address = address
    } else {
      targets[key] = DialTarget(address: address)
    }
    if targets[key]?.timer != nil { cancelRedial(key) }
    dial(key)
  }

  /// Changes the address of later attempts to dial a peer, and keeps their backoff.
  package func retarget(_ key: PeerKey, to address: SocketAddress) {
    targets[key]?.address = address
  }

  /// Closes any connection to a peer and stops dialling it.
  package func forget(_ key: PeerKey) {
    cancelRedial(key)
    let target = targets.removeValue(forKey: key)
    relays[key] = nil
    if let dialling = target?.dialling, let connection = connections[dialling] {
      close(connection, .closed, .closedHere)
    }
    if let connection = byKey[key] { close(connection, .closed, .closedHere) }
  }

  func cancelRedial(_ key: PeerKey) {
    guard let timer = targets[key]?.timer else { return }
    loop.cancel(timer)
    targets[key]?.timer = nil
  }

  private func dial(_ key: PeerKey) {
    guard let target = targets[key], target.dialling == nil, byKey[key] == nil, !isShuttingDown,
      let socket = socket(for: target.address)
    else { return }
    guard connections.count < configuration.connectionsMax else {
      emit(.failedToConnect(key, target.address, .unreachable("the connection limit was reached")))
      scheduleRedial(key)
      return
    }
    do throws(DialFailure) {
      let connection = try startHandshake(at: target.address, on: socket, key)
      targets[key]?.dialling = connection.id
      startProbes(of: key)
    } catch {
      emit(.failedToConnect(key, target.address, .unreachable("error \(error.code)")))
      scheduleRedial(key)
    }
  }

  /// Dials an address once without an expected key; the owner accepts or rejects the presented one.
  /// Does nothing if a connection to the address is established or in progress.
  package func discover(at address: SocketAddress) {
    guard !isShuttingDown, byAddress[address] == nil, !boundAddresses.contains(address),
      !ownAddresses.contains(address),
      connections.count < configuration.connectionsMax,
      let socket = socket(for: address)
    else { return }
    // The owner retries discovery later.
    _ = try? startHandshake(at: address, on: socket, nil)
  }

  /// A dial that the library could not begin.
  private struct DialFailure: Error {
    let code: Int32
  }

  /// Starts a handshake with an address. The peer must present `key`, if given.
  private func startHandshake(
    at address: SocketAddress, on socket: UDPSocket, _ key: PeerKey?
  ) throws(DialFailure) -> Connection {
    let connection = makeConnection(role: .dialler, socket: socket, address: address, key: key)
    var settings = librarySettings()
    var callbacks = Connection.callbackTable()
    let remote = address.kernelAddress
    var code: Int32 = 0
    let raw = withUnsafeBytes(of: socket.kernelAddress.bytes) { localBytes in
      withUnsafeBytes(of: remote.bytes) { remoteBytes in
        cquic_client_new(
          identity, &settings, &callbacks, connection.owner,
          cquic_address(bytes: localBytes.baseAddress, length: socket.kernelAddress.length),
          cquic_address(bytes: remoteBytes.baseAddress, length: remote.length),
          loop.now(), &code)
      }
    }
    guard let raw else {
      counters.handshakesFailed += 1
      throw DialFailure(code: code)
    }
    adopt(connection, raw)
    markDirty(connection)
    return connection
  }

  /// Redials a peer whose connection ended, unless another is established or in progress.
  ///
  /// After a stateless reset the backoff is skipped, at most once per `reconnectDelayMax`.
  func connectionEnded(_ key: PeerKey, _ id: PeerConnectionID, wasReset: Bool, immediately: Bool) {
    guard let target = targets[key] else { return }
    if target.dialling == id { targets[key]?.dialling = nil }
    guard targets[key]?.dialling == nil, byKey[key] == nil, target.timer == nil else { return }
    let now = loop.now()
    if immediately {
      dial(key)
    } else if wasReset, now >= target.nextImmediateDialAt {
      targets[key]?.nextImmediateDialAt = now &+ configuration.reconnectDelayMax
      dial(key)
    } else {
      scheduleRedial(key)
    }
  }

  /// Handles an ICMP port unreachable for a dial: retries after the usual backoff, unless the peer
  /// responds first.
  ///
  /// The backoff grows beyond any round trip, so forged messages cannot prevent a connection.
  func dialWasRefused(_ connection: Connection) {
    guard connection.role == .dialler, !connection.hasReceived, let key = connection.expectedKey,
      targets[key]?.dialling == connection.id, targets[key]?.timer == nil
    else { return }
    scheduleRedial(key)
  }

  /// Dials a peer now, unless it is connected or has responded to the current attempt.
  func restartDial(_ key: PeerKey) {
    cancelRedial(key)
    redial(key, endingAttemptWith: .handshakeTimedOut)
  }

  /// Dials a peer that responds to probes but not to the current attempt, at most once per
  /// `reconnectDelayMax`.
  func skipDialBackoff(_ key: PeerKey) {
    let now = loop.now()
    guard let target = targets[key], now >= target.nextImmediateDialAt, byKey[key] == nil,
      isProbing(key), isSilent(key)
    else { return }
    targets[key]?.nextImmediateDialAt = now &+ configuration.reconnectDelayMax
    targets[key]?.attempts += 1
    restartDial(key)
  }

  /// Starts the next attempt, in place of one without a response.
  private func redial(_ key: PeerKey, endingAttemptWith reason: DisconnectReason) {
    guard let target = targets[key] else { return }
    targets[key]?.timer = nil
    guard let id = target.dialling, let connection = connections[id] else {
      dial(key)
      return
    }
    guard !connection.hasReceived else { return }
    connection.redialsImmediately = true
    end(connection, reason, closePacket: nil)
  }

  /// Schedules an attempt with capped exponential backoff, jittered over the upper half of the
  /// delay.
  private func scheduleRedial(_ key: PeerKey) {
    guard let target = targets[key], !isShuttingDown else { return }
    let doublings = UInt64(min(target.attempts, 16))
    let share = isProbing(key) ? max(1, probes.count / QUICTransport.silentDialsMax) : 1
    let backoffMax = configuration.reconnectDelayMax * UInt64(share)
    let backoff = min(backoffMax, configuration.reconnectDelayMin << doublings)
    let delay = backoff / 2 + jitter.next(below: backoff / 2 + 1)
    targets[key]?.attempts += 1
    targets[key]?.timer = loop.schedule(at: loop.now() &+ delay) { [weak self] in
      self?.redial(key, endingAttemptWith: .unreachable("nothing is listening at that address"))
    }
  }
}
