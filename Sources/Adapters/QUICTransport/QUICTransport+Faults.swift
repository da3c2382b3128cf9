import CPlatform
import Reactor

/// Fault injection for the packets of chosen peers. A connection caches its peer's fault, so
/// without one each direction costs only a `nil` check.
extension QUICTransport {
  /// Replaces the active faults.
  ///
  /// A fault applies to every connection whose peer key is known: outbound from the first packet,
  /// inbound once the peer has presented its key. From then on it also applies to the peer's
  /// address, which gets no stateless responses either. A blocked peer's connections stay open but
  /// silent: new ones are not announced, and old ones hit the idle timeout unless the block ends
  /// first. Packets that are already delayed stay queued. Random choices are determined by the seed
  /// and the packets.
  package func setFaults(_ faults: [PeerFault], seed: UInt64 = 0) {
    injector.set(faults, seed: seed)
    for connection in connections.values {
      connection.fault = fault(of: connection)
    }
  }

  /// Returns the fault of a connection's peer, if its key is known.
  func fault(of connection: Connection) -> PeerFault? {
    guard let key = connection.key ?? connection.expectedKey,
      let fault = injector.fault(for: key)
    else { return nil }
    injector.record(connection.address, of: fault)
    return fault
  }

  func fault(for key: PeerKey) -> PeerFault? { injector.fault(for: key) }

  /// Whether a fault drops an inbound packet.
  func drops(packetUnder fault: PeerFault) -> Bool {
    if fault.blocksIn {
      counters.faultsBlocked += 1
      return true
    }
    guard injector.isLost(fault) else { return false }
    counters.faultsLost += 1
    return true
  }

  /// Sends a burst of one connection's packets; false if the socket's send buffer is full.
  func send(
    _ bytes: UnsafeRawBufferPointer, segmentBytes: Int, for connection: Connection,
    to remote: UnsafeRawBufferPointer
  ) -> Bool {
    relay(bytes, segmentBytes: segmentBytes, of: connection)
    guard let fault = connection.fault else {
      switch send(
        bytes, segmentBytes: segmentBytes, on: connection.socket, from: connection.source,
        to: remote)
      {
      case .done: return true
      case .blocked: return false
      case .tooLong:
        lowerPacketSize(connection, to: QUICConfiguration.packetBytesMin)
        return true
      }
    }
    var offset = 0
    while offset < bytes.count {
      let end = min(offset + segmentBytes, bytes.count)
      let packet = UnsafeRawBufferPointer(rebasing: bytes[offset..<end])
      send(packet, under: fault, on: connection.socket, from: connection.source, to: remote)
      offset = end
    }
    return connection.socket.pendingBurst == nil
  }

  /// Sends, drops or delays one packet.
  func send(
    _ packet: UnsafeRawBufferPointer, under fault: PeerFault, on socket: UDPSocket,
    from source: cplatform_address?, to remote: UnsafeRawBufferPointer
  ) {
    switch injector.verdict(under: fault) {
    case .pass:
      _ = send(packet, segmentBytes: packet.count, on: socket, from: source, to: remote)
    case .block:
      counters.faultsBlocked += 1
    case .drop:
      counters.faultsLost += 1
    case .delay(let delay):
      let (due, overflows) = loop.now().addingReportingOverflow(delay)
      let isQueued =
        !overflows
        && injector.delay(
          .init(
            due: due, socket: socket, remote: [UInt8](remote), source: source,
            bytes: [UInt8](packet)))
      if isQueued {
        counters.faultsDelayed += 1
        armDelay()
      } else {
        counters.faultsDelayDropped += 1
      }
    }
  }

  private func armDelay() {
    guard let due = injector.nextDue else { return }
    let timer: TimerToken
    if let existing = injector.timer {
      timer = existing
    } else {
      timer = loop.makeTimer { [weak self] in self?.sendDelayed() }
      injector.timer = timer
    }
    loop.arm(timer, at: due)
  }

  private func sendDelayed() {
    while let packet = injector.takeDue(at: loop.now()) {
      packet.bytes.withUnsafeBytes { bytes in
        packet.remote.withUnsafeBytes { remote in
          _ = send(
            bytes, segmentBytes: bytes.count, on: packet.socket, from: packet.source, to: remote)
        }
      }
    }
    armDelay()
  }
}
