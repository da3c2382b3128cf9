internal import QUICTransport
internal import Reactor

/// The delegate of a client-only transport, which ignores incoming frames and cancels incoming
/// requests.
protocol OutboundOnlyDelegate: QUICTransportDelegate {}

extension OutboundOnlyDelegate {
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
