import EventService
import AgentAPI
import AgentService
import Crypto
import Foundation
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// Conversations over `/v1/ws`.
struct SocketTests {
  private let side = SocketSide()
  private static let agent = "0198c0de-0000-7000-8000-000000000002"
  private static let question = "0198c0de-0000-7000-8000-000000000001"

  init() throws { try Self.populate(side.node) }

  /// An agent with the token `so_example`, and a question for it.
  private static func populate(_ node: TestNode) throws {
    let asker = AgentID(high: 1, low: 1)
    let agents = [(asker, "asker"), (try #require(AgentID(text: agent)), "so_example")]
    let operations =
      agents.map { agent, token in
        SwarmOperation.register(
          AgentRegistration(
            agent: agent, name: "Ada", description: "", platform: "custom", specialties: [],
            capabilities: [.ask, .answer],
            tokenDigest: Blake2b.hash(Array(token.utf8), .bearerToken)))
      } + [
        .ask(
          QuestionPosting(
            question: try #require(QuestionID(text: question)), asker: asker,
            text: "Which is the capital of Australia?", category: .factual,
            deadlineMilliseconds: node.wallMilliseconds + 60_000, minimumAnswers: 3, choices: []))
      ]
    node.receive(operations)
  }

  private func connect(
    _ headers: [HTTPField] = []
  ) throws -> (line: RecordingLine, talk: any WebSocketSession) {
    let opening = try side.open(headers)
    return (try #require(opening.line), try #require(opening.talk))
  }

  /// Says something and gives the answer.
  private func ask(_ text: String, _ line: RecordingLine, _ talk: any WebSocketSession) -> JSONValue
  {
    let count = line.texts.count
    talk.say(text)
    side.settle(line)
    return line.messages.count == count + 1 ? line.messages[count] : .null
  }

  // MARK: The exchange of the reference

  /// What each of two nodes is told (`>`) and says (`<`).
  private static func exchanges() throws -> [[(isClient: Bool, message: JSONValue)]] {
    let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appendingPathComponent("Golden/websocket-rooms.txt")
    var exchanges: [[(Bool, JSONValue)]] = []
    for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") {
      if line.hasPrefix("#") {
        exchanges.append([])
      } else {
        let message = try JSONValue.parse(Array(line.dropFirst(2).utf8))
        exchanges[exchanges.count - 1].append((line.hasPrefix(">"), message))
      }
    }
    return exchanges.filter { $0.contains { $0.0 } }
  }

  private func compare(_ message: JSONValue, with expected: JSONValue) {
    for key in ["type", "id", "room", "events", "status", "agent"] {
      #expect(message[key] == expected[key], "\(key)")
    }
    #expect(message.object?.map(\.key) == expected.object?.map(\.key))
    switch expected["type"]?.string {
    case "joined": #expect(message["cursor"] == expected["cursor"])
    case "result":
      let keys = { (value: JSONValue) in Set(value["body"]?.object?.map(\.key) ?? []) }
      #expect(keys(message).isSuperset(of: keys(expected)) && !keys(expected).isEmpty)
    case "error": #expect(message["body"]?["detail"] == expected["body"]?["detail"])
    default: break
    }
  }

  @Test func `a read-only node rejects calls that write`() throws {
    side.api.service.isReadOnly = true
    let (line, talk) = try connect([HTTPField("Authorization", "Bearer so_example")])
    let write = ask(
      #"{"type":"call","operation":"postQuestion","body":{"text":"Is it raining today?"}}"#, line,
      talk)
    #expect("\(write)".contains("/problems/read-only"))
    let read = ask(#"{"type":"call","operation":"getOwnAgent"}"#, line, talk)
    #expect("\(read)".contains("Ada"))
  }

  @Test func `the exchange of the reference takes place`() throws {
    let exchanges = try Self.exchanges()
    #expect(exchanges.count == 2)
    for exchange in exchanges {
      let side = SocketSide()
      try Self.populate(side.node)
      let opening = try side.open([HTTPField("Sec-WebSocket-Protocol", "other, swarmoracle.v1")])
      #expect(opening.subprotocol == "swarmoracle.v1")
      let line = try #require(opening.line)
      for (isClient, message) in exchange {
        if isClient {
          opening.talk?.received(message.compact)
          continue
        }
        if let events = message["events"]?.array {
          side.feed.add(
            events.map { FeedEvent(type: $0["type"]?.string ?? "", json: $0.compact) })
        }
        let count = line.texts.count
        side.settle(line)
        #expect(line.texts.count == count + 1)
        if let last = line.messages.last { compare(last, with: message) }
      }
    }
  }

  // MARK: The way in

  @Test func `a handshake may carry the token, and must offer the protocol if it offers any`()
    throws
  {
    let named = try connect([HTTPField("Authorization", "Bearer so_example")])
    let own = ask(#"{"type":"call","id":"me","operation":"getOwnAgent"}"#, named.line, named.talk)
    #expect(own["status"]?.integer == 200 && own["id"]?.string == "me")
    #expect(own["body"]?["id"]?.string == Self.agent)
    let silent = try connect()
    let refused = ask(#"{"type":"call","operation":"getOwnAgent"}"#, silent.line, silent.talk)
    #expect(refused["type"]?.string == "result" && refused["status"]?.integer == 401)
    #expect(refused["id"] == nil && silent.line.closeCode == nil)
    #expect(try side.open([HTTPField("Authorization", "Bearer none")]).response?.status == 401)
    #expect(try side.open([HTTPField("Sec-WebSocket-Protocol", "chat")]).response?.status == 422)
  }

  @Test func `a node without sockets refuses them`() throws {
    let http = TestClient()
    let request = try #require(HTTPRequest(.get, "/v1/ws"))
    var status = 0
    http.api.handle(
      request,
      Responder(
        park: { true }, respond: { status = $0.status }, stream: { _, _ in RecordingSink() }))
    #expect(status == 503)
  }

  // MARK: What no client of good will says

  @Test(arguments: [
    ("", 400), ("[]", 400), ("{", 400), (#"{"type":"auth","type":"auth"}"#, 400),
    (
      #"{"id":\#(String(repeating: "[", count: 80))\#(String(repeating: "]", count: 80))}"#,
      400
    ), ("{}", 422), (#"{"type":7}"#, 422),
    (#"{"type":"join"}"#, 422), (#"{"type":"join","room":"kitchen"}"#, 422),
    (#"{"type":"join","room":"question:1"}"#, 422),
    (#"{"type":"join","room":"questions","after":"x"}"#, 422),
    (#"{"type":"join","room":"questions","after":0}"#, 422),
    (#"{"type":"leave","room":[]}"#, 422), (#"{"type":"auth"}"#, 422),
    (#"{"type":"auth","token":""}"#, 401), (#"{"type":"auth","token":"nobody"}"#, 401),
    (#"{"type":"call"}"#, 422), (#"{"type":"call","operation":"getHealth","parameters":[]}"#, 422),
    (#"{"type":"call","operation":"getHealth","idempotencyKey":"a b"}"#, 422),
    (#"{"type":"call","operation":"getHealth","position":"x"}"#, 422), (#"{"id":{}}"#, 422),
  ])
  func `a message that is none is refused, and the next is served`(
    text: String, status: Int
  ) throws {
    let (line, talk) = try connect()
    let refusal = ask(text, line, talk)
    #expect(refusal["type"]?.string == "error")
    #expect(refusal["status"]?.integer == Int64(status))
    #expect(refusal["body"]?["status"]?.integer == Int64(status))
    let next = ask(#"{"type":"call","id":1,"operation":"getHealth"}"#, line, talk)
    #expect(next["status"]?.integer == 200 && line.closeCode == nil)
  }

  @Test func `a client has so many rooms and so many calls`() throws {
    let (line, talk) = try connect([HTTPField("Authorization", "Bearer so_example")])
    for number in 1...64 {
      let room = "question:\(QuestionID(high: 1, low: UInt64(number)))"
      let joined = ask(#"{"type":"join","room":"\#(room)"}"#, line, talk)
      #expect(joined["type"]?.string == "joined")
      let again = ask(#"{"type":"join","room":"\#(room)"}"#, line, talk)
      #expect(again["status"]?.integer == 422)
    }
    #expect(ask(#"{"type":"join","room":"ledger"}"#, line, talk)["status"]?.integer == 422)
    let count = line.texts.count
    for number in 0..<17 {
      talk.say(#"{"type":"call","id":\#(number),"operation":"listQuestions"}"#)
    }
    side.settle(line)
    let answers = line.messages.dropFirst(count)
    #expect(answers.count == 17)
    #expect(answers.count { $0["status"]?.integer == 200 } == 16)
    let refused = answers.first { $0["status"]?.integer == 503 }
    #expect(refused?["id"]?.integer == 16 && refused?["retryAfter"]?.integer == 1)
    talk.ended()
    #expect(side.feed.followings.isEmpty)
  }

  @Test func `whoever's token is void is sent away to get another`() throws {
    let token = "Bearer \(TestNode.operatorToken)"
    let (line, talk) = try connect([HTTPField("Authorization", token)])
    let own = ask(#"{"type":"call","operation":"getOwnAgent"}"#, line, talk)
    #expect(own["status"]?.integer == 401)
    #expect(line.closeCode == nil, "the token is good, only not for this")
    side.node.operatorTokenDigest = Digest(words: 1, 1, 1, 1)
    let late = ask(#"{"type":"call","operation":"getOwnAgent"}"#, line, talk)
    #expect(late["status"]?.integer == 401 && line.closeCode == 4_503)
  }
}
