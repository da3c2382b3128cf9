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

/// A fake WebSocket that records the server's messages.
final class FakeGraphQLSocket: MessageSocket {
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

/// Sessions of the `graphql-transport-ws` protocol.
struct GraphQLSessionTests {
  @Test(arguments: ["graphql-transport-ws.txt", "graphql-reconnect.txt"])
  func `messages and close codes match the golden exchanges of official clients`(file: String)
    throws
  {
    let http = TestClient()
    try http.loadGoldenFixture()
    var socket = FakeGraphQLSocket()
    var session = GraphQLSession(on: socket, at: http.api)
    /// The session's subscribe message.
    var subscription: JSONValue?
    var count = 0
    for text in try GoldenExchange.lines(of: file) {
      if text.hasPrefix("> ") {
        let message = Array(text.dropFirst(2).utf8)
        let value = try? JSONValue.parse(message)
        if value?["payload"]?["query"]?.string?.hasPrefix("subscription") == true {
          subscription = value
        }
        session.received(message)
        while http.node.hasPending, socket.sent.isEmpty { http.node.runNext() }
      } else if text.hasPrefix("< ") {
        let expected = try JSONValue.parse(Array(text.dropFirst(2).utf8))
        let isEvent = expected["payload"]?["data"]?["events"] != nil
        let actual = isEvent ? try Self.event(expected, for: subscription) : socket.next()
        #expect(actual == expected)
        count += 1
      } else if text.hasPrefix("# server closes ") {
        if text.contains("4408") {
          http.node.requestWaits.advance(to: http.node.now + .seconds(10))
        }
        #expect(socket.closed == String(text.dropFirst(16)))
        count += 1
      } else if text.hasPrefix("#") {
        // A new client connects, or the same one reconnects.
        session.ended()
        (socket, subscription) = (FakeGraphQLSocket(), nil)
        session = GraphQLSession(on: socket, at: http.api)
      }
    }
    #expect(count == (file.contains("reconnect") ? 4 : 22))
  }

