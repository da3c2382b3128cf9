import QUICTransport
import Reactor
import Testing

/// Network path behavior: source addresses, MTU and connection migration.
@Suite struct PathTests {
  private func connect(_ dialler: TestNode, to acceptor: TestNode, at address: String) throws {
    dialler.transport.connect(
      to: try #require(SocketAddress("\(address):\(acceptor.address.port)")),
      expecting: acceptor.key)
  }

  /// Sends bundles and waits for them.
  private func send(
    _ count: Int, from sender: TestNode, to receiver: TestNode, _ world: TestNetwork
  )
    throws
  {
    let id = try #require(sender.connection(to: receiver))
    let before = receiver.bundles.count
    for number in 0..<count {
      let result = sender.transport.send(
        frame: numbered(number, bytes: 20_000), on: .bundles, to: id)
      try #require(result == .queued)
    }
    try world.run("all bundles arrive") { receiver.bundles.count == before + count }
  }

  @Test(arguments: [0, 32])
  func `a node bound to the wildcard address responds from the dialled address`(
    handshakesBeforeRetry: Int
  ) throws {
    let world = try TestNetwork()
    let dialler = try world.node(1)
    let acceptor = try world.node(2, bind: "0.0.0.0:0") {
      $0.handshakesBeforeRetry = handshakesBeforeRetry
    }
    try connect(dialler, to: acceptor, at: "127.0.0.9")
    try world.run("both sides announce the connection") {
      dialler.connection(to: acceptor) != nil && acceptor.connection(to: dialler) != nil
    }
    try send(3, from: acceptor, to: dialler, world)
  }

  @Test func `packets fit the minimum path MTU by default`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    let proxy = try LossyProxy(world: world, to: acceptor.address) { _, bytes in
      bytes.count > QUICConfiguration.packetBytesMin
    }
    try connect(dialler, acceptor, through: proxy, world)
    try send(20, from: dialler, to: acceptor, world)
    #expect(proxy.lost == 0)
    #expect(proxy.largestForwarded == QUICConfiguration.packetBytesMin)
  }

  @Test func `the packet size is reduced on an MTU black hole`() throws {
    let world = try TestNetwork()
    let largePackets: (inout QUICConfiguration) -> Void = {
      $0.packetBytes = 1_400
      $0.blackHoleTimeout = 100_000_000
    }
    let dialler = try world.node(1, configure: largePackets)
    let acceptor = try world.node(2, configure: largePackets)
    let proxy = try LossyProxy(world: world, to: acceptor.address) { _, _ in false }
    try connect(dialler, acceptor, through: proxy, world)
    try send(20, from: dialler, to: acceptor, world)
    #expect(proxy.largestForwarded == 1_400)
    proxy.shouldDrop = { _, bytes in bytes.count > 1_300 }
    // Small packets keep arriving meanwhile, so the peer stays reachable.
    let id = try #require(acceptor.connection(to: dialler))
    dialler.onFrame = { frame, _, _ in
      _ = acceptor.transport.send(frame: frame, on: .control, to: id)
    }
    #expect(acceptor.transport.send(frame: [1], on: .control, to: id) == .queued)
    try send(20, from: dialler, to: acceptor, world)
    #expect(dialler.logs.contains { $0.event == "reduced the packet size" })
    #expect(dialler.disconnected.isEmpty)
  }

  @Test func `a peer may change its address and change it back`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    let front = try world.tap()
    let paths = [try world.tap(), try world.tap()]
    var pathIndex = 0
    var diallerAddress: SocketAddress?
    front.onDatagram = { bytes, from in
      diallerAddress = from
      // Switch back while the acceptor is still validating the new path.
      if dialler.connected.count == 1, paths[1].received.isEmpty { pathIndex = 1 - pathIndex }
      paths[pathIndex].send(bytes, to: acceptor.address)
    }
    for path in paths {
      path.onDatagram = { bytes, _ in
        if let diallerAddress { front.send(bytes, to: diallerAddress) }
      }
    }
    dialler.transport.connect(to: front.address, expecting: acceptor.key)
    try world.run("both sides announce the connection") {
      dialler.connection(to: acceptor) != nil && acceptor.connection(to: dialler) != nil
    }
    try send(20, from: dialler, to: acceptor, world)
    try send(20, from: acceptor, to: dialler, world)
    #expect(!paths[1].received.isEmpty)
    #expect(acceptor.disconnected.isEmpty && dialler.disconnected.isEmpty)
  }

  @Test func `a forged packet does not count as peer activity`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    let proxy = try LossyProxy(world: world, to: acceptor.address) { _, _ in false }
    try connect(dialler, acceptor, through: proxy, world)
    let id = try #require(dialler.connection(to: acceptor))
    proxy.shouldDrop = { _, _ in true }
    #expect(dialler.transport.send(datagram: [1], to: id) == .queued)
    try world.run("the datagram is unanswered") {
      (dialler.transport.statistics(id)?.unresponsiveNanoseconds ?? 0) > 1_000_000
    }
    let before = dialler.counters.packetsIn
    proxy.forge([0x40] + [UInt8](repeating: 7, count: 60))
    try world.run("the forgery is read") { dialler.counters.packetsIn > before }
    #expect((dialler.transport.statistics(id)?.unresponsiveNanoseconds ?? 0) > 1_000_000)
  }

  private func connect(
    _ dialler: TestNode, _ acceptor: TestNode, through proxy: LossyProxy, _ world: TestNetwork
  ) throws {
    dialler.transport.connect(to: proxy.address, expecting: acceptor.key)
    try world.run("both sides announce the connection") {
      dialler.connection(to: acceptor) != nil && acceptor.connection(to: dialler) != nil
    }
  }
}
