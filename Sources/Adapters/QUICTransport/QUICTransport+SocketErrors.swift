import CPlatform
import CQUIC
internal import Platform
import Reactor
internal import Telemetry

/// ICMP and local device errors for packets sent earlier.
///
/// With `IP_RECVERR`, each error fails one later, unrelated call on the socket; senders and
/// receivers therefore drain the queue and retry.
extension QUICTransport {
  /// The maximum errors per drain; the rest wait for the next loop iteration.
  private static let errorsPerDrain = 1_024
  /// The maximum linear searches over all connections per drain.
  private static let searchesPerDrain = 8

  /// Drains a socket's error queue and returns the number of errors.
  @discardableResult
  func drainErrors(of socket: UDPSocket) -> Int {
    var count = 0
    var searches = 0
    var error = cplatform_udp_error()
    while count < QUICTransport.errorsPerDrain,
      System.sockets.nextError(socket.descriptor, &error) > 0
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
          handleRefusal(of: connection)
        } else {
          lowerPacketSize(connection, to: Int(error.path_bytes_max) - address.headerBytes)
        }
      }
    }
    counters.socketErrors += UInt64(count)
    return count
  }

  /// Returns the connections whose peer is at an address.
  private func connections(at address: SocketAddress, searches: inout Int) -> [Connection] {
    let matches = byAddress[address, default: []].filter { currentAddress(of: $0) == address }
    // A peer that has migrated since it connected needs a linear search.
    guard matches.isEmpty, searches < QUICTransport.searchesPerDrain else { return matches }
    searches += 1
    // An error of this host's own device, such as its MTU, names no port.
    if address.port == 0 {
      return byAddress.filter { $0.key.withPort(0) == address }.flatMap(\.value)
    }
    return byKey.values.filter { currentAddress(of: $0) == address }
  }

  /// Lowers a connection's packet size. The oversized packets are lost, and their data is
  /// retransmitted at the new size.
  func lowerPacketSize(_ connection: Connection, to bytes: Int) {
    if connection.packetSize.lower(to: bytes) {
      log(
        .info, "reduced the packet size",
        [
          ("address", "\(connection.address)"), ("bytes", "\(connection.packetSize.bytes)"),
        ])
    }
    guard bytes < QUICConfiguration.packetBytesMin, !connection.isPathMTUTooSmall else { return }
    connection.isPathMTUTooSmall = true
    log(
      .warning, "the path MTU to a peer is too small",
      [
        ("address", "\(connection.address)"), ("passes", "\(bytes)"),
        ("needed", "\(QUICConfiguration.packetBytesMin)"),
        ("remedy", "raise the MTU of the network or tunnel between the two nodes"),
      ])
  }

  private func handleRefusal(of connection: Connection) {
    // A firewall that rejects packets sends the same error as a host without the process.
    guard relayedPeer(of: connection) == nil else { return }
    guard connection.isAnnounced, let key = connection.key else {
      dialWasRefused(connection)
      return
    }
    guard connection.contender == nil else {
      // Defer the close: this may run during a write to the same connection.
      deadConnections.append(connection)
      loop.requestTurnEnd()
      return
    }
    let now = loop.now()
    guard connection.fault?.blocksIn != true, now >= connection.nextRefusalAt else { return }
    connection.nextRefusalAt = now &+ configuration.refusalInterval
    counters.refusalHints += 1
    emit(.refused(connection.id, key))
  }

  /// Closes the connections of exited processes whose successors are waiting.
  func closeDeadConnections() {
    let batch = deadConnections
    deadConnections = []
    for connection in batch where !connection.hasEnded && connection.contender != nil {
      close(connection, .replaced, .replaced)
    }
  }
}
