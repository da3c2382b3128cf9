import AgentService
import AgentAPI
import JSONText
import Primitives
import Records
import Testing

/// What clients of rooms get, however they come, go and read (R1).
struct RoomTests {
  /// A client that remembers what it got, and from where.
  private final class Client {
    let line: RecordingLine
    let talk: any WebSocketSession
    private(set) var events: [Int64] = []
    /// The first event that it is to get.
    private(set) var start = 0
    private(set) var cursor: Int?
    var isIn = false
    private var seen = 0

    init(_ opening: SocketSide.Opening) throws {
      line = try #require(opening.line)
      talk = try #require(opening.talk)
    }

    func join() {
      isIn = true
      // What came behind the last cursor comes again.
      if let cursor { events.removeLast(start + events.count - cursor) }
      let after = cursor.map { #","after":"\#(ScriptedFeed.cursor($0))""# } ?? ""
      talk.say(#"{"type":"join","room":"questions"\#(after)}"#)
    }

    func leave() {
      isIn = false
      talk.say(#"{"type":"leave","room":"questions"}"#)
    }

    /// Reads some messages; between leaving and the answer to that there are still batches.
    func read(_ count: Int) throws {
      line.read(count)
      for text in line.texts[seen...] {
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
      seen = line.texts.count
    }
  }

  @Test(arguments: 0..<200 as Range<UInt64>)
  func `every client gets each event behind its cursor once, in order`(seed: UInt64) throws {
    var random = Xoshiro256(seed: seed)
    let side = SocketSide()
    let clients = try (0..<4).map { _ in try Client(side.open()) }
    for _ in 0..<600 {
      let client = clients[random.next(below: clients.count)]
      switch random.next(below: 12) {
      case 0: side.feed.add(count: 1 + random.next(below: 4))
      case 1:
        // Only who has heard everything knows where it stands.
        if !client.isIn {
          client.join()
        } else if random.next(below: 8) == 0 {
          client.leave()
          while side.sockets.obeyNext() {}
          try client.read(.max)
        }
      case 2, 3: try client.read(1 + random.next(below: 3))
      case 4, 5, 6: _ = side.sockets.obeyNext()
      case 7, 8: _ = side.sockets.reportNext()
      case 9: if side.node.hasPending { side.node.runNext() }
      default:
        let followings = side.feed.followings
        guard !followings.isEmpty else { continue }
        _ = followings[random.next(below: followings.count)]
          .advance(upTo: 1 + random.next(below: 3))
      }
    }
    for client in clients where !client.isIn { client.join() }
    side.feed.add(count: 3)
    side.settle(clients[0].line, clients[1].line, clients[2].line, clients[3].line)
    for client in clients {
      try client.read(.max)
      #expect(client.events == (client.start..<side.feed.events.count).map { Int64($0) })
    }
    // All are where the present is, by one subscription.
    #expect(side.feed.followings.count == 1)
    for client in clients { client.talk.ended() }
    #expect(side.feed.followings.isEmpty)
  }

  @Test func `a client that joins after a repair gets events while old sockets still close`() throws
  {
    let side = SocketSide(ofNode: true)
    let old = try side.open()
    old.talk?.say(#"{"type":"join","room":"questions"}"#)
    side.settle(try #require(old.line))
    side.api.service.suspend()
    side.api.service.resume()
    let new = try side.open()
    let line = try #require(new.line)
    new.talk?.say(#"{"type":"join","room":"questions"}"#)
    side.settle(line)
    old.talk?.ended()
    // The writer's own service must not replace the one that is watched.
    let writer = TestClient(over: side.node)
    side.node.feedWatch = side.api.service.events
    _ = writer.ask(writer.register("Ada"))
    side.node.pass(milliseconds: 1_000)
    side.settle(line)
    #expect(line.messages.flatMap { $0["events"]?.array ?? [] }.count == 1)
  }

  @Test func `whoever comes to a room is told what is so there, also when nothing changes`() throws
  {
    let side = SocketSide(ofNode: true)
    for _ in 0..<3 {
      let opening = try side.open()
      let line = try #require(opening.line)
      opening.talk?.say(#"{"type":"join","room":"cluster"}"#)
      for _ in 0..<3 {
        side.node.pass(milliseconds: 500)
        side.settle(line)
      }
      let events = line.messages.flatMap { $0["events"]?.array ?? [] }
      #expect(events.map { $0["type"]?.string } == ["cluster:updated"])
    }
  }
}
