import CPlatform
import CQUIC
import Reactor

extension QUICTransport {
  /// The time without a response to a datagram after which a peer counts as silent.
  private static let silenceNanoseconds: UInt64 = 500_000_000
  /// The minimum time between two datagrams to a silent peer.
  private static let probeIntervalNanoseconds: UInt64 = 100_000_000
  /// The silence after which a connection that cannot even probe is replaced.
  private static let stallNanoseconds: UInt64 = 4_000_000_000

  /// Queues a frame on a channel.
  ///
  /// Frames of one channel arrive in the order of these calls. `.full` queues nothing; `writable`
  /// follows.
  package func send(
    frame: [UInt8], on channel: Channel, to id: PeerConnectionID
  ) -> SendResult {
    requireSize(frame)
    guard let connection = announcedConnection(id) else { return .notConnected }
    guard let stream = connection.outgoing(channel) else { return .notConnected }
    guard append(frame, to: stream, of: connection) else { return .full }
    counters.countFrameOut(channel)
    return .queued
  }

  /// Sends a datagram of at most ``QUICConfiguration/datagramBytesMax`` bytes, which may be lost.
  ///
  /// `.full` drops it.
  package func send(datagram: [UInt8], to id: PeerConnectionID) -> SendResult {
    precondition(
      datagram.count <= QUICConfiguration.datagramBytesMax,
      "a datagram of \(datagram.count) bytes does not fit the smallest path")
    guard let connection = announcedConnection(id) else { return .notConnected }
    guard !isStalled(connection) else {
      abandon(id)
      return .notConnected
    }
    guard connection.datagrams.count < configuration.datagramsQueuedMax else {
      counters.datagramsDropped += 1
      return .full
    }
    guard mayProbe(connection) else {
      counters.datagramsWithheld += 1
      return .full
    }
    connection.datagrams.append(datagram)
    markDirty(connection)
    return .queued
  }

  /// Whether a datagram may be sent now; datagrams to a silent peer are rate limited.
  ///
  /// Unacknowledged packets count against the congestion window. A full window would leave only
  /// QUIC's own probes, whose intervals double, so detecting a peer's recovery would take as long
  /// as its outage.
  private func mayProbe(_ connection: Connection) -> Bool {
    let now = loop.now()
    if connection.unresponsiveSince == .max { connection.unresponsiveSince = now }
    guard now &- connection.unresponsiveSince > QUICTransport.silenceNanoseconds else {
      return true
    }
    guard now >= connection.nextProbeAt else { return false }
    connection.nextProbeAt = now &+ QUICTransport.probeIntervalNanoseconds
    return true
  }

  /// Whether stream data has filled the congestion window of a long silent peer. Replacing the
  /// connection discards that stale backlog, and finds a peer that has moved to another address.
  private func isStalled(_ connection: Connection) -> Bool {
    connection.datagrams.count > 1
      && loop.now() - min(loop.now(), connection.unresponsiveSince) > Self.stallNanoseconds
  }

  /// Sends a request. The response arrives as frames followed by one end event.
  package func request(
    _ frame: [UInt8], to id: PeerConnectionID, ifSilent policy: SilencePolicy = .wait
  ) -> RequestResult {
    requireSize(frame)
    guard let connection = announcedConnection(id) else { return .notConnected }
    if policy == .fail, connection.silenceDeadline <= loop.now() { return .full }
    guard connection.bufferedBytes + frame.count <= configuration.bufferedBytesMax else {
      counters.sendsHeldBack += 1
      return .full
    }
    let number = cquic_connection_open_bidirectional(connection.library)
    guard number >= 0 else { return .full }
    let stream = Stream(id: number, kind: .requestOut)
    stream.append(bytes: [Stream.requestByte])
    stream.outgoing.append(frame: frame)
    stream.finishing = true
    stream.deadline = loop.now() &+ configuration.requestTimeout
    stream.silencePolicy = policy
    connection.bufferedBytes += stream.outgoing.bufferedBytes
    connection.streams[number] = stream
    connection.requestRotation.append(stream)
    connection.requestsOutOpen += 1
    counters.requestsOut += 1
    markDirty(connection)
    return .sent(RequestID(connection: id, stream: number))
  }

  /// Queues one frame of a response; the last one ends it.
  ///
  /// `.full` queues nothing; `responseWritable` follows. `.notConnected` means that the request has
  /// ended.
  package func respond(to request: RequestID, frame: [UInt8], last: Bool) -> SendResult {
    requireSize(frame)
    guard let (connection, stream) = inbound(request) else { return .notConnected }
    guard append(frame, to: stream, of: connection) else { return .full }
    counters.responseFramesOut += 1
    if last { stream.finishing = true }
    return .queued
  }

