import QUICTransport
import Reactor
import Testing

/// Crash hints from ICMP port-unreachable errors, and isolation of those errors between peers.
@Suite struct CrashHintTests {
  @Test(arguments: ["127.0.0.1:0", "[::1]:0"])
  func `a peer whose port is closed is reported within a few loop iterations`(bind: String) throws {
    let world = try TestNetwork()
    let survivor = try world.node(1, bind: bind)
    let victim = try world.node(2, bind: bind)
    try world.connect(survivor, to: victim)
    let id = try #require(survivor.connection(to: victim))
    // Drain the victim's pending packets first.
    #expect(
      victim.transport.send(datagram: [1], to: try #require(victim.connection(to: survivor)))
        == .queued)
    try world.run("the pair is quiet") { survivor.datagrams == [[1]] }
    victim.crash()
    #expect(survivor.transport.send(datagram: [2], to: id) == .queued)
    let before = world.loop.metrics.turns
    try world.run("the hint comes") { !survivor.crashHints.isEmpty }
    #expect(world.loop.metrics.turns - before <= 4)
    #expect(survivor.crashHints.count == 1 && survivor.counters.refusalHints == 1)
    // A hint is not proof of a crash, so the connection stays open.
    #expect(survivor.disconnected.isEmpty)
    #expect(survivor.transport.send(datagram: [3], to: id) == .queued)
  }

  @Test func `crash hints are rate-limited per peer`() throws {
    let world = try TestNetwork()
    let longInterval: (inout QUICConfiguration) -> Void = { $0.refusalInterval = 3_600_000_000_000 }
    let (survivor, victim) = (try world.node(1, configure: longInterval), try world.node(2))
    try world.connect(survivor, to: victim)
    let id = try #require(survivor.connection(to: victim))
    victim.crash()
    var sent: UInt64 = 0
    try world.run("many packets are refused") {
      if survivor.transport.send(datagram: [1], to: id) == .queued { sent += 1 }
      return survivor.counters.socketErrors >= 30
    }
    #expect(survivor.crashHints.count == 1)
  }

  @Test func `a peer can reconnect from the same port after a restart`() throws {
    let world = try TestNetwork()
    let (survivor, victim) = (try world.node(1), try world.node(2))
    let (address, key) = (victim.address, victim.key)
    try world.connect(survivor, to: victim)
    let id = try #require(survivor.connection(to: victim))
    victim.crash()
    _ = survivor.transport.send(datagram: [1], to: id)
    try world.run("the hint comes") { survivor.crashHints == [key] }
    let restarted = try world.node(2, bind: "\(address)")
    restarted.transport.connect(to: survivor.address, expecting: survivor.key)
    try world.run("the peer is back") {
      restarted.connection(to: survivor) != nil && survivor.connected.count == 2
    }
    let fresh = try #require(survivor.connection(to: restarted))
    #expect(survivor.transport.send(frame: [5], on: .consensus, to: fresh) == .queued)
    #expect(survivor.transport.send(datagram: [6], to: fresh) == .queued)
    try world.run("both arrive") { restarted.consensus == [[5]] && restarted.datagrams == [[6]] }
  }

  @Test func `ICMP errors from crashed peers do not affect other connections`() throws {
    let world = try TestNetwork()
    let shortInterval: (inout QUICConfiguration) -> Void = { $0.refusalInterval = 1 }
    let survivor = try world.node(1, configure: shortInterval)
    let victims = try (10..<16).map { try world.node(UInt8($0)) }
    let livePeer = try world.node(2)
    for peer in victims + [livePeer] { try world.connect(survivor, to: peer) }
    let dead = victims.compactMap { survivor.connection(to: $0) }
    for victim in victims { victim.crash() }
    let alive = try #require(survivor.connection(to: livePeer))
    let back = try #require(livePeer.connection(to: survivor))
    let count = 5_000
    var next = 0
    var echoed = 0
    var firstMismatch: Int?
    livePeer.onFrame = { frame, _, _ in
      #expect(livePeer.transport.send(frame: frame, on: .control, to: back) == .queued)
    }
    survivor.onFrame = { frame, _, _ in
      if frame != numbered(echoed, bytes: 200), firstMismatch == nil { firstMismatch = echoed }
      echoed += 1
    }
    try world.run("all frames come back") {
      for _ in 0..<8 where next < count && next - echoed < 200 {
        for id in dead { _ = survivor.transport.send(datagram: [1], to: id) }
        let frame = numbered(next, bytes: 200)
        if survivor.transport.send(frame: frame, on: .consensus, to: alive) == .queued { next += 1 }
      }
      return echoed == count
    }
    #expect(firstMismatch == nil)
    #expect(survivor.counters.refusalHints > 6)
    #expect(survivor.counters.sendFailures == 0)
    #expect(survivor.disconnected.isEmpty && livePeer.disconnected.isEmpty)
    let statistics = try #require(survivor.transport.statistics(alive))
    #expect(statistics.congestionWindowBytes > 10_000)
  }

  @Test func `a closed port without an established connection produces no hint`() throws {
    let world = try TestNetwork()
    let survivor = try world.node(1)
    let (livePeer, crashed) = (try world.node(2), try world.node(3))
    let (address, key) = (crashed.address, crashed.key)
    try world.connect(survivor, to: livePeer)
    crashed.crash()
    survivor.transport.connect(to: address, expecting: key)
    try world.run("the dial is refused") { survivor.counters.socketErrors > 0 }
    #expect(survivor.crashHints.isEmpty && survivor.disconnected.isEmpty)
  }

  @Test func `ICMP errors do not make the event loop spin`() throws {
    let world = try TestNetwork()
    let (survivor, victim) = (try world.node(1), try world.node(2))
    try world.connect(survivor, to: victim)
    let id = try #require(survivor.connection(to: victim))
    victim.crash()
    _ = survivor.transport.send(datagram: [1], to: id)
    try world.run("the hint comes") { !survivor.crashHints.isEmpty }
    var hasElapsed = false
    world.loop.schedule(at: world.loop.now() + 200_000_000) { hasElapsed = true }
    let before = world.loop.metrics.turns
    try world.run("a while passes") { hasElapsed }
    // Probes back off; an undrained error queue would wake the loop continuously.
    #expect(world.loop.metrics.turns - before < 100)
  }
}
