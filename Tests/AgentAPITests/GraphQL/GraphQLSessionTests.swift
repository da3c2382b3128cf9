import EventService
import AgentAPI
import AgentService
import GraphQLText
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import ServiceKit
import Testing

/// The other end of a conversation, which notes what is said.
final class HeardLine: SocketLine {
  var sent: [[UInt8]] = []
  var closed: String?
  var pendingBytes = 0
  var onDrained: (() -> Void)?

  func send(_ text: [UInt8]) { sent.append(text) }
  func close(_ code: UInt16, _ reason: String) { closed = "\(code) '\(reason)'" }

  func next() -> JSONValue? {
    sent.isEmpty ? nil : try? JSONValue.parse(sent.removeFirst())
  }
}

/// Conversations in `graphql-transport-ws`.
struct GraphQLSessionTests {
  @Test(arguments: ["graphql-transport-ws.txt", "graphql-reconnect.txt"])
  func `official clients are understood, and sent away with the right codes`(file: String) throws {
    let http = TestClient()
    try http.receiveGoldenWorld()
    var line = HeardLine()
    var talk = GraphQLSession(on: line, at: http.api)
    /// The subscription of the conversation.
    var subscribed: JSONValue?
    var count = 0
    for text in try GoldenExchange.lines(of: file) {
      if text.hasPrefix("> ") {
        let message = Array(text.dropFirst(2).utf8)
        let value = try? JSONValue.parse(message)
        if value?["payload"]?["query"]?.string?.hasPrefix("subscription") == true {
          subscribed = value
        }
        talk.received(message)
        while http.node.hasPending, line.sent.isEmpty { http.node.runNext() }
      } else if text.hasPrefix("< ") {
        let expected = try JSONValue.parse(Array(text.dropFirst(2).utf8))
        let isEvent = expected["payload"]?["data"]?["events"] != nil
        let said = isEvent ? try Self.event(expected, for: subscribed) : line.next()
        #expect(said == expected)
        count += 1
      } else if text.hasPrefix("# server closes ") {
        if text.contains("4408") {
          http.node.requestWaits.pass(to: http.node.now + .seconds(10))
        }
        #expect(line.closed == String(text.dropFirst(16)))
        count += 1
      } else if text.hasPrefix("#") {
        // Somebody else comes, or the same client once more.
        talk.ended()
        (line, subscribed) = (HeardLine(), nil)
        talk = GraphQLSession(on: line, at: http.api)
      }
    }
    #expect(count == (file.contains("reconnect") ? 4 : 22))
  }

