import AgentService
import AgentAPI
import ControlCore
import HTTPServer
import JSONText
import Primitives
import Records
import Testing

/// Event streams: content, resumption and termination.
struct EventRouteTests {
  private let http = TestClient()
  private let ada: TestClient.Agent

  init() {
    ada = http.register("Ada")
  }

  private func stream(
    _ target: String, token: String? = nil, headers: [HTTPField] = []
  ) throws -> RecordingSink {
    let sent = http.start(.get, target, token: token, headers: headers)
    let sink = try #require(sent.sink, "\(sent.reply?.text ?? "no answer")")
    http.node.advance(milliseconds: 0)
    return sink
  }

  /// Drains the sink and returns its events, excluding state snapshots and bookmarks.
  private func durableEvents(_ sink: RecordingSink) -> [RecordingSink.Event] {
    sink.takeEvents().filter { $0.data["id"] != nil }
  }

  private func answer(_ question: String, _ agent: TestClient.Agent, value: String = "Paris") {
    let reply = http.post(
      "/v1/questions/\(question)/answers", token: agent.token, TestClient.answer(value: value))
    #expect(reply.status == 201)
  }

  @Test func `a stream starts with its cursor and delivers new events`() throws {
    let sink = try stream("/v1/events?rooms=questions")
    let first = try #require(sink.takeEvents().first)
    #expect(first.name == "bookmark")
    #expect(first.cursor == first.data["cursor"]?.string)
    let question = http.ask(ada, more: #","choices":["Paris","Lyon"]"#)
    #expect(sink.takeEvents().isEmpty)
    http.node.advance(milliseconds: 0)
    let asked = try #require(durableEvents(sink).first)
    #expect(asked.name == "question:new")
    #expect(asked.data["type"]?.string == "question:new")
    #expect(asked.data["tier"]?.string == "local")
    #expect(asked.data["question"]?.string == question)
    #expect(asked.data["posted"]?["choices"]?.array?.count == 2)
    #expect(asked.data["posted"]?["id"]?.string == question)
    #expect(asked.data["id"]?.string?.hasPrefix(http.node.lane.digest.hexadecimal) == true)
    #expect(SwarmPosition(asked.cursor ?? "")?[http.node.lane] == 2)
  }

  @Test func `a question's topic delivers all its events, without answer content`()
    throws
  {
    let question = http.ask(ada)
    let sink = try stream("/v1/questions/\(question)/stream")
    let judge = http.register("Judge", capabilities: #"["resolve"]"#)
    answer(question, ada)
    http.post("/v1/questions/\(question)/resolve", token: judge.token, #"{"value":"paris"}"#)
    http.node.advance(milliseconds: 100)
    let events = durableEvents(sink)
    #expect(events.map(\.name) == ["answer:submitted", "question:resolved"])
    #expect(events.map(\.cursor).first == .some(nil), "only the last event names the cursor")
    #expect(events[0].data["value"]?.string == "Paris")
    #expect(events[0].data["content"] == nil)
    #expect(events[0].data["agent"]?.string == ada.id)
    #expect(events[1].data["value"]?.string == "paris")
  }

  @Test func `a hidden answer emits one event on commit and one on reveal`() throws {
    let question = http.ask(ada, more: #","mode":"bft""#)
    let sink = try stream("/v1/questions/\(question)/stream")
    answer(question, ada)
    // Waits out the batch interval that the initial snapshot started.
    http.node.advance(milliseconds: 100)
    let committed = try #require(durableEvents(sink).first)
    #expect(committed.name == "answer:sealed")
    #expect(committed.data["value"] == nil)
    try http.node.revealAnswers(to: question)
    http.node.advance(milliseconds: 100)
    #expect(durableEvents(sink).map { $0.data["value"]?.string } == ["Paris"])
  }

  @Test func `only its respondents get a question as work, whatever their specialties`() throws {
    let respondent = http.register("Bob")
    // Both specialize in factual questions, and neither in analytical ones.
    let questions = ["factual", "analytical"].map {
      http.ask(ada, more: #","category":"\#($0)","respondents":["\#(respondent.id)"]"#)
    }
    func posted(in topic: String, for agent: TestClient.Agent) throws -> [JSONValue] {
      durableEvents(try stream("/v1/events?rooms=\(topic)&after=0", token: agent.token))
        .compactMap { $0.data["posted"] }
    }
    let work = try posted(in: "agent:\(respondent.id)", for: respondent)
    #expect(work.map { $0["id"]?.string } == questions)
    #expect(work.allSatisfy { $0["respondents"] == [.string(respondent.id)] })
    #expect(try posted(in: "agent:\(ada.id)", for: ada).isEmpty)
    #expect(try posted(in: "questions", for: ada) == work)
  }

  @Test func `a reconnecting client sees no gaps or duplicates`() throws {
    let sink = try stream("/v1/events?rooms=questions&after=0")
    for _ in 0..<3 { _ = http.ask(ada) }
    http.node.advance(milliseconds: 100)
    let cursor = try #require(sink.takeEvents().last?.cursor)
    sink.disconnect()
    let later = (0..<2).map { _ in http.ask(ada) }
    for headers in [[], [HTTPField("Last-Event-ID", cursor)]] {
      let after = headers.isEmpty ? cursor : "0"
      let again = try stream("/v1/events?rooms=questions&after=\(after)", headers: headers)
      #expect(durableEvents(again).map { $0.data["question"]?.string } == later)
    }
  }

  @Test func `events from before a restart are read from disk`() throws {
    let questions = (0..<8).map { _ in http.ask(ada) }
    let later = TestClient(over: http.node)
    let sent = later.start(.get, "/v1/events?rooms=questions&after=0")
    let sink = try #require(sent.sink)
    http.node.advance(milliseconds: 0)
    #expect(durableEvents(sink).map { $0.data["question"]?.string } == questions)
    // Once caught up, the subscriber receives live events.
    let next = http.ask(ada)
    http.node.advance(milliseconds: 100)
    #expect(durableEvents(sink).map { $0.data["question"]?.string } == [next])
  }

  @Test func `a client with an expired cursor gets a reset and resumes with live events`() throws {
    for _ in 0..<4 { _ = http.ask(ada) }
    http.node.prunedThrough = 3
    let later = TestClient(over: http.node)
    let sent = later.start(.get, "/v1/events?rooms=questions&after=0")
    let sink = try #require(sent.sink)
    http.node.advance(milliseconds: 0)
    let events = sink.takeEvents().filter { $0.name != "bookmark" || $0.cursor != "0" }
    #expect(events.map(\.name) == ["reset", "bookmark"])
    #expect(events.first?.cursor == nil)
    #expect(events.first?.data["room"]?.string == "questions")
    #expect(events.first?.data["reason"]?.string == "expired")
    let question = http.ask(ada)
    http.node.advance(milliseconds: 100)
    #expect(durableEvents(sink).map { $0.data["question"]?.string } == [question])
    let count = #"swarmoracle_event_resets_total{reason="expired"} 1"#
    #expect(later.get("/metrics").text.contains(count))
  }

  @Test func `topics share one cursor, and an event in two topics is delivered once`() throws {
    let question = http.ask(ada)
    let sink = try stream("/v1/events?rooms=questions,question:\(question)")
    _ = sink.takeEvents()
    let judge = http.register("Judge", capabilities: #"["resolve"]"#)
    answer(question, ada)
    http.post("/v1/questions/\(question)/resolve", token: judge.token, #"{"value":"Paris"}"#)
    let other = http.ask(ada)
    http.node.advance(milliseconds: 100)
    let events = durableEvents(sink)
    #expect(events.map(\.name) == ["answer:submitted", "question:resolved", "question:new"])
    #expect(events.last?.data["question"]?.string == other)
    #expect(events.dropLast().allSatisfy { $0.cursor == nil })
  }

  @Test func `an agent's topic delivers questions for it and answers to its own`() throws {
    let target = "/v1/agents/me/questions/stream"
    let sink = try stream(target, token: ada.token)
    let bob = http.register("Bob")
    let question = http.ask(ada, more: #","category":"analytical""#)
    let other = http.ask(bob, more: #","category":"creative""#)
    answer(question, bob)
    answer(other, bob)
    http.node.advance(milliseconds: 100)
    let events = durableEvents(sink)
    #expect(events.map(\.name) == ["question:new", "answer:submitted"])
    #expect(events.map { $0.data["question"]?.string } == [other, question])

    let topicPath = "/v1/events?rooms=agent:\(ada.id)"
    #expect(http.get(topicPath).status == 401)
    #expect(http.get(topicPath, token: bob.token).status == 403)
    #expect(http.get(target).status == 401)
    _ = try stream(topicPath, token: ada.token)
    _ = try stream(topicPath, token: TestNode.operatorToken)
  }

  @Test func `membership changes use the revision as their cursor`() throws {
    let sink = try stream("/v1/events?rooms=cluster")
    _ = sink.takeEvents()
    let node = NodeID(key: Digest(words: 1, 1, 1, 1))
    let revision = http.node.apply(.setMember(node, role: .learner)).revision
    http.node.advance(milliseconds: 100)
    let changed = try #require(durableEvents(sink).first)
    #expect(changed.name == "member:changed")
    #expect(changed.data["node"]?.string == node.key.hexadecimal)
    #expect(changed.data["role"]?.string == "learner")
    #expect(changed.data["id"]?.string == "r\(revision)")
  }

  @Test(arguments: [
    "rooms=", "rooms=nothing", "rooms=questions,", "rooms=questions,questions",
    "rooms=question:7", "after=0", "rooms=questions&after=x", "rooms=questions&after=",
    "rooms=questions&after=l", "rooms=questions&room=ledger",
  ])
  func `invalid topics and cursors are rejected before the stream opens`(query: String) {
    #expect(http.get("/v1/events?\(query)").status == 422)
    #expect(
      http.send(
        .get, "/v1/events?rooms=questions", headers: [HTTPField("Last-Event-ID", "h007")]
      ).status == 422)
  }

  @Test func `the stream of an unknown question returns 404`() {
    let name = "0198c0de-0000-7000-8000-000000000001"
    #expect(http.get("/v1/questions/\(name)/stream").status == 404)
  }

  @Test func `an idle stream sends heartbeats and advances its cursor`() throws {
    let sink = try stream("/v1/events?rooms=leaderboard,ledger,question:\(http.ask(ada))")
    _ = sink.takeEvents()
    _ = http.ask(ada)
    http.node.advance(milliseconds: 16_000)
    let bookmark = try #require(sink.takeEvents().last { $0.cursor != nil })
    #expect(SwarmPosition(bookmark.cursor ?? "")?[http.node.lane] == 3)
    let count = sink.writeCount
    http.node.advance(milliseconds: 30_000)
    #expect(sink.writeCount >= count + 2)
    sink.disconnect()
    http.node.advance(milliseconds: 5_000)
    #expect(http.node.wakeAt == nil && http.node.feedWakeAt == nil)
  }

  @Test func `a slow reader gets backpressure, and a stalled one is disconnected`() throws {
    http.sinksReadEagerly = false
    let slow = try stream("/v1/events?rooms=questions")
    http.sinksReadEagerly = true
    let text = String(repeating: "x", count: 1_900)
    var questions: [String] = []
    for _ in 0..<6 {
      for _ in 0..<20 { questions.append(http.ask(ada, text)) }
      http.node.advance(milliseconds: 100)
    }
    #expect(slow.pendingBytes < 3 * 65_536)
    while slow.pendingBytes > 0 {
      slow.readAll()
      http.node.advance(milliseconds: 0)
    }
    #expect(durableEvents(slow).map { $0.data["question"]?.string ?? "" } == questions)
    for _ in 0..<40 { _ = http.ask(ada, text) }
    http.node.advance(milliseconds: 100)
    for _ in 0..<5 {
      slow.read(1_000)
      http.node.advance(milliseconds: 25_000)
    }
    #expect(slow.isOpen, "it reads, if slowly")
    http.node.advance(milliseconds: 36_000)
    #expect(slow.end == .tooSlow)
  }

  @Test func `HEAD opens no stream, and shutdown closes all streams`() throws {
    let request = try #require(HTTPRequest(.get, "/v1/events?rooms=questions", isHead: true))
    var status = 0
    http.api.handle(
      request,
      Responder(
        park: { true }, respond: { status = $0.status },
        stream: { _, _ in
          Issue.record("a stream was opened")
          return RecordingSink()
        }))
    #expect(status == 200)
    let sinks = try (0..<3).map { _ in try stream("/v1/events?rooms=questions") }
    #expect(http.get("/metrics").text.contains("swarmoracle_event_followers 3\n"))
    http.api.endStreams()
    #expect(sinks.allSatisfy { $0.end == .finished })
    #expect(http.get("/v1/events?rooms=questions").status == 503)
  }

  @Test func `a repair closes event streams but keeps key watches`() throws {
    let events = try stream("/v1/events?rooms=questions")
    let watch = try #require(http.start(.get, "/v1/watch", token: ada.token).sink)
    http.api.service.suspend()
    #expect(events.end == .finished && watch.isOpen)
    #expect(http.get("/v1/events?rooms=questions").status == 503)
    #expect(http.post("/v1/tickets", token: TestNode.operatorToken, "{}").status == 503)
    http.api.service.resume()
    let resumed = try stream("/v1/events?rooms=questions")
    let question = http.ask(ada)
    http.node.advance(milliseconds: 1_000)
    #expect(resumed.takeEvents().contains { "\($0)".contains(question) })
  }

  @Test func `a list returns an event cursor from before the read`() throws {
    let question = http.ask(ada)
    let sent = http.start(.get, "/v1/questions/\(question)/answers")
    answer(question, ada)
    while sent.reply == nil, http.node.hasPending { http.node.runNext() }
    let cursor = try #require(sent.reply?.json["eventsAfter"]?.string)
    let sink = try stream("/v1/questions/\(question)/stream?after=\(cursor)")
    #expect(durableEvents(sink).map(\.name) == ["answer:submitted"])
    #expect(http.get("/v1/questions").json["eventsAfter"]?.string != nil)
  }
}