  /// Ends a response without a further frame.
  package func finishResponse(to request: RequestID) -> SendResult {
    guard let (connection, stream) = inbound(request) else { return .notConnected }
    stream.finishing = true
    schedule(stream, of: connection)
    return .queued
  }

  /// Cancels an inbound or outbound request; the caller gets no further events for it.
  package func cancel(_ request: RequestID) {
    guard let connection = announcedConnection(request.connection),
      let stream = connection.streams[request.stream], !stream.hasEnded
    else { return }
    stream.hasEnded = true
    connection.pendingResets.append((request.stream, .requestCancelled))
    markDirty(connection)
  }

  /// Withholds flow control credit for bundles. Up to a receive window of them can still arrive.
  package func pauseBundles(_ id: PeerConnectionID) {
    announcedConnection(id)?.bundlesPaused = true
  }

  /// Resumes flow control credit for bundles.
  package func resumeBundles(_ id: PeerConnectionID) {
    guard let connection = announcedConnection(id), connection.bundlesPaused else { return }
    connection.resumeBundles()
    markDirty(connection)
  }

  /// Returns a connection's statistics; `nil` if it has ended.
  package func statistics(_ id: PeerConnectionID) -> ConnectionStatistics? {
    guard let connection = announcedConnection(id), let key = connection.key else { return nil }
    var values = cquic_statistics()
    cquic_connection_statistics(connection.library, &values)
    return ConnectionStatistics(
      key: key, address: currentAddress(of: connection), role: connection.role,
      smoothedRoundTripNanoseconds: values.smoothed_rtt,
      minimumRoundTripNanoseconds: values.minimum_rtt, bytesInFlight: values.bytes_in_flight,
      congestionWindowBytes: values.congestion_window_bytes,
      bufferedBytes: connection.bufferedBytes,
      unresponsiveNanoseconds: connection.unresponsiveSince == .max
        ? 0 : loop.now() &- connection.unresponsiveSince)
  }

  /// Returns the peer's current address, which changes on migration.
  func currentAddress(of connection: Connection) -> SocketAddress {
    // Do not use `scratch`: this is also called while a burst is being sent.
    var remote = cplatform_address()
    let address = withUnsafeMutableBytes(of: &remote.bytes) { bytes in
      var length: UInt32 = 0
      cquic_connection_remote(
        connection.library, bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), &length)
      return SocketAddress(
        kernelBytes: UnsafeRawBufferPointer(rebasing: bytes.prefix(Int(length))))
    }
    return address ?? connection.address
  }

  /// The connection's id for a peer that is connected now.
  package func connection(to key: PeerKey) -> PeerConnectionID? { byKey[key]?.id }

  private func announcedConnection(_ id: PeerConnectionID) -> Connection? {
    guard let connection = connections[id], connection.isAnnounced else { return nil }
    return connection
  }

  private func inbound(_ request: RequestID) -> (Connection, Stream)? {
    guard let connection = announcedConnection(request.connection),
      let stream = connection.streams[request.stream], stream.kind == .requestIn,
      !stream.hasEnded, !stream.finishing
    else { return nil }
    return (connection, stream)
  }

  /// Queues a frame unless that would overfill the stream or the connection.
  ///
  /// An empty stream accepts one frame of any permitted size, so that a window smaller than a frame
  /// cannot block a channel forever.
  private func append(_ frame: [UInt8], to stream: Stream, of connection: Connection) -> Bool {
    let size = FrameAssembler.headerBytes + frame.count
    let buffered = stream.outgoing.bufferedBytes
    let fitsStream = buffered + size <= connection.window(of: stream) || buffered <= 1
    let fitsConnection =
      connection.isUrgent(stream)
      || connection.bufferedBytes + size <= configuration.bufferedBytesMax
    guard fitsStream, fitsConnection else {
      if !stream.owesWritable { connection.fullStreams.append(stream) }
      stream.owesWritable = true
      counters.sendsHeldBack += 1
      return false
    }
    stream.outgoing.append(frame: frame)
    connection.bufferedBytes += size
    schedule(stream, of: connection)
    return true
  }

  /// Adds a response stream to the rotation, and flushes its connection at the end of this
  /// iteration.
  private func schedule(_ stream: Stream, of connection: Connection) {
    if stream.kind == .requestIn, !connection.requestRotation.contains(where: { $0 === stream }) {
      connection.requestRotation.append(stream)
    }
    markDirty(connection)
  }

  private func requireSize(_ frame: [UInt8]) {
    precondition(
      !frame.isEmpty && frame.count <= configuration.frameBytesMax,
      "a frame of \(frame.count) bytes, allowed are 1...\(configuration.frameBytesMax)")
  }
}
