import QUICTransport
import Reactor
import Testing

/// Reconnection after a peer crashes or restarts.
@Suite struct RedialTests {
  /// Delays longer than any test, so a successful connection cannot have depended on these timers.
  private static let longDelays: @Sendable (inout QUICConfiguration) -> Void = {
    $0.reconnectDelayMin = 3_600_000_000_000
    $0.reconnectDelayMax = 3_600_000_000_000
    $0.handshakeTimeout = 3_600_000_000_000
    $0.dialTimeout = 3_600_000_000_000
  }

  @Test(arguments: [true, false], [true, false])
  func `a restarted peer is accepted on its first dial`(
    survivorDialled: Bool, survivorIsSmaller: Bool
  ) throws {
    let world = try TestNetwork()
    let nodes = [
      try world.node(1, configure: RedialTests.longDelays),
      try world.node(2, configure: RedialTests.longDelays),
    ]
    let isInOrder = (nodes[0].key < nodes[1].key) == survivorIsSmaller
    let (survivor, victim) = isInOrder ? (nodes[0], nodes[1]) : (nodes[1], nodes[0])
    let (seed, address): (UInt8, SocketAddress) = (isInOrder ? 2 : 1, victim.address)
    if survivorDialled {
      try world.connect(survivor, to: victim)
    } else {
      try world.connect(victim, to: survivor)
    }
    victim.crash()
    let newProcess = try world.node(seed, bind: "\(address)", configure: RedialTests.longDelays)
    newProcess.transport.connect(to: survivor.address, expecting: survivor.key)
    try world.run("the peer is back") {
      newProcess.connection(to: survivor) != nil && survivor.connected.count == 2
    }
    // On a loaded host, the liveness probe may time out before the old connection is reset.
    #expect([.reset, .replaced].contains(survivor.disconnected[0].reason))
    #expect(survivor.disconnected.count == 1)
    #expect(newProcess.failures.isEmpty)
    // If both sides dialled, one connection is closed as a duplicate and its frames are lost.
    #expect(newProcess.disconnected.allSatisfy { $0.reason == .duplicate })
    try world.run("frames pass") {
      if let id = survivor.connection(to: newProcess) {
        _ = survivor.transport.send(frame: [1], on: .consensus, to: id)
      }
      return newProcess.consensus.contains([1])
    }
  }

  @Test func `several processes with a shared key are connected at once`() throws {
    let world = try TestNetwork()
    let member = try world.node(2)
    let guests = try (0..<3).map { _ in try world.node(1) }
    member.sharedKeys = [guests[0].key]
    for guest in guests { guest.transport.connect(to: member.address, expecting: member.key) }
    try world.run("all are announced") {
      member.connected.count == 3 && guests.allSatisfy { $0.connection(to: member) != nil }
    }
    #expect(member.disconnected.isEmpty && guests.allSatisfy(\.disconnected.isEmpty))
  }

  @Test(arguments: [true, false])
  func `a second process with a connected peer's key is rejected with its address`(
    peerDialled: Bool
  ) throws {
    let world = try TestNetwork()
    let (first, peer) = (try world.node(1), try world.node(2))
    try world.connect(peerDialled ? peer : first, to: peerDialled ? first : peer)
    let newProcess = try world.node(1)
    newProcess.transport.connect(to: peer.address, expecting: peer.key)
    try world.run("the second one hears of the first") { !newProcess.disconnected.isEmpty }
    #expect(newProcess.disconnected[0].reason == .keyInUse(at: "\(first.address)"))
    newProcess.transport.forget(peer.key)
    #expect(first.disconnected.isEmpty && peer.disconnected.isEmpty)
    #expect(peer.connected.map(\.key) == [first.key])
    // The second process can connect once the first has crashed.
    first.crash()
    newProcess.transport.connect(to: peer.address, expecting: peer.key)
    try world.run("the second one takes its place") {
      peer.connected.count == 2 && newProcess.connection(to: peer) != nil
    }
  }

  @Test func `an ICMP error during a write to a dead peer defers closing the connection`() throws {
    let world = try TestNetwork()
    let (survivor, victim) = (try world.node(1), try world.node(2))
    try world.connect(survivor, to: victim)
    let id = try #require(survivor.connection(to: victim))
    victim.crash()
    // The first packet causes an ICMP error, which the next send call reports.
    survivor.accepts = { [unowned survivor] _ in
      _ = survivor.transport.send(datagram: [1], to: id)
      _ = survivor.transport.send(frame: [UInt8](repeating: 1, count: 5_000), on: .bundles, to: id)
      return true
    }
    let newProcess = try world.node(2)
    newProcess.transport.connect(to: survivor.address, expecting: survivor.key)
    try world.run("the peer is back") {
      survivor.connected.count == 2 && newProcess.connection(to: survivor) != nil
    }
    #expect(survivor.disconnected.map(\.reason) == [.replaced])
  }