  /// What a follower tells of the events that an expected message has.
  private static func event(
    _ expected: JSONValue, for subscribed: JSONValue?
  ) throws -> JSONValue? {
    let payload = try #require(subscribed?["payload"])
    let request = GraphQLRequest(
      payload["query"]?.string ?? "", variables: payload["variables"])
    var answers: [[UInt8]] = []
    let follower = GraphQLFollower(
      try GraphQLPlan(request, for: GraphQLCatalogue.shared.schema)
    ) {
      answers.append($0)
      return true
    }
    let batch = expected["payload"]?["data"]?["events"]
    let cursor = try #require(SwarmPosition(batch?["cursor"]?.string ?? ""))
    let events = (batch?["events"]?.array ?? []).map {
      FeedEvent(type: $0["type"]?.string ?? "", json: $0.compact)
    }
    #expect(follower.take(EventBatch(.ledger, cursor: cursor, events)))
    return [
      "id": subscribed?["id"] ?? .null, "type": "next",
      "payload": try JSONValue.parse(try #require(answers.first)),
    ]
  }

  /// A conversation that has begun.
  private static func begin(_ http: TestClient) -> (GraphQLSession, HeardLine) {
    let line = HeardLine()
    let talk = GraphQLSession(on: line, at: http.api)
    talk.received(Array(#"{"type":"connection_init"}"#.utf8))
    #expect(line.next() == ["type": "connection_ack"])
    return (talk, line)
  }

  private static func subscribe(_ id: String, _ document: String) -> [UInt8] {
    let message: JSONValue = [
      "id": .string(id), "type": "subscribe", "payload": ["query": .string(document)],
    ]
    return message.compact
  }

  @Test func `a reset tells why, and the events go on`() throws {
    let plan = try GraphQLPlan(
      GraphQLRequest(
        "subscription { events(rooms: \"questions\") { room reset events { data } } }"),
      for: GraphQLCatalogue.shared.schema)
    var answers: [String] = []
    let follower = GraphQLFollower(plan) {
      answers.append(String(decoding: $0, as: UTF8.self))
      return false
    }
    follower.reset(.questions, "expired")
    let event = FeedEvent(type: "question:new", json: Array(#"{"type":"question:new"}"#.utf8))
    #expect(!follower.take(EventBatch(.questions, cursor: nil, [event])))
    #expect(
      answers == [
        #"{"data":{"events":{"room":"questions","reset":"expired","events":[]}}}"#,
        #"{"data":{"events":{"room":"questions","reset":null,"#
          + #""events":[{"data":{"type":"question:new"}}]}}}"#,
      ])
  }

  @Test func `a client has a bound, and what it takes back is not told`() {
    let http = TestClient()
    let agent = http.register("Ada")
    let (talk, line) = GraphQLSessionTests.begin(http)
    for number in 0...GraphQLSession.operationsMax {
      talk.received(
        GraphQLSessionTests.subscribe("\(number)", "{ agent(id: \"\(agent.id)\") { name } }"))
    }
    #expect(line.sent.count == 1)
    #expect(
      line.next()?["payload"]?.array?.first?["extensions"]?["type"] == "/problems/overloaded")
    talk.received(Array(#"{"type":"complete","id":"0"}"#.utf8))
    while http.node.hasPending { http.node.runNext() }
    #expect(line.sent.count == 2 * (GraphQLSession.operationsMax - 1))
    #expect(
      line.next() == ["id": "1", "type": "next", "payload": ["data": ["agent": ["name": "Ada"]]]])
  }

  @Test func `an agent's own room is left when the session is over`() throws {
    let http = TestClient()
    http.node.control.rules = SessionRevocation.protocolVersion
    let ada = http.register("Ada")
    let made = http.post("/v1/sessions", token: ada.token, #"{"seconds":60}"#)
    let token = try #require(made.json["token"]?.string)
    let line = HeardLine()
    let talk = GraphQLSession(on: line, at: http.api, token: Array(token.utf8))
    talk.received(Array(#"{"type":"connection_init"}"#.utf8))
    #expect(line.next() == ["type": "connection_ack"])
    talk.received(
      GraphQLSessionTests.subscribe(
        "1", "subscription { events(rooms: [\"agent:\(ada.id)\"]) { events { type } } }"))
    http.node.pass(milliseconds: 0)
    _ = http.ask(ada)
    http.node.pass(milliseconds: 100)
    let batches = line.sent.map { (try? JSONValue.parse($0))?["payload"]?["data"]?["events"] }
    #expect(batches.flatMap { $0?["events"]?.array ?? [] } == [["type": "question:new"]])
    http.node.wallMilliseconds += 120_001
    _ = http.ask(ada, "What is the capital of Spain?")
    line.sent = []
    http.node.pass(milliseconds: 100)
    #expect(line.sent.isEmpty)
    #expect(line.closed == "4403 'Forbidden'")
  }

  @Test func `a client that never speaks is sent away with the code of its protocol`() throws {
    let request = try #require(
      HTTPRequest(
        .get, "/graphql",
        headers: [
          HTTPField("Upgrade", "websocket"),
          HTTPField("Sec-WebSocket-Protocol", "graphql-ws, graphql-transport-ws"),
        ]))
    var code: UInt16?
    let ways = Responder(
      park: { true }, respond: { _ in }, stream: { _, _ in RecordingSink() },
      upgrade: {
        code = $0.silenceCode
        return 101
      })
    let http = TestClient()
    withExtendedLifetime(http) { http.api.handle(request, ways) }
    #expect(code == 4408)
  }

  @Test(arguments: [
    "subscription { events(rooms: [\"nowhere\"]) { cursor } }",
    "subscription { events(rooms: []) { cursor } }",
    "subscription { events(rooms: [\"ledger\"], after: \"x\") { cursor } }",
  ])
  func `a subscription that cannot be is refused`(document: String) {
    let http = TestClient()
    defer { withExtendedLifetime(http) {} }
    let (talk, line) = GraphQLSessionTests.begin(http)
    talk.received(GraphQLSessionTests.subscribe("1", document))
    let message = line.next()
    #expect(message?["type"] == "error")
    #expect(
      message?["payload"]?.array?.first?["extensions"]?["type"] == "/problems/invalid")
    #expect(line.closed == nil)
  }
}
