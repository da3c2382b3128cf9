import CQUIC
import Reactor

/// Returns the connection for a callback's owner pointer.
private func connection(from owner: UnsafeMutableRawPointer?) -> Connection {
  guard let owner else { preconditionFailure("a callback without its connection") }
  return Unmanaged<Connection>.fromOpaque(owner).takeUnretainedValue()
}

extension Connection {
  /// Returns the library's callbacks, which forward to this object's methods.
  static func callbackTable() -> cquic_callbacks {
    cquic_callbacks(
      verify: { connection(from: $0).verify(keyBytes: $1, incarnation: $2, problem: $3) },
      handshake_completed: { connection(from: $0).handshakeCompleted = true },
      handshake_confirmed: { connection(from: $0).handshakeConfirmed = true },
      stream_data: { owner, stream, finished, data, length in
        let bytes = UnsafeRawBufferPointer(start: data, count: length)
        return connection(from: owner).receive(stream: stream, finished: finished, bytes: bytes)
      },
      stream_acknowledged: { connection(from: $0).acknowledged(stream: $1, upTo: $2) },
      stream_closed: { connection(from: $0).closed(stream: $1, code: $2) },
      stream_reset: { connection(from: $0).resetByPeer(stream: $1, code: $2) },
      stream_stopped: { connection(from: $0).resetByPeer(stream: $1, code: $2) },
      identifier_added: { owner, identifier in
        let receiver = connection(from: owner)
        receiver.transport.route(ConnectionIdentifier(identifier), to: receiver)
        return 0
      },
      identifier_removed: { owner, identifier in
        let receiver = connection(from: owner)
        receiver.transport.unroute(ConnectionIdentifier(identifier), from: receiver)
      },
      datagram: { owner, data, length in
        let receiver = connection(from: owner)
        let bytes = [UInt8](UnsafeRawBufferPointer(start: data, count: length))
        receiver.transport.counters.datagramsIn += 1
        receiver.emit(.datagram(receiver.id, bytes))
        // Acknowledge in this iteration, even if stream data with a delayable ACK has also arrived.
        receiver.transport.markDirty(receiver)
      },
      stateless_reset: { connection(from: $0).wasReset = true })
  }

  // MARK: Receiving

  private func receive(
    stream number: Int64, finished: Bool, bytes: UnsafeRawBufferPointer
  ) -> Int32 {
    let stream = streams[number] ?? adopt(number)
    hasAckPendingData = true
    var payload = bytes
    if let first = payload.first, !readKind(of: stream, first: first, payload: &payload) {
      return -1
    }
    do {
      try consume(payload, on: stream)
      if finished, violation == nil { try finish(stream) }
    } catch {
      violation = (.malformedFrame, error.description)
      return -1
    }
    extendCredit(for: stream, bytes: UInt64(bytes.count))
    return violation == nil ? 0 : -1
  }

  /// Registers a stream that the peer has opened.
  private func adopt(_ number: Int64) -> Stream {
    let isUnidirectional = number & 2 != 0
    let stream = Stream(id: number, kind: isUnidirectional ? .unknownIn : .unknownRequest)
    streams[number] = stream
    return stream
  }

  /// Consumes a new stream's first byte, which identifies its kind; false if that is not allowed.
  private func readKind(
    of stream: Stream, first: UInt8, payload: inout UnsafeRawBufferPointer
  ) -> Bool {
    switch stream.kind {
    case .channelOut, .channelIn, .requestOut, .requestIn:
      return true
    case .unknownIn:
      guard let channel = Stream.channel(startingWith: first),
        channelsIn.insert(channel).inserted
      else {
        violation = (.unknownStream, "a one-way stream of kind \(first)")
        return false
      }
      stream.kind = .channelIn(channel)
      if channel == .bundles { bundlesInStream = stream.id }
    case .unknownRequest:
      guard first == Stream.requestByte else {
        violation = (.unknownStream, "a two-way stream of kind \(first)")
        return false
      }
      stream.kind = .requestIn
    }
    payload = UnsafeRawBufferPointer(rebasing: payload.dropFirst())
    return true
  }

  private func consume(
    _ bytes: UnsafeRawBufferPointer, on stream: Stream
  ) throws(FrameError) {
    guard !bytes.isEmpty else { return }
    let limit = transport.configuration.frameBytesMax
    var assembler = stream.incoming
    // Taken out so that appending to its frame does not copy it.
    stream.incoming = FrameAssembler()
    defer { stream.incoming = assembler }
    switch stream.kind {
    case .channelIn(let channel):
      try assembler.consume(bytes, frameBytesMax: limit) { frame in
        transport.counters.countFrameIn(channel)
        emit(.frame(id, channel, frame))
      }
    case .requestIn:
      try assembler.consume(bytes, frameBytesMax: limit) { frame in
        if stream.pendingRequest == nil {
          stream.pendingRequest = frame
        } else {
          violation = (.malformedFrame, "a request of more than one frame")
        }
      }
    case .requestOut:
      progressedAt = transport.loop.now()
      try assembler.consume(bytes, frameBytesMax: limit) { frame in
        receive(response: frame, on: stream)
      }
    case .channelOut, .unknownIn, .unknownRequest:
      preconditionFailure("bytes arrived on stream \(stream.id) of kind \(stream.kind)")
    }
  }

