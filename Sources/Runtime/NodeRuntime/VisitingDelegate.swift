internal import QUICTransport
internal import Reactor

/// The owner of a transport that only visits others: what they want of it, it does not give.
protocol VisitingDelegate: QUICTransportDelegate {}

extension VisitingDelegate {
  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {}

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {}

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) {}

  func transport(
    _ transport: QUICTransport, received frame: [UInt8], on channel: Channel,
    from id: PeerConnectionID
  ) {}

  func transport(
    _ transport: QUICTransport, writable id: PeerConnectionID, channel: Channel
  ) {}

  func transport(
    _ transport: QUICTransport, receivedDatagram datagram: [UInt8], from id: PeerConnectionID
  ) {}

  func transport(
    _ transport: QUICTransport, receivedRequest frame: [UInt8], id: RequestID
  ) { transport.cancel(id) }

  func transport(_ transport: QUICTransport, responseWritable id: RequestID) {}

  func transport(_ transport: QUICTransport, requestCancelled id: RequestID) {}

  func transport(
    _ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID
  ) {}

  func transport(
    _ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd
  ) {}
}
