internal import Telemetry
import CPlatform
import CQUIC
import Reactor

/// What ICMP and this host's devices say about packets sent earlier.
///
/// A socket that asks for these messages (`IP_RECVERR`) fails one later call for each, whatever
/// that call is about; senders and receivers therefore drain the queue and try again.
extension QUICTransport {
  /// Messages taken at once; the rest is left for the next turn.
  private static let errorsPerDrain = 1_024
  /// Addresses per drain for which every connection is looked at.
  private static let searchesPerDrain = 8

  /// Takes what is in a socket's error queue, and gives how much that was.
  @discardableResult
  func drainErrors(of socket: UDPSocket) -> Int {
    var count = 0
    var searches = 0
    var error = cplatform_udp_error()
    while count < QUICTransport.errorsPerDrain,
      cplatform_udp_next_error(socket.descriptor, &error) > 0
    {
      count += 1
      guard error.port_unreachable || error.path_bytes_max > 0 else { continue }
      let length = Int(error.destination.length)
      let address = withUnsafeBytes(of: &error.destination.bytes) { bytes in
        SocketAddress(kernelBytes: UnsafeRawBufferPointer(rebasing: bytes.prefix(length)))
      }
      guard let address else { continue }
      for connection in connections(at: address, searches: &searches) {
        if error.port_unreachable {
          hint(about: connection)
        } else {
          narrow(connection, to: Int(error.path_bytes_max) - address.headerBytes)
        }
      }
    }
    counters.socketErrors += UInt64(count)
    return count
  }

  /// Finds who is at an address.
  private func connections(at address: SocketAddress, searches: inout Int) -> [Connection] {
    let found = byAddress[address, default: []].filter { currentAddress(of: $0) == address }
    // A peer whose address has changed since it connected is found the long way.
    guard found.isEmpty, searches < QUICTransport.searchesPerDrain else { return found }
    searches += 1
    return byKey.values.filter { currentAddress(of: $0) == address }
  }

  /// Has a connection write smaller packets from now on. What was too long is lost, and sent again
  /// in packets of the new size.
  func narrow(_ connection: Connection, to bytes: Int) {
    if connection.packetSize.lower(to: bytes) {
      log(
        .info, "reduced the packet size",
        [
          ("address", "\(connection.address)"), ("bytes", "\(connection.packetSize.bytes)"),
        ])
    }
    guard bytes < QUICConfiguration.packetBytesMin, !connection.isPathTooNarrow else { return }
    connection.isPathTooNarrow = true
    log(
      .warning, "the path MTU to a peer is too small",
      [
        ("address", "\(connection.address)"), ("passes", "\(bytes)"),
        ("needed", "\(QUICConfiguration.packetBytesMin)"),
        ("remedy", "raise the MTU of the network or tunnel between the two nodes"),
      ])
  }

  private func hint(about connection: Connection) {
    // A firewall that rejects packets sends the same error as a host without the process.
    guard relayedPeer(of: connection) == nil else { return }
    guard connection.isAnnounced, let key = connection.key else {
      dialWasRefused(connection)
      return
    }
    guard connection.contender == nil else {
      // This may be heard in the middle of a write to that very connection.
      givenUp.append(connection)
      loop.requestTurnEnd()
      return
    }
    let now = loop.now()
    guard connection.fault?.blocksIn != true, now >= connection.nextRefusalAt else { return }
    connection.nextRefusalAt = now &+ configuration.refusalInterval
    counters.refusalHints += 1
    emit(.refused(connection.id, key))
  }

  /// Ends the connections of processes that are gone and whose successors wait.
  func endGivenUp() {
    let batch = givenUp
    givenUp = []
    for connection in batch where !connection.hasEnded && connection.contender != nil {
      close(connection, .replaced, .replaced)
    }
  }
}
