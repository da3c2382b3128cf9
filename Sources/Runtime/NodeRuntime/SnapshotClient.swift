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
  private var connections: [(key: PeerKey, id: PeerConnectionID?)] = []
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
    // Use ephemeral ports, so that peers that dial the node do not reach this client.
    quic.bindAddresses = configuration.settings.transportListen.compactMap {
      SocketAddress($0.isIPv6 ? "[::]:0" : "0.0.0.0:0")
    }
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
    dial(transport)
    let seeds = SeedLookup(configuration.settings.transportSeeds, loop) { addresses in
      for address in addresses { transport.discover(at: address) }
    }
    dialSeeds(seeds, after: SeedSearch.initialDelay)
    try loop.run()
    transport.shutdown { [loop] in loop.stop() }
    try loop.run()
    if let failure { throw failure }
  }

  /// Dials the seeds periodically while no member is connected.
  private func dialSeeds(_ seeds: SeedLookup, after delay: TimeSpan) {
    loop.schedule(at: loop.now() + delay.nanoseconds) { [weak self] in
      guard let self, !isFinished else { return }
      if connections.allSatisfy({ $0.id == nil }) { seeds.begin() }
      dialSeeds(seeds, after: SeedSearch.isolatedDelayMax)
    }
  }

  private func dial(_ transport: QUICTransport) {
    var targets = configuration.genesis.voters.filter { $0.node != configuration.node }
      .map { ($0.node.key, $0.transport.description) }
    targets += KnownPeers.read(configuration).entries.map { ($0.key.key, $0.value) }
    for (key, address) in targets where address != NetworkAddress.placeholder.description {
      guard let target = SocketAddress(address),
        !connections.contains(where: { $0.key == key })
      else { continue }
      connections.append((key, nil))
      transport.connect(to: target, expecting: key)
    }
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
      if let id = connections[Int(outgoing.peer.value)].id,
        case .sent(let request) = transport?.request(outgoing.frame, to: id)
      {
        requests.add(request, for: outgoing.identifier)
      } else {
        // Deferred, because the step that emitted the request is still running.
        loop.schedule(at: loop.now()) { [weak self] in self?.handle(.failed(outgoing.identifier)) }
      }
    }
    for ban in effects.banned {
      let peer = connections[Int(ban.peer.value)]
      logger.log(
        .warning, "a peer sent an invalid snapshot",
        ["peer": peer.key.description, "how": "\(ban.violation)"])
      if let id = peer.id { transport?.disconnect(id) }
    }
  }

  // MARK: The transport

  private func index(of key: PeerKey) -> Int? { connections.firstIndex { $0.key == key } }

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
    connections[index].id = id
    handle(.connected(PeerIndex(UInt16(index))))
  }

  func transport(
    _ transport: QUICTransport, disconnected id: PeerConnectionID, key: PeerKey,
    reason: DisconnectReason
  ) {
    guard let index = index(of: key), connections[index].id == id else { return }
    connections[index].id = nil
    handle(.disconnected(PeerIndex(UInt16(index))))
  }

  func transport(_ transport: QUICTransport, receivedResponse frame: [UInt8], id: RequestID) {
    requests.receive(frame, id)
  }

  func transport(_ transport: QUICTransport, responseEnded id: RequestID, reason: ResponseEnd) {
    if let event = requests.end(id, reason) { handle(event) }
  }
}
