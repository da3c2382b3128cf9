import Reactor
import Testing
import WebSockets

/// Broadcasts to a group of clients.
struct BroadcastGroupTests {
  private static func texts(_ client: TestClient) -> [String] { client.messages.map(\.text) }

  @Test func `each member receives a message once, and late joiners do not receive it`() throws {
    _ = try Descriptors.raiseLimit()
    let harness = try SocketHarness()
    let group = harness.server.makeGroup()
    // More than one slice.
    let members = try (0..<300).map { _ in try harness.connect() }
    for (index, member) in members.enumerated() { group.add(member.1, member: UInt64(index)) }
    #expect(group.send(Array("one".utf8), cursor: nil))
    #expect(!group.send(Array("two".utf8), cursor: nil))
    // Members join and leave while both messages are in flight.
    let late = try harness.connect()
    group.add(late.1, member: 300)
    for member in members.prefix(100) { member.0.close() }
    var isReady = false
    group.onReady = { isReady = true }
    try harness.run { isReady && members.prefix(100).allSatisfy { $0.2.isEnded } }
    _ = group.send(Array("three".utf8), cursor: nil)
    let remaining = members.dropFirst(100)
    try harness.run {
      remaining.allSatisfy { $0.0.messages.count >= 3 } && !late.0.messages.isEmpty
    }
    #expect(remaining.allSatisfy { Self.texts($0.0) == ["one", "two", "three"] })
    #expect(Self.texts(late.0) == ["three"])
    group.remove(late.1)
    _ = group.send(Array("four".utf8), cursor: nil)
    late.1.send(Array("alone".utf8))
    try harness.run {
      remaining.allSatisfy { $0.0.messages.count == 4 } && late.0.messages.count == 2
    }
    #expect(Self.texts(late.0) == ["three", "alone"])
  }

  @Test func `a slow consumer is removed from the group with a cursor to resume from`() throws {
    let harness = try SocketHarness()
    let group = harness.server.makeGroup()
    let fast = try harness.connect()
    let slow = try harness.connect()
    group.add(fast.1, member: 1)
    group.add(slow.1, member: 2)
    try slow.0.setReading(false)
    var lagging: (seat: UInt64, mark: String)?
    group.onLagging = { lagging = ($0, $1) }
    var isReady = true
    group.onReady = { isReady = true }
    var sent = 0
    let padding = String(repeating: ".", count: 30_000)
    func sendNext() {
      guard isReady else { return }
      sent += 1
      // Only every other message has a resume cursor.
      isReady = group.send(
        Array("\(sent) \(padding)".utf8), cursor: sent.isMultiple(of: 2) ? "\(sent)" : nil)
    }
    try harness.run {
      if lagging == nil { sendNext() }
      return lagging != nil
    }
    let mark = try #require(lagging.flatMap { Int($0.mark) })
    #expect(lagging?.seat == 2 && mark.isMultiple(of: 2) && mark <= sent)
    #expect(slow.2.drainCount == 0)
    try slow.0.setReading(true)
    try harness.run { slow.2.drainCount == 1 && slow.0.messages.count == mark }
    try harness.run { fast.0.messages.count == sent }
    #expect(slow.0.messages == Array(fast.0.messages.prefix(mark)))
  }

  @Test func `a stalled client is disconnected and can still read the close code`() throws {
    let harness = try SocketHarness {
      $0.stallMilliseconds = 20
      $0.closingMilliseconds = 60_000
    }
    let (client, socket, record) = try harness.connect()
    client.send("here")
    try client.setReading(false)
    var pending = 0
    for _ in 0..<200 {
      socket.send(Array(repeating: 46, count: 30_000))
      pending += 1
    }
    // The stalled client's queue is dropped without a callback, so another client drives the loop.
    let (other, otherSocket, _) = try harness.connect()
    // After the first of these messages all earlier ones are queued; after the second they are
    // counted.
    for count in 1...2 {
      otherSocket.send([46])
      try harness.run { other.messages.count == count }
    }
    try harness.run {
      other.send("turn")
      return harness.server.queuedBytes <= 40_000
    }
    #expect(!record.isEnded)
    try client.setReading(true)
    try harness.run { client.messages.last?.opcode == 8 }
    #expect(client.messages.last?.code == 4_008)
    #expect(client.messages.count < pending)
    client.close()
    try harness.run { record.isEnded }
  }

  @Test func `shutdown flushes pending messages, then closes with Going Away`() throws {
    let harness = try SocketHarness()
    let group = harness.server.makeGroup()
    let members = try (0..<20).map { _ in try harness.connect() }
    for (index, member) in members.enumerated() { group.add(member.1, member: UInt64(index)) }
    _ = group.send(Array("last".utf8), cursor: nil)
    harness.server.closeAll()
    try harness.run { members.allSatisfy { $0.0.messages.count == 2 } }
    #expect(
      members.allSatisfy { $0.0.messages[0].text == "last" && $0.0.messages[1].code == 1_001 })
    #expect(!harness.server.reserve())
    for member in members { member.0.send(TestClient.frame(8, [0x03, 0xE9])) }
    try harness.run { members.allSatisfy { $0.0.isClosed && $0.2.isEnded } }
    #expect(harness.server.isIdle)
  }

  @Test func `the number of sockets is limited`() throws {
    let harness = try SocketHarness { $0.socketsMax = 2 }
    let first = try harness.connect()
    #expect(harness.server.reserve())
    #expect(!harness.server.reserve())
    harness.server.release()
    first.0.close()
    try harness.run { first.2.isEnded }
    #expect(harness.server.reserve() && harness.server.reserve() && !harness.server.reserve())
  }
}
