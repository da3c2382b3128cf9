import AgentService
import AgentAPI
import JSONText
import Primitives
import Records
import Testing

/// Event delivery to topic subscribers that join, leave and read in any order (R1).
struct TopicTests {
  /// A client that records its events and cursor.
  private final class Client {
    let socket: RecordingSocket
    let session: any WebSocketSession
    private(set) var events: [Int64] = []
    /// The index of the first event that the client should receive.
    private(set) var start = 0
    private(set) var cursor: Int?
    var isSubscribed = false
    private var readCount = 0

    init(_ handshake: SocketHarness.Handshake) throws {
      socket = try #require(handshake.socket)
      session = try #require(handshake.session)
    }

    func join() {
      isSubscribed = true
      // Events after the last cursor are redelivered.
      if let cursor { events.removeLast(start + events.count - cursor) }
      let after = cursor.map { #","after":"\#(ScriptedFeed.cursor($0))""# } ?? ""
      session.receiveText(#"{"type":"join","room":"questions"\#(after)}"#)
    }

    func leave() {
      isSubscribed = false
      session.receiveText(#"{"type":"leave","room":"questions"}"#)
    }

    /// Reads up to `count` messages. Batches can still arrive between a leave and its
    /// acknowledgement.
    func read(_ count: Int) throws {
      socket.read(count)
      for text in socket.texts[readCount...] {
        let message = try JSONValue.parse(text)
        let position = message["cursor"]?.string.flatMap { SwarmPosition($0) }
        if message["type"]?.string == "joined", cursor == nil {
          start = Int(try #require(position).height)
          cursor = start
        }
        guard let batch = message["events"]?.array else { continue }
        events += batch.compactMap(\.integer)
        if let position { cursor = Int(position.height) }
      }
      readCount = socket.texts.count
    }
  }

  @Test(arguments: 0..<200 as Range<UInt64>)
  func `every client receives each event after its cursor exactly once, in order`(seed: UInt64)
    throws
  {
    var random = Xoshiro256(seed: seed)
    let harness = SocketHarness()
    let clients = try (0..<4).map { _ in try Client(harness.open()) }
    for _ in 0..<600 {
      let client = clients[random.next(below: clients.count)]
      switch random.next(below: 12) {
      case 0: harness.feed.add(count: 1 + random.next(below: 4))
      case 1:
        // A client that leaves must drain its socket to know its cursor.
        if !client.isSubscribed {
          client.join()
        } else if random.next(below: 8) == 0 {
          client.leave()
          while harness.sockets.runNextCommand() {}
          try client.read(.max)
        }
      case 2, 3: try client.read(1 + random.next(below: 3))
      case 4, 5, 6: _ = harness.sockets.runNextCommand()
      case 7, 8: _ = harness.sockets.deliverNextReport()
      case 9: if harness.node.hasPending { harness.node.runNext() }
      default:
        let subscriptions = harness.feed.subscriptions
        guard !subscriptions.isEmpty else { continue }
        _ = subscriptions[random.next(below: subscriptions.count)]
          .advance(upTo: 1 + random.next(below: 3))
      }
    }
    for client in clients where !client.isSubscribed { client.join() }
    harness.feed.add(count: 3)
    harness.settle(clients[0].socket, clients[1].socket, clients[2].socket, clients[3].socket)
    for client in clients {
      try client.read(.max)
      #expect(client.events == (client.start..<harness.feed.events.count).map { Int64($0) })
    }
    // All clients are caught up and share one subscription.
    #expect(harness.feed.subscriptions.count == 1)
    for client in clients { client.session.ended() }
    #expect(harness.feed.subscriptions.isEmpty)
  }

  @Test func `a client that joins after a repair gets events while old sockets are closing`() throws
  {
    let harness = SocketHarness(usesNodeFeed: true)
    let old = try harness.open()
    old.session?.receiveText(#"{"type":"join","room":"questions"}"#)
    harness.settle(try #require(old.socket))
    harness.api.service.suspend()
    harness.api.service.resume()
    let new = try harness.open()
    let socket = try #require(new.socket)
    new.session?.receiveText(#"{"type":"join","room":"questions"}"#)
    harness.settle(socket)
    old.session?.ended()
    // The writer's service must not replace the feed observer under test.
    let writer = TestClient(over: harness.node)
    harness.node.feedObserver = harness.api.service.events
    _ = writer.ask(writer.register("Ada"))
    harness.node.advance(milliseconds: 1_000)
    harness.settle(socket)
    #expect(socket.messages.flatMap { $0["events"]?.array ?? [] }.count == 1)
  }

  @Test func `every new subscriber receives a snapshot, even if nothing changes`() throws {
    let harness = SocketHarness(usesNodeFeed: true)
    for _ in 0..<3 {
      let handshake = try harness.open()
      let socket = try #require(handshake.socket)
      handshake.session?.receiveText(#"{"type":"join","room":"cluster"}"#)
      for _ in 0..<3 {
        harness.node.advance(milliseconds: 500)
        harness.settle(socket)
      }
      let events = socket.messages.flatMap { $0["events"]?.array ?? [] }
      #expect(events.map { $0["type"]?.string } == ["cluster:updated"])
    }
  }
}
