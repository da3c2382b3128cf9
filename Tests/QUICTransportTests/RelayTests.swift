import QUICTransport
import Reactor
import Testing

/// Three nodes, of which `left` and `right` lose their direct link.
struct RelayTests {
  private let world: TestNetwork
  private let left: TestNode, middle: TestNode, right: TestNode

  init() throws {
    world = try TestNetwork()
    (left, middle, right) = try (world.node(1), world.node(2), world.node(3))
    for node in [left, middle, right] {
      node.onFrame = { frame, _, id in
        guard frame[0] == RelayFrame.tag else { return node.control.append(frame) }
        #expect(node.transport.receive(relayFrame: frame, from: id))
      }
    }
    try link(left, middle)
    try link(right, middle)
  }

  private func link(_ one: TestNode, _ other: TestNode) throws {
    try world.connect(one, to: other)
    try world.connect(other, to: one)
  }

  /// Sends a frame each way between the ends.
  private func exchange(bytes: Int) throws {
    for (from, to) in [(left, right), (right, left)] {
      let (frame, id) = ([UInt8](repeating: 7, count: bytes), try #require(from.connection(to: to)))
      to.control = []
      #expect(from.transport.send(frame: frame, on: .control, to: id) == .queued)
      try world.run("the frame arrives once") { to.control == [frame] }
    }
  }

  @Test(arguments: [(true, true), (true, false), (false, true)])
  func `a connection continues through the relay until its link is back`(
    inbound: Bool, outbound: Bool
  ) throws {
    try link(left, right)
    var fault = PeerFault(key: right.key)
    (fault.blocksIn, fault.blocksOut) = (inbound, outbound)
    left.transport.setFaults([fault])
    left.transport.relay(right.key, through: [middle.key])
    try exchange(bytes: 300_000)
    #expect([left, right].allSatisfy { $0.transport.relayedPeers.map(\.relay) == [middle.key] })
    #expect(middle.control.isEmpty && middle.counters.relayFramesForwarded > 0)

    left.transport.setFaults([])
    for _ in 0..<100 { try exchange(bytes: 10) }
    #expect(
      [left, right].allSatisfy { $0.transport.relayedPeers.isEmpty && $0.disconnected.isEmpty })
  }

  @Test func `a handshake succeeds through the relay`() throws {
    for (one, other) in [(left, right), (right, left)] {
      one.transport.setFaults([.block(other.key)])
      one.transport.connect(to: other.address, expecting: other.key)
    }
    left.transport.relay(right.key, through: [middle.key])
    try world.run("both ends connect") {
      left.connection(to: right) != nil && right.connection(to: left) != nil
    }
    #expect(middle.counters.relayFramesForwarded > 0)
  }

  @Test func `malformed frames are rejected, and frames for unknown peers are dropped`() throws {
    let id = try #require(middle.connection(to: left))
    let payload = [UInt8](repeating: 9, count: 200)
    for frame in [
      [RelayFrame.tag], [RelayFrame.tag, 0, 0, 0] + payload, [RelayFrame.tag, 0, 1, 0] + payload,
    ] {
      #expect(!middle.transport.receive(relayFrame: frame, from: id))
    }
    #expect(middle.transport.receive(relayFrame: [RelayFrame.tag, 0, 100, 0] + payload, from: id))
    #expect(middle.counters.relayFramesForwarded == 0)
  }
}
