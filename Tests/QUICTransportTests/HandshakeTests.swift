import Primitives
import Telemetry
import QUICTransport
import Reactor
import Testing

@Suite struct HandshakeTests {
  @Test(arguments: ["127.0.0.1:0", "[::1]:0"])
  func `two nodes connect and learn each other's key`(bind: String) throws {
    let world = try TestNetwork()
    let dialler = try world.node(1, bind: bind)
    let acceptor = try world.node(2, bind: bind)
    try world.connect(dialler, to: acceptor)
    #expect(dialler.connected.map(\.key) == [acceptor.key])
    #expect(acceptor.connected.map(\.key) == [dialler.key])
    #expect(dialler.connected.map(\.role) == [.dialler])
    #expect(acceptor.connected.map(\.role) == [.acceptor])
    #expect(dialler.counters.handshakesConfirmed == 1)
    #expect(acceptor.counters.connections == 1)
  }

  @Test func `the key is the Ed25519 public key of the seed`() throws {
    let world = try TestNetwork()
    // RFC 8032, section 7.1, test 1.
    let seed = "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"
    let node = try world.node(1) { configuration in
      configuration.identitySeed = stride(from: 0, to: 64, by: 2).compactMap { offset in
        let start = seed.index(seed.startIndex, offsetBy: offset)
        return UInt8(seed[start..<seed.index(start, offsetBy: 2)], radix: 16)
      }
    }
    #expect(
      node.key.description == "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")
  }
}

@Suite struct DiscoveryTests {
  @Test func `a node dialled by address alone is identified by its key`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    dialler.transport.discover(at: acceptor.address)
    // A second dial is a no-op while the first is in flight.
    dialler.transport.discover(at: acceptor.address)
    try world.run("both sides announce the connection") {
      dialler.connection(to: acceptor) != nil && acceptor.connection(to: dialler) != nil
    }
    dialler.transport.discover(at: acceptor.address)
    #expect(dialler.counters.connections == 1)
    #expect(dialler.connected.map(\.role) == [.dialler])
  }

  @Test func `an unknown peer is rejected, and a silent address reports no dial failure`() throws {
    let world = try TestNetwork()
    let (dialler, otherNode) = (try world.node(1), try world.node(2))
    dialler.accepts = { _ in false }
    dialler.transport.discover(at: otherNode.address)
    try world.run("the stranger is refused") { dialler.counters.handshakesRefused == 1 }
    // Use a separate node: the short timeout could otherwise expire before the rejection above.
    let shortTimeoutNode = try world.node(3) { $0.dialTimeout = 20_000_000 }
    shortTimeoutNode.transport.discover(at: try world.tap().address)
    try world.run("the silence is given up") { shortTimeoutNode.counters.handshakesFailed == 1 }
    for node in [dialler, shortTimeoutNode] {
      #expect(node.connected.isEmpty && node.failures.isEmpty)
      #expect(node.counters.connections == 0)
    }
  }

  @Test func `a node that reaches itself does not dial that address again`() throws {
    let world = try TestNetwork()
    let node = try world.node(1, bind: "0.0.0.0:0")
    let ownAddress = try #require(SocketAddress("127.0.0.1:\(node.address.port)"))
    node.transport.discover(at: ownAddress)
    try world.run("both ends of the handshake are over") {
      node.counters.handshakesRefused == 2 && node.counters.connections == 0
    }
    #expect(!node.logs.contains { $0.level == .warning })
    node.transport.discover(at: ownAddress)
    #expect(node.counters.connections == 0)
  }
}

@Suite struct HandshakeRejectionTests {
  private func rejectionLogs(_ node: TestNode) -> [TestNode.Log] {
    node.logs.filter { $0.event == "peer refused" && $0.level == .warning }
  }

