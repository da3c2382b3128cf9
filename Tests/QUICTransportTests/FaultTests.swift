import QUICTransport
import Reactor
import Testing

/// Network fault injection.
@Suite struct FaultTests {
  private static let fastReconnect: @Sendable (inout QUICConfiguration) -> Void = {
    $0.reconnectDelayMin = 5_000_000
    $0.reconnectDelayMax = 20_000_000
  }

  /// Runs round trips between an unaffected pair, to give other packets and timers time to
  /// progress.
  private func runRoundTrips(
    _ rounds: Int, in world: TestNetwork, _ left: TestNode, _ right: TestNode
  ) throws {
    let id = try #require(left.connection(to: right))
    let back = try #require(right.connection(to: left))
    for round in 0..<rounds {
      let before = (left.control.count, right.control.count)
      #expect(left.transport.send(frame: [UInt8(round % 256)], on: .control, to: id) == .queued)
      try world.run("there") { right.control.count == before.1 + 1 }
      #expect(right.transport.send(frame: [1], on: .control, to: back) == .queued)
      try world.run("and back") { left.control.count == before.0 + 1 }
    }
  }

  @Test func `a blocked peer receives nothing until unblocked, then everything`() throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    let (pinger, ponger) = (try world.node(3), try world.node(4))
    try world.connect(left, to: right)
    try world.connect(pinger, to: ponger)
    let forward = try #require(left.connection(to: right))
    let back = try #require(right.connection(to: left))
    left.transport.setFaults([.block(right.key), .block(pinger.key)])
    for number in 0..<50 {
      let frame = numbered(number, bytes: 400)
      #expect(left.transport.send(frame: frame, on: .consensus, to: forward) == .queued)
      #expect(right.transport.send(frame: frame, on: .bundles, to: back) == .queued)
    }
    try runRoundTrips(200, in: world, pinger, ponger)
    #expect(left.bundles.isEmpty && right.consensus.isEmpty)
    #expect(left.counters.faultsBlocked > 0 && right.counters.faultsBlocked == 0)
    left.transport.setFaults([])
    try world.run("what waited arrives") {
      left.bundles.count == 50 && right.consensus.count == 50
    }
    #expect(right.consensus == (0..<50).map { numbered($0, bytes: 400) })
    #expect(left.disconnected.isEmpty && right.disconnected.isEmpty)
    #expect(left.connected.count == 1 && right.connected.count == 1)
  }

  @Test(arguments: [true, false])
  func `blocking one direction leaves the other open`(outbound: Bool) throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    let (pinger, ponger) = (try world.node(3), try world.node(4))
    try world.connect(left, to: right)
    try world.connect(pinger, to: ponger)
    let forward = try #require(left.connection(to: right))
    let back = try #require(right.connection(to: left))
    var fault = PeerFault(key: right.key)
    if outbound { fault.blocksOut = true } else { fault.blocksIn = true }
    left.transport.setFaults([fault])
    #expect(left.transport.send(frame: [1], on: .control, to: forward) == .queued)
    #expect(right.transport.send(frame: [2], on: .control, to: back) == .queued)
    try world.run("the open direction works") {
      outbound ? left.control == [[2]] : right.control == [[1]]
    }
    try runRoundTrips(100, in: world, pinger, ponger)
    #expect(outbound ? right.control.isEmpty : left.control.isEmpty)
    left.transport.setFaults([])
    try world.run("both work") { left.control == [[2]] && right.control == [[1]] }
  }

  @Test func `a blocked peer cannot connect until it is unblocked`() throws {
    let world = try TestNetwork()
    let configure: (inout QUICConfiguration) -> Void = {
      FaultTests.fastReconnect(&$0)
      $0.handshakeTimeout = 100_000_000
    }
    let acceptor = try world.node(1, configure: configure)
    let dialler = try world.node(2, configure: configure)
    acceptor.transport.setFaults([.block(dialler.key)])
    dialler.transport.connect(to: acceptor.address, expecting: acceptor.key)
    try world.run("two attempts fail") { dialler.failures.count == 2 }
    #expect(dialler.failures.allSatisfy { $0.reason == .handshakeTimedOut })
    #expect(acceptor.connected.isEmpty && dialler.connected.isEmpty)
    #expect(acceptor.counters.faultsBlocked > 0)
    acceptor.transport.setFaults([])
    try world.run("both are connected") {
      acceptor.connection(to: dialler) != nil && dialler.connection(to: acceptor) != nil
    }
  }

  @Test func `a dial to a blocked peer sends nothing`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1) {
      FaultTests.fastReconnect(&$0)
      $0.dialTimeout = 20_000_000
    }
    let (target, other) = (try world.tap(), try world.node(2))
    dialler.transport.setFaults([.block(other.key)])
    dialler.transport.connect(to: target.address, expecting: other.key)
    try world.run("two attempts fail") { dialler.failures.count == 2 }
    #expect(target.received.isEmpty && dialler.counters.packetsOut == 0)
    dialler.transport.connect(to: other.address, expecting: other.key)
    dialler.transport.setFaults([])
    try world.run("the peer is reached") { dialler.connection(to: other) != nil }
  }

  @Test func `a connection that times out while blocked is re-established`() throws {
    let world = try TestNetwork()
    let configure: (inout QUICConfiguration) -> Void = {
      FaultTests.fastReconnect(&$0)
      $0.keepAliveInterval = 200_000_000
      $0.idleTimeout = 1_000_000_000
      $0.handshakeTimeout = 700_000_000
      $0.dialTimeout = 350_000_000
    }
    let (left, right) = (
      try world.node(1, configure: configure), try world.node(2, configure: configure)
    )
    try world.connect(left, to: right)
    right.transport.setFaults([.block(left.key)])
    try world.run("both give up") { left.disconnected.count == 1 && right.disconnected.count == 1 }
    #expect(left.disconnected[0].reason == .idle && right.disconnected[0].reason == .idle)
    try world.run("a dial fails") { !left.failures.isEmpty }
    right.transport.setFaults([])
    try world.run("they find each other") {
      left.connected.count == 2 && right.connected.count == 2
    }
  }

  @Test(arguments: [1, 2, 3] as [UInt64])
  func `frames arrive in order under 20% packet loss`(seed: UInt64) throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    try world.connect(left, to: right)
    var fault = PeerFault(key: right.key)
    fault.lossMillionths = 200_000
    left.transport.setFaults([fault], seed: seed)
    let forward = try #require(left.connection(to: right))
    for number in 0..<300 {
      let frame = numbered(number, bytes: 500)
      #expect(left.transport.send(frame: frame, on: .bundles, to: forward) == .queued)
    }
    try world.run("all arrive") { right.bundles.count == 300 }
    #expect(right.bundles.enumerated().allSatisfy { $1 == numbered($0, bytes: 500) })
    #expect(left.counters.faultsLost > 0 && left.counters.faultsBlocked == 0)
  }

  @Test func `100% packet loss blocks all traffic`() throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    try world.connect(left, to: right)
    var fault = PeerFault(key: right.key)
    fault.lossMillionths = 1_000_000
    left.transport.setFaults([fault])
    let forward = try #require(left.connection(to: right))
    let sent = left.counters.packetsOut
    #expect(left.transport.send(frame: [1], on: .control, to: forward) == .queued)
    try world.run("packets are lost") { left.counters.faultsLost >= 3 }
    #expect(left.counters.packetsOut == sent && right.control.isEmpty)
  }

  @Test func `an injected delay raises the minimum RTT and preserves frame order`() throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    var fault = PeerFault(key: right.key)
    fault.delayNanoseconds = 10_000_000
    fault.jitterNanoseconds = 5_000_000
    left.transport.setFaults([fault], seed: 7)
    try world.connect(left, to: right)
    let forward = try #require(left.connection(to: right))
    for number in 0..<200 {
      let frame = numbered(number, bytes: 500)
      #expect(left.transport.send(frame: frame, on: .consensus, to: forward) == .queued)
    }
    try world.run("all arrive") { right.consensus.count == 200 }
    #expect(right.consensus.enumerated().allSatisfy { $1 == numbered($0, bytes: 500) })
    let statistics = try #require(left.transport.statistics(forward))
    #expect(statistics.minimumRoundTripNanoseconds >= 10_000_000)
    #expect(left.counters.faultsDelayed > 0 && left.counters.faultsDelayDropped == 0)
  }

  @Test func `the queue of delayed packets is bounded`() throws {
    let world = try TestNetwork()
    let left = try world.node(1) { $0.delayedPacketsMax = 3 }
    let right = try world.node(2)
    try world.connect(left, to: right)
    var fault = PeerFault(key: right.key)
    fault.delayNanoseconds = 3_600_000_000_000
    left.transport.setFaults([fault])
    let forward = try #require(left.connection(to: right))
    let sent = left.counters.packetsOut
    for _ in 0..<8 {
      let queued = left.counters.faultsDelayed + left.counters.faultsDelayDropped
      #expect(left.transport.send(datagram: [1], to: forward) == .queued)
      try world.run("it is taken") {
        left.counters.faultsDelayed + left.counters.faultsDelayDropped > queued
      }
    }
    #expect(left.counters.faultsDelayed == 3 && left.counters.faultsDelayDropped >= 5)
    #expect(left.counters.packetsOut == sent)
  }

  @Test func `maximum fault parameters only drop packets`() throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    try world.connect(left, to: right)
    var fault = PeerFault(key: right.key)
    fault.delayNanoseconds = .max
    fault.jitterNanoseconds = .max
    fault.lossMillionths = .max
    left.transport.setFaults([PeerFault(key: right.key), fault])
    let forward = try #require(left.connection(to: right))
    #expect(left.transport.send(datagram: [1], to: forward) == .queued)
    try world.run("it is lost") { left.counters.faultsLost > 0 }
  }

  @Test func `closing the connection to a blocked peer sends nothing`() throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    try world.connect(left, to: right)
    let sent = left.counters.packetsOut
    left.transport.setFaults([.block(right.key)])
    left.transport.forget(right.key)
    let back = try #require(right.connection(to: left))
    let before = left.counters.packetsIn
    #expect(right.transport.send(frame: [1], on: .control, to: back) == .queued)
    try world.run("the peer keeps trying") { left.counters.packetsIn >= before + 3 }
    #expect(left.counters.packetsOut == sent && right.disconnected.isEmpty)
  }

  @Test func `datagrams to a silent peer are throttled until it responds`() throws {
    let world = try TestNetwork()
    let (left, right) = (try world.node(1), try world.node(2))
    try world.connect(left, to: right)
    let forward = try #require(left.connection(to: right))
    left.transport.setFaults([.block(right.key)])
    var hasElapsed = false
    var heartbeat: TimerToken?
    var sent = 0
    let timer = world.loop.makeTimer {
      if left.transport.send(datagram: [1], to: forward) == .queued { sent += 1 }
      if let heartbeat { world.loop.arm(heartbeat, at: world.loop.now() + 5_000_000) }
    }
    heartbeat = timer
    world.loop.arm(timer, at: world.loop.now())
    world.loop.schedule(at: world.loop.now() + 900_000_000) { hasElapsed = true }
    try world.run("a while passes") { hasElapsed }
    #expect(left.counters.datagramsWithheld > 0)
    #expect(sent < 120)
    #expect(left.transport.statistics(forward)?.unresponsiveNanoseconds ?? 0 > 500_000_000)
    left.transport.setFaults([])
    let before = right.datagrams.count
    try world.run("datagrams arrive") { right.datagrams.count >= before + 20 }
    world.loop.cancel(timer)
    try world.run("nothing is unanswered") {
      left.transport.statistics(forward)?.unresponsiveNanoseconds == 0
    }
    #expect(left.disconnected.isEmpty)
  }
}