  private func receive(response frame: [UInt8], on stream: Stream) {
    guard !stream.hasEnded else { return }
    stream.responseBytes += frame.count
    if stream.responseBytes > transport.configuration.responseBytesMax {
      endRequest(stream, .tooLarge, code: .responseTooLarge)
      return
    }
    stream.deadline = transport.loop.now() &+ transport.configuration.requestTimeout
    transport.counters.responseFramesIn += 1
    emit(.response(RequestID(connection: id, stream: stream.id), frame))
  }

  private func finish(_ stream: Stream) throws(FrameError) {
    if !stream.incoming.isAtBoundary { throw .endedInsideFrame }
    switch stream.kind {
    case .requestOut:
      endRequest(stream, .complete, code: nil)
    case .requestIn:
      guard let request = stream.pendingRequest else { throw .endedInsideFrame }
      stream.pendingRequest = nil
      transport.counters.requestsIn += 1
      emit(.request(RequestID(connection: id, stream: stream.id), request))
    case .channelIn, .unknownIn, .unknownRequest:
      violation = (.unknownStream, "a channel was ended")
    case .channelOut:
      preconditionFailure("an outgoing stream was finished by the peer")
    }
  }

  /// Returns flow control credit to the peer, except for the bundle stream while it is paused.
  private func extendCredit(for stream: Stream, bytes: UInt64) {
    guard bytes > 0 else { return }
    cquic_connection_extend(library, bytes)
    if bundlesPaused, stream.kind == .channelIn(.bundles) {
      withheldCredit += bytes
    } else {
      cquic_connection_extend_stream(library, stream.id, bytes)
    }
  }

  // MARK: Stream lifecycle

  private func acknowledged(stream number: Int64, upTo offset: UInt64) {
    guard let stream = streams[number] else { return }
    let before = stream.outgoing.bufferedBytes
    stream.outgoing.acknowledge(upTo: offset)
    progressedAt = transport.loop.now()
    stream.progressedAt = progressedAt
    bufferedBytes -= before - stream.outgoing.bufferedBytes
    if !fullStreams.isEmpty { notifyWritable() }
  }

  /// Notifies the owner of every stream that was full and has drained below half of its window.
  ///
  /// Progress on any stream can unblock another, since all share the connection's limit.
  private func notifyWritable() {
    fullStreams.removeAll { stream in
      guard stream.outgoing.bufferedBytes * 2 <= window(of: stream),
        isUrgent(stream) || bufferedBytes * 2 <= transport.configuration.bufferedBytesMax
      else { return false }
      stream.owesWritable = false
      switch stream.kind {
      case .channelOut(let channel): emit(.writable(id, channel))
      case .requestIn: emit(.responseWritable(RequestID(connection: id, stream: stream.id)))
      case .requestOut, .unknownIn, .channelIn, .unknownRequest:
        preconditionFailure("stream \(stream.id) of kind \(stream.kind) owed a writable event")
      }
      return true
    }
  }

  /// The most bytes a stream may hold.
  func window(of stream: Stream) -> Int {
    switch stream.kind {
    case .channelOut(let channel): transport.configuration.windowBytes(of: channel)
    case .requestIn, .requestOut, .unknownRequest: transport.configuration.requestWindowBytes
    case .unknownIn, .channelIn: 0
    }
  }

  /// Whether a stream is limited only by its own window, so that bulk traffic cannot starve it.
  func isUrgent(_ stream: Stream) -> Bool {
    switch stream.kind {
    case .channelOut(.consensus), .channelOut(.control): true
    case .channelOut(.bundles), .requestIn, .requestOut, .unknownRequest, .unknownIn, .channelIn:
      false
    }
  }

  private func closed(stream number: Int64, code: UInt64) {
    let isPeersRequest = number & 2 == 0 && (number & 1 == 0) == (role == .acceptor)
    if isPeersRequest { bidirectionalCredit += 1 }
    guard let stream = streams.removeValue(forKey: number) else { return }
    bufferedBytes -= stream.outgoing.bufferedBytes
    requestRotation.removeAll { $0 === stream }
    fullStreams.removeAll { $0 === stream }
    if !fullStreams.isEmpty { notifyWritable() }
    switch stream.kind {
    case .requestOut:
      requestsOutOpen -= 1
      endRequest(stream, .cancelledByPeer(code), code: nil)
    case .requestIn:
      cancelInbound(stream)
    case .unknownRequest:
      break
    case .channelOut, .channelIn, .unknownIn:
      violation = (.unknownStream, "a channel was closed")
    }
  }

  private func resetByPeer(stream number: Int64, code: UInt64) {
    guard let stream = streams[number] else { return }
    switch stream.kind {
    case .requestOut:
      endRequest(stream, .cancelledByPeer(code), code: .requestCancelled)
    case .requestIn, .unknownRequest:
      cancelInbound(stream)
      pendingResets.append((number, .requestCancelled))
    case .channelOut, .channelIn, .unknownIn:
      violation = (.unknownStream, "a channel was reset")
    }
  }

  /// Notifies the owner that an inbound request no longer needs a response.
  private func cancelInbound(_ stream: Stream) {
    guard stream.kind == .requestIn, !stream.hasEnded, stream.pendingRequest == nil else { return }
    stream.hasEnded = true
    emit(.requestCancelled(RequestID(connection: id, stream: stream.id)))
  }
}
