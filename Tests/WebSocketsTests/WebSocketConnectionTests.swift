import Reactor
import Testing
import WebSockets

/// A single connection: framing, limits and closing (RFC 6455 sections 5 to 7).
struct WebSocketConnectionTests {
  @Test(arguments: [0, 1, 125, 126, 65_535, 65_536])
  func `messages of any length pass both ways`(count: Int) throws {
    let harness = try SocketHarness()
    let (client, socket, events) = try harness.connect()
    let text = String(repeating: "a", count: count)
    client.send(text)
    try harness.run { events.texts.count == 1 }
    #expect(events.texts == [text])
    socket.send(Array(text.utf8))
    #expect(socket.pendingBytes > count)
    try harness.run { client.messages.count == 1 && events.drainCount == 1 }
    #expect(client.messages == [.init(opcode: 1, payload: Array(text.utf8))])
    #expect(socket.pendingBytes == 0)
  }

  @Test func `a fragmented message is reassembled, and an interleaved ping gets a pong`() throws {
    let harness = try SocketHarness()
    let (client, _, events) = try harness.connect()
    let euro = Array("€".utf8)
    client.send(TestClient.frame(1, [euro[0]], isLast: false))
    client.send(TestClient.frame(9, [1, 2, 3]))
    client.send(TestClient.frame(0, [euro[1]], isLast: false))
    client.send(TestClient.frame(0, [euro[2]]))
    try harness.run { !events.texts.isEmpty && !client.messages.isEmpty }
    #expect(events.texts == ["€"])
    #expect(client.messages == [.init(opcode: 10, payload: [1, 2, 3])])
  }

  @Test func `bytes received before the upgrade are delivered first`() throws {
    let harness = try SocketHarness()
    let frame = TestClient.frame(1, Array("first".utf8))
    let (client, _, events) = try harness.connect(early: Array(frame.dropLast(2)))
    client.send(frame.suffix(2))
    client.send("second")
    try harness.run { events.texts.count == 2 }
    #expect(events.texts == ["first", "second"])
  }

  @Test func `early bytes are delivered even when the global receive budget is exhausted`() throws {
    let harness = try SocketHarness { $0.totalUnprocessedBytesMax = 0 }
    let early = TestClient.frame(1, Array("early".utf8))
    let (_, _, events) = try harness.connect(early: early)
    try harness.run { !events.texts.isEmpty }
    #expect(events.texts == ["early"])
  }

  /// Protocol violations, each with its expected close code.
  private static let faults: [String: (frame: [UInt8], code: Int)] = [
    "no mask": (TestClient.frame(1, [65], isMasked: false), 1002),
    "a reserved bit": (TestClient.frame(1, [65], reserved: 4), 1002),
    "an unknown kind of frame": (TestClient.frame(3, [65]), 1002),
    "a ping in pieces": (TestClient.frame(9, [65], isLast: false), 1002),
    "a ping that is too long": (TestClient.frame(9, Array(repeating: 65, count: 126)), 1002),
    "a piece of nothing": (TestClient.frame(0, [65]), 1002),
    "too many pieces": (
      TestClient.frame(1, [65], isLast: false)
        + (1..<1_024).flatMap { _ in TestClient.frame(0, [], isLast: false) }, 1009
    ),
    "broken UTF-8": (TestClient.frame(1, [0xC3, 0x28]), 1007),
    "too long a message": (TestClient.frame(1, Array(repeating: 65, count: 65_537)), 1009),
    "bytes instead of text": (TestClient.frame(2, [1]), 1003),
  ]

  @Test(arguments: faults.keys.sorted())
  func `a protocol violation closes with the matching code`(fault: String) throws {
    let (frame, code) = try #require(Self.faults[fault])
    let harness = try SocketHarness()
    let (client, _, events) = try harness.connect()
    client.send("good")
    client.send(frame)
    client.send("late")
    try harness.run { client.isClosed }
    #expect(client.messages.map(\.opcode) == [8], "\(fault)")
    #expect(client.messages.first?.code == code, "\(fault)")
    try harness.run { events.isEnded }
    #expect(events.texts == ["good"], "\(fault)")
    #expect(harness.server.isIdle)
  }

  @Test func `a client's close frame is echoed`() throws {
    let harness = try SocketHarness()
    let (client, _, events) = try harness.connect()
    client.send(TestClient.frame(8, [0x03, 0xE8]))
    try harness.run { client.isClosed && events.isEnded }
    #expect(client.messages.map(\.code) == [1000])
  }

  @Test func `a dropped TCP connection closes the socket`() throws {
    let harness = try SocketHarness()
    let (client, socket, events) = try harness.connect()
    client.close()
    try harness.run { events.isEnded }
    socket.send([65])
    #expect(socket.pendingBytes == 0)
  }

  @Test func `closing flushes earlier messages and ignores later ones`() throws {
    let harness = try SocketHarness()
    let (client, socket, events) = try harness.connect()
    socket.send(Array("last".utf8))
    socket.close(4_503, String(repeating: "€", count: 100))
    socket.send(Array("never".utf8))
    try harness.run { client.messages.count == 2 }
    #expect(client.messages[0].text == "last")
    #expect(client.messages[1].code == 4_503)
    #expect(client.messages[1].payload.count == 2 + 123)
    client.send("unheard")
    client.send(TestClient.frame(8, [0x11, 0x97]))
    try harness.run { client.isClosed && events.isEnded }
    #expect(events.texts.isEmpty)
  }

  @Test func `a client that sends no first message in time is disconnected`() throws {
    let harness = try SocketHarness { $0.firstMessageMilliseconds = 1 }
    let (client, _, events) = try harness.connect()
    try harness.run { !client.messages.isEmpty }
    #expect(client.messages.map(\.code) == [4_501])
    client.close()
    try harness.run { events.isEnded }
  }

  @Test func `an idle client is pinged, and disconnected if it does not respond`() throws {
    let harness = try SocketHarness { $0.idleMilliseconds = 20 }
    let (client, _, events) = try harness.connect()
    try harness.run { client.isClosed && events.isEnded }
    #expect(client.messages == [.init(opcode: 9, payload: [])])
  }

  @Test func `the closing handshake times out if the client does not respond`() throws {
    let harness = try SocketHarness { $0.closingMilliseconds = 1 }
    let (client, socket, events) = try harness.connect()
    socket.close(1_000, "")
    try harness.run { events.isEnded && client.isClosed }
    #expect(client.messages.map(\.code) == [1_000])
  }

  @Test func `a flood is delivered completely and in order, in bounded batches`() throws {
    let harness = try SocketHarness { $0.unprocessedBytesMax = 1_000 }
    let (client, socket, _) = try harness.connect()
    var received = 0
    var isInOrder = true
    var turnBytes = 0
    var turnBytesMax = 0
    harness.loop.onTurnEnd {
      turnBytesMax = max(turnBytesMax, turnBytes)
      turnBytes = 0
    }
    socket.onText = { text in
      isInOrder =
        isInOrder && String(decoding: text.prefix(6), as: UTF8.self) == "\(100_000 + received)"
      received += 1
      turnBytes += text.count
    }
    let messages = 1_000
    var flood = (0..<messages).flatMap { number in
      TestClient.frame(1, Array("\(100_000 + number)".utf8) + Array(repeating: 46, count: 994))
    }[...]
    try harness.run {
      flood = flood.dropFirst(client.send(flood.prefix(1 << 20)))
      return received == messages
    }
    #expect(isInOrder)
    #expect(turnBytesMax <= 72 << 10)
  }
}