  /// Returns the message that a subscriber produces for the events in `expected`.
  private static func event(
    _ expected: JSONValue, for subscription: JSONValue?
  ) throws -> JSONValue? {
    let payload = try #require(subscription?["payload"])
    let request = GraphQLRequest(
      payload["query"]?.string ?? "", variables: payload["variables"])
    var responses: [[UInt8]] = []
    let subscriber = GraphQLSubscriber(
      try GraphQLPlan(request, for: GraphQLCatalog.shared.schema)
    ) {
      responses.append($0)
      return true
    }
    let batch = expected["payload"]?["data"]?["events"]
    let cursor = try #require(SwarmPosition(batch?["cursor"]?.string ?? ""))
    let events = (batch?["events"]?.array ?? []).map {
      FeedEvent(type: $0["type"]?.string ?? "", json: $0.compact)
    }
    #expect(subscriber.receive(EventBatch(.ledger, cursor: cursor, events)))
    return [
      "id": subscription?["id"] ?? .null, "type": "next",
      "payload": try JSONValue.parse(try #require(responses.first)),
    ]
  }

  /// Returns a session that has completed its handshake.
  private static func connect(_ http: TestClient) -> (GraphQLSession, FakeGraphQLSocket) {
    let socket = FakeGraphQLSocket()
    let session = GraphQLSession(on: socket, at: http.api)
    session.received(Array(#"{"type":"connection_init"}"#.utf8))
    #expect(socket.next() == ["type": "connection_ack"])
    return (session, socket)
  }

  private static func subscribe(_ id: String, _ document: String) -> [UInt8] {
    let message: JSONValue = [
      "id": .string(id), "type": "subscribe", "payload": ["query": .string(document)],
    ]
    return message.compact
  }

  @Test func `a reset reports its reason, and the subscription continues`() throws {
    let plan = try GraphQLPlan(
      GraphQLRequest(
        "subscription { events(rooms: \"questions\") { room reset events { data } } }"),
      for: GraphQLCatalog.shared.schema)
    var responses: [String] = []
    let subscriber = GraphQLSubscriber(plan) {
      responses.append(String(decoding: $0, as: UTF8.self))
      return false
    }
    subscriber.reset(.questions, "expired")
    let event = FeedEvent(type: "question:new", json: Array(#"{"type":"question:new"}"#.utf8))
    #expect(!subscriber.receive(EventBatch(.questions, cursor: nil, [event])))
    #expect(
      responses == [
        #"{"data":{"events":{"room":"questions","reset":"expired","events":[]}}}"#,
        #"{"data":{"events":{"room":"questions","reset":null,"#
          + #""events":[{"data":{"type":"question:new"}}]}}}"#,
      ])
  }

  @Test func `operations per client are limited, and a cancelled one gets no response`() {
    let http = TestClient()
    let agent = http.register("Ada")
    let (session, socket) = GraphQLSessionTests.connect(http)
    for number in 0...GraphQLSession.operationsMax {
      session.received(
        GraphQLSessionTests.subscribe("\(number)", "{ agent(id: \"\(agent.id)\") { name } }"))
    }
    #expect(socket.sent.count == 1)
    #expect(
      socket.next()?["payload"]?.array?.first?["extensions"]?["type"] == "/problems/overloaded")
    session.received(Array(#"{"type":"complete","id":"0"}"#.utf8))
    while http.node.hasPending { http.node.runNext() }
    #expect(socket.sent.count == 2 * (GraphQLSession.operationsMax - 1))
    #expect(
      socket.next() == ["id": "1", "type": "next", "payload": ["data": ["agent": ["name": "Ada"]]]])
  }

  @Test func `a subscription to an agent's topic ends when the session token expires`() throws {
    let http = TestClient()
    let ada = http.register("Ada")
    let created = http.post("/v1/sessions", token: ada.token, #"{"seconds":60}"#)
    let token = try #require(created.json["token"]?.string)
    let socket = FakeGraphQLSocket()
    let session = GraphQLSession(on: socket, at: http.api, token: Array(token.utf8))
    session.received(Array(#"{"type":"connection_init"}"#.utf8))
    #expect(socket.next() == ["type": "connection_ack"])
    session.received(
      GraphQLSessionTests.subscribe(
        "1", "subscription { events(rooms: [\"agent:\(ada.id)\"]) { events { type } } }"))
    http.node.advance(milliseconds: 0)
    _ = http.ask(ada)
    http.node.advance(milliseconds: 100)
    let batches = socket.sent.map { (try? JSONValue.parse($0))?["payload"]?["data"]?["events"] }
    #expect(batches.flatMap { $0?["events"]?.array ?? [] } == [["type": "question:new"]])
    http.node.wallMilliseconds += 120_001
    _ = http.ask(ada, "What is the capital of Spain?")
    socket.sent = []
    http.node.advance(milliseconds: 100)
    #expect(socket.sent.isEmpty)
    #expect(socket.closed == "4403 'Forbidden'")
  }

  @Test func `a client that never initializes is closed with code 4408`() throws {
    let request = try #require(
      HTTPRequest(
        .get, "/graphql",
        headers: [
          HTTPField("Upgrade", "websocket"),
          HTTPField("Sec-WebSocket-Protocol", "graphql-ws, graphql-transport-ws"),
        ]))
    var code: UInt16?
    let responder = Responder(
      park: { true }, respond: { _ in }, stream: { _, _ in RecordingSink() },
      upgrade: {
        code = $0.timeoutCode
        return 101
      })
    let http = TestClient()
    withExtendedLifetime(http) { http.api.handle(request, responder) }
    #expect(code == 4408)
  }

  @Test(arguments: [
    "subscription { events(rooms: [\"nowhere\"]) { cursor } }",
    "subscription { events(rooms: []) { cursor } }",
    "subscription { events(rooms: [\"ledger\"], after: \"x\") { cursor } }",
  ])
  func `an invalid subscription is rejected`(document: String) {
    let http = TestClient()
    defer { withExtendedLifetime(http) {} }
    let (session, socket) = GraphQLSessionTests.connect(http)
    session.received(GraphQLSessionTests.subscribe("1", document))
    let message = socket.next()
    #expect(message?["type"] == "error")
    #expect(
      message?["payload"]?.array?.first?["extensions"]?["type"] == "/problems/invalid")
    #expect(socket.closed == nil)
  }
}
