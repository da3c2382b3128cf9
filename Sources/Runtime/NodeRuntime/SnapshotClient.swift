internal import Configuration
internal import CoreKit
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import SnapshotCore
internal import SwarmRuntime
internal import Telemetry

/// Fetches a snapshot before a fresh node starts, from the initial members and the `KnownPeers`.
///
/// It runs its own transport and event loop, with the node's key. If no peer has a snapshot, the
/// node starts empty and replays the full history.
final class SnapshotClient: OutboundOnlyDelegate {
  private let configuration: NodeConfiguration
  private let logger: Logger
  private let download: SnapshotDownload
  private let loop: EventLoop
  private var timer: TimerToken?
  private var transport: QUICTransport?
  private var dialler: StartupDialler?
  private var requests = SnapshotRequests()
  private var failure: (any Error)?

  init(_ download: SnapshotDownload, _ configuration: NodeConfiguration, _ logger: Logger) throws {
    self.download = download
    self.configuration = configuration
    self.logger = logger
    loop = try EventLoop()
  }

  private var isFinished: Bool { download.isFinished || failure != nil }

  /// Runs the download to completion; throws `SnapshotDownload.Stopped` after a signal.
  func run() throws {
    var quic = try NodeStart.transportConfiguration(configuration, seed: loop.now())
    // A firewall may admit only the node's own port, but peers that dial it must not reach this
    // client.
    quic.acceptsConnections = false
    let transport = try QUICTransport(
      configuration: quic, loop: loop, delegate: self, log: TransportLog.sink(logger))
    self.transport = transport
    timer = loop.makeTimer { [unowned self] in handle(.deadline) }
    handle(.deadline)
    let signals = try TerminationSignals.watch(on: loop) { [unowned self] signal in
      logger.log(.info, "shutting down", ["signal": "\(signal)"])
      failure = SnapshotDownload.Stopped()
      loop.stop()
    }
    defer { loop.deregister(signals) }
    dialler = StartupDialler(configuration, transport, loop)
    // The node binds the same port next.
    defer {
      self.transport = nil
      dialler = nil
    }
    try loop.run()
    transport.shutdown { [loop] in loop.stop() }
    try loop.run()
    if let failure { throw failure }
  }

  private func connection(to peer: PeerIndex) -> PeerConnectionID? {
    dialler.flatMap { $0.connections[$0.contacts[Int(peer.value)].key] }
  }

  private func handle(_ event: SnapshotFetch.Event) {
    guard !isFinished else { return }
    do {
      try download.handle(event, at: Instant(nanoseconds: loop.refreshClock())) { perform($0) }
    } catch {
      failure = error
    }
    if let deadline = download.nextDeadline, let timer { loop.arm(timer, at: deadline.nanoseconds) }
    if isFinished { loop.stop() }
  }

  private func perform(_ effects: SnapshotFetch.Effects) {
    for request in requests.remove(effects.cancelled) { transport?.cancel(request) }
    for outgoing in effects.requests {
      if let id = connection(to: outgoing.peer),
        case .sent(let request) = transport?.request(outgoing.frame, to: id)
      {
        requests.add(request, for: outgoing.identifier)
      } else {
        // Deferred, because the step that emitted the request is still running.
        loop.schedule(at: loop.now()) { [weak self] in self?.handle(.failed(outgoing.identifier)) }
      }
    }
    for ban in effects.banned {
      let peer = dialler?.contacts[Int(ban.peer.value)].key
      logger.log(
        .warning, "a peer sent an invalid snapshot",
        ["peer": peer?.description ?? "", "how": "\(ban.violation)"])
      if let id = connection(to: ban.peer) { transport?.disconnect(id) }
    }
  }

  // MARK: The transport

  private func index(of key: PeerKey) -> Int? { dialler?.index(of: key) }

  func transport(
    _ transport: QUICTransport, failedToConnect key: PeerKey, address: SocketAddress,
    reason: DisconnectReason
  ) { dialler?.failed(key, at: address) }

  func transport(
    _ transport: QUICTransport, shouldAccept key: PeerKey, role: ConnectionRole
  ) -> Bool {
    role == .dialler && index(of: key) != nil
  }

  func transport(
    _ transport: QUICTransport, connected id: PeerConnectionID, key: PeerKey,
    address: SocketAddress, role: ConnectionRole
  ) {
    guard let index = index(of: key) else { return }
    dialler?.connected(key, id)
    handle(.connected(PeerIndex(UInt16(index))))
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    guard let index = index(of: key) else { return }
    let wasCurrent = dialler?.disconnected(key, id) ?? false
    guard wasCurrent else { return }
    handle(.disconnected(PeerIndex(UInt16(index))))
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    requests.receive(frame, id)
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd) {
    if let event = requests.end(id, reason) { handle(event) }
  }
}
