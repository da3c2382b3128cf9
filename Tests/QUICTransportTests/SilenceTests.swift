import Primitives
import QUICTransport
import Reactor
import Testing

/// Peers that stop responding, and paths that recover.
@Suite struct SilenceTests {
  /// Whether a packet has the reserved version of a probe.
  private static func isProbe(_ packet: [UInt8]) -> Bool {
    packet.dropFirst().starts(with: [0x0a, 0x0a, 0x0a, 0x0a])
  }

  /// Returns the destination connection ID of a packet with a long header.
  private static func destination(of packet: [UInt8]) -> [UInt8] {
    Array(packet.dropFirst(6).prefix(Int(packet[5])))
  }

  @Test func `a response to a probe replaces a lost dial without waiting for its timeout`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1) {
      $0.reconnectDelayMin = 3_600_000_000_000
      $0.reconnectDelayMax = 3_600_000_000_000
      $0.handshakeTimeout = 3_600_000_000_000
      $0.dialTimeout = 3_600_000_000_000
      $0.idleTimeout = 3_600_000_000_000
    }
    let acceptor = try world.node(2)
    // Loses the first attempt with all its retransmissions.
    var firstAttempt: [UInt8]?
    let proxy = try LossyProxy(world: world, to: acceptor.address) { _, packet in
      guard !Self.isProbe(packet) else { return false }
      firstAttempt = firstAttempt ?? Self.destination(of: packet)
      return Self.destination(of: packet) == firstAttempt
    }
    dialler.transport.connect(to: proxy.address, expecting: acceptor.key)
    try world.run("the second attempt succeeds") { dialler.connection(to: acceptor) != nil }
    #expect(dialler.failures.map(\.reason) == [.handshakeTimedOut])
  }

  @Test func `a connection with a full window is probed, and survives the outage`() throws {
    let world = try TestNetwork()
    let sender = try world.node(1)
    let receiver = try world.node(2)
    let proxy = try LossyProxy(world: world, to: receiver.address) { _, _ in false }
    sender.transport.connect(to: proxy.address, expecting: receiver.key)
    try world.run("the peer is connected") { sender.connection(to: receiver) != nil }
    let id = try #require(sender.connection(to: receiver))
    var probeCount = 0
    proxy.shouldDrop = { _, packet in
      if Self.isProbe(packet) { probeCount += 1 }
      return true
    }
    let frame = numbered(1, bytes: 200_000)
    #expect(sender.transport.send(frame: frame, on: .bundles, to: id) == .queued)
    try world.run("probes are sent") { probeCount >= 5 }
    #expect(sender.transport.isSilent(receiver.key))
    proxy.shouldDrop = { _, _ in false }
    try world.run("the frame arrives") { receiver.bundles == [frame] }
    #expect(sender.disconnected.isEmpty && receiver.disconnected.isEmpty)
  }

  @Test func `many silent peers take turns at a bounded rate of probes`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1)
    let tap = try world.tap()
    let peerCount = 40
    let start = world.loop.now()
    for number in 0..<peerCount {
      let key = try #require(PeerKey([UInt8](repeating: UInt8(number), count: PeerKey.byteCount)))
      dialler.transport.connect(to: tap.address, expecting: key)
    }
    try world.run("every peer is probed") {
      Set(tap.received.filter(Self.isProbe).map(Self.destination)).count == peerCount
    }
    let roundsMax = Int((world.loop.now() - start) / 100_000_000)
    #expect(tap.received.count(where: Self.isProbe) <= 8 * roundsMax)
  }

  @Test(arguments: [true, false])
  func `only requests that need not wait fail at a deaf or mute peer`(isDeaf: Bool) throws {
    let world = try TestNetwork()
    let client = try world.node(1) { $0.requestTimeout = 3_600_000_000_000 }
    let server = try world.node(2)
    try world.connect(client, to: server)
    server.onRequest = { [unowned server] request, frame in
      _ = server.transport.respond(to: request, frame: frame, last: true)
    }
    var fault = PeerFault(key: client.key)
    fault.blocksIn = isDeaf
    fault.blocksOut = !isDeaf
    server.transport.setFaults([fault])
    let id = try #require(client.connection(to: server))
    guard case .sent(let waiting) = client.transport.request([1], to: id, ifSilent: .wait),
      case .sent(let failing) = client.transport.request([2], to: id, ifSilent: .fail)
    else {
      Issue.record("a request was not sent")
      return
    }
    try world.run("a request ends") { !client.ends.isEmpty }
    #expect(client.ends == [failing: .timedOut])
    #expect(client.transport.request([3], to: id, ifSilent: .fail) == .full)
    server.transport.setFaults([])
    try world.run("the other is served") { client.ends[waiting] == .complete }
    #expect(client.responses[waiting] == [[1]])
  }
}