  @Test func `a peer is redialled immediately after a stateless reset`() throws {
    let world = try TestNetwork()
    let survivor = try world.node(1, configure: RedialTests.longDelays)
    let victim = try world.node(2)
    let address = victim.address
    try world.connect(survivor, to: victim)
    victim.crash()
    let newProcess = try world.node(2, bind: "\(address)")
    let id = try #require(survivor.connection(to: newProcess))
    #expect(survivor.transport.send(datagram: [1], to: id) == .queued)
    try world.run("the survivor has dialled again") {
      survivor.connected.count == 2 && newProcess.connection(to: survivor) != nil
    }
    #expect(survivor.disconnected.map(\.reason) == [.reset])
  }

  @Test func `a dial to a closed port is retried without waiting for a timeout`() throws {
    let world = try TestNetwork()
    let fastReconnect: (inout QUICConfiguration) -> Void = {
      RedialTests.longDelays(&$0)
      $0.reconnectDelayMin = 5_000_000
      $0.reconnectDelayMax = 20_000_000
    }
    let early = try world.node(1, configure: fastReconnect)
    let late = try world.node(2)
    let (address, key) = (late.address, late.key)
    late.crash()
    early.transport.connect(to: address, expecting: key)
    try world.run("three attempts are refused") { early.failures.count == 3 }
    #expect(
      early.failures.allSatisfy {
        $0.reason == .unreachable("nothing is listening at that address")
      })
    let newProcess = try world.node(2, bind: "\(address)")
    try world.run("the dialled one is there") { newProcess.connection(to: early) != nil }
    try world.run("both know") { early.connection(to: newProcess) != nil }
    #expect(early.counters.connections == 1)
  }

  @Test func `a dial to a silent peer fails before the handshake timeout`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1) {
      $0.dialTimeout = 20_000_000
      $0.handshakeTimeout = 3_600_000_000_000
    }
    let (silent, other) = (try world.tap(), try world.node(2))
    dialler.transport.connect(to: silent.address, expecting: other.key)
    try world.run("the attempt ends") { !dialler.failures.isEmpty }
    #expect(dialler.failures[0].reason == .handshakeTimedOut)
  }

  @Test func `a handshake that the peer never confirms times out`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (
      try world.node(1) { $0.handshakeTimeout = 100_000_000 }, try world.node(2)
    )
    // Lets the acceptor's first flight through and nothing after it.
    let (front, back) = (try world.tap(), try world.tap())
    var diallerAddress: SocketAddress?
    var isBlocked = false
    front.onDatagram = { bytes, from in
      if diallerAddress != nil, bytes[0] & 0x80 == 0 { isBlocked = true }
      diallerAddress = from
      if !isBlocked { back.send(bytes, to: acceptor.address) }
    }
    back.onDatagram = { bytes, _ in
      let hasShortHeader = bytes[0] & 0x80 == 0
      if let diallerAddress, !hasShortHeader { front.send(bytes, to: diallerAddress) }
    }
    dialler.transport.connect(to: front.address, expecting: acceptor.key)
    try world.run("the attempt ends") { !dialler.failures.isEmpty }
    #expect(dialler.failures[0].reason == .handshakeTimedOut)
    #expect(dialler.connected.isEmpty)
  }

  @Test(arguments: [true, false])
  func `an abandoned connection is dropped and dialled again`(byDialler: Bool) throws {
    let world = try TestNetwork()
    let fastReconnect: (inout QUICConfiguration) -> Void = {
      $0.reconnectDelayMin = 1_000_000
      $0.reconnectDelayMax = 5_000_000
    }
    let (dialler, acceptor) = (try world.node(1, configure: fastReconnect), try world.node(2))
    try world.connect(dialler, to: acceptor)
    let initiator = byDialler ? dialler : acceptor
    let id = try #require(initiator.connection(to: byDialler ? acceptor : dialler))
    initiator.transport.abandon(id)
    #expect(initiator.transport.send(datagram: [1], to: id) == .notConnected)
    initiator.transport.abandon(id)
    try world.run("both are connected again") {
      dialler.connected.count == 2 && acceptor.connected.count == 2
    }
    #expect(
      initiator.disconnected.map(\.reason) == [.abandoned] && initiator.counters.abandoned == 1)
    #expect(dialler.connection(to: acceptor) != nil && acceptor.connection(to: dialler) != nil)
  }

  @Test func `abandoning a connection on a crash hint reconnects to the restarted peer`() throws {
    let world = try TestNetwork()
    let fastReconnect: (inout QUICConfiguration) -> Void = {
      $0.reconnectDelayMin = 5_000_000
      $0.reconnectDelayMax = 10_000_000
      $0.idleTimeout = 3_600_000_000_000
    }
    let survivor = try world.node(1, configure: fastReconnect)
    let victim = try world.node(2)
    let address = victim.address
    try world.connect(survivor, to: victim)
    survivor.onCrashHint = { [unowned survivor] id in survivor.transport.abandon(id) }
    let id = try #require(survivor.connection(to: victim))
    victim.crash()
    #expect(survivor.transport.send(datagram: [1], to: id) == .queued)
    try world.run("the survivor gives up") { survivor.disconnected.count == 1 }
    try world.run("it tries again in vain") { survivor.failures.count >= 2 }
    let newProcess = try world.node(2, bind: "\(address)")
    try world.run("the peer is back") {
      newProcess.connection(to: survivor) != nil && survivor.connection(to: newProcess) != nil
    }
  }
}