  @Test func `an unknown key is rejected and both sides log it`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    acceptor.accepts = { _ in false }
    dialler.transport.connect(to: acceptor.address, expecting: acceptor.key)
    try world.run("both sides know") {
      !dialler.failures.isEmpty && !rejectionLogs(acceptor).isEmpty
    }
    #expect(dialler.failures[0].key == acceptor.key)
    #expect(dialler.failures[0].reason == .refusedByPeer(alert: 42))
    let acceptorLog = try #require(rejectionLogs(acceptor).first)
    #expect(acceptorLog.fields["peer"] == "\(dialler.key)")
    #expect(acceptorLog.fields["address"] == "\(dialler.address)")
    #expect(acceptorLog.fields["reason"]?.contains("the key is unknown") == true)
    let diallerLog = try #require(rejectionLogs(dialler).first)
    #expect(diallerLog.fields["peer"] == "\(acceptor.key)")
    #expect(diallerLog.fields["address"] == "\(acceptor.address)")
    #expect(dialler.connected.isEmpty && acceptor.connected.isEmpty)
    #expect(acceptor.counters.handshakesRefused == 1)
    #expect(dialler.counters.handshakesRefused == 1)
  }

  @Test func `a dialled peer with an unexpected key is rejected and both sides log it`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(2))
    let otherNode = try world.node(3)
    dialler.transport.connect(to: acceptor.address, expecting: otherNode.key)
    try world.run("both sides know") {
      !dialler.failures.isEmpty && !rejectionLogs(acceptor).isEmpty
    }
    guard case .refusedHere(let reason) = dialler.failures[0].reason else {
      Issue.record("the dialler heard \(dialler.failures[0].reason)")
      return
    }
    #expect(reason.contains("\(otherNode.key)"))
    #expect(rejectionLogs(dialler).first?.fields["peer"] == "\(acceptor.key)")
    #expect(rejectionLogs(acceptor).first?.fields["reason"]?.contains("TLS alert 42") == true)
    #expect(dialler.connected.isEmpty && acceptor.connected.isEmpty)
  }

  @Test(arguments: [QUICConfiguration.Credential.none, .ecdsa])
  func `a dialler without an Ed25519 certificate is rejected`(
    credential: QUICConfiguration.Credential
  ) throws {
    let world = try TestNetwork()
    let dialler = try world.node(1) { $0.credential = credential }
    let acceptor = try world.node(2)
    dialler.transport.connect(to: acceptor.address, expecting: acceptor.key)
    try world.run("both sides know") {
      !dialler.failures.isEmpty && acceptor.counters.handshakesRefused == 1
    }
    #expect(acceptor.connected.isEmpty && dialler.connected.isEmpty)
    guard case .refusedByPeer = dialler.failures[0].reason else {
      Issue.record("the dialler heard \(dialler.failures[0].reason)")
      return
    }
  }

  @Test func `an acceptor without an Ed25519 certificate is rejected`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1)
    let acceptor = try world.node(2) { $0.credential = .ecdsa }
    let expected = try world.node(2)
    dialler.transport.connect(to: acceptor.address, expecting: expected.key)
    try world.run("the dialler refuses") { !dialler.failures.isEmpty }
    #expect(
      dialler.failures[0].reason == .refusedHere("the certificate has no Ed25519 key"))
  }

  @Test func `an ALPN mismatch is rejected`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1) { $0.applicationProtocol = "other/1" }
    let acceptor = try world.node(2)
    dialler.transport.connect(to: acceptor.address, expecting: acceptor.key)
    try world.run("both sides know") {
      !dialler.failures.isEmpty && acceptor.counters.handshakesRefused == 1
    }
    #expect(dialler.failures[0].reason == .refusedByPeer(alert: 120))
  }

  @Test func `a peer that presents the local node's key is rejected`() throws {
    let world = try TestNetwork()
    let (dialler, acceptor) = (try world.node(1), try world.node(1))
    let other = try world.node(2)
    dialler.transport.connect(to: acceptor.address, expecting: other.key)
    try world.run("the dialler refuses") { !dialler.failures.isEmpty }
    #expect(dialler.failures[0].reason == .refusedHere("the peer presented this node's own key"))
  }

  @Test func `connections beyond the limit are rejected`() throws {
    let world = try TestNetwork()
    let acceptor = try world.node(9) { $0.connectionsMax = 2 }
    let diallers = try (1...3).map { try world.node(UInt8($0)) }
    for dialler in diallers.prefix(2) { try world.connect(dialler, to: acceptor) }
    diallers[2].transport.connect(to: acceptor.address, expecting: acceptor.key)
    try world.run("the third is refused") { !diallers[2].failures.isEmpty }
    #expect(acceptor.counters.refusedByLimit >= 1)
    #expect(acceptor.counters.connections == 2)
    acceptor.transport.disconnect(try #require(acceptor.connection(to: diallers[0])))
    diallers[0].transport.forget(acceptor.key)
    try world.run("the third gets the free place") {
      acceptor.connection(to: diallers[2]) != nil
    }
  }

  @Test func `a silent address times out`() throws {
    let world = try TestNetwork()
    let dialler = try world.node(1) { $0.handshakeTimeout = 50_000_000 }
    let other = try world.node(2)
    let silent = try world.tap()
    dialler.transport.connect(to: silent.address, expecting: other.key)
    try world.run("the attempt ends") { !dialler.failures.isEmpty }
    #expect(dialler.failures[0].reason == .handshakeTimedOut)
    try world.run("another attempt follows") { dialler.failures.count == 2 }
    dialler.transport.forget(other.key)
    #expect(dialler.counters.handshakesFailed == 2)
  }
}
