import EventService
import AgentService
import AnswerCore
import ExecutionCore
import JSONText
import NodeCore
import Primitives
import Records
import ServiceKit
import Testing

/// The payloads of final events and state snapshots.
struct EventPayloadTests {
  private let http = TestClient(finality: true)
  private let service: AgentService

  init() {
    service = AgentService(backend: http.node, finality: http.finality)
  }

  private static let question = QuestionID(high: 1, low: 2)
  private static let agent = AgentID(high: 3, low: 4)

  /// Each event kind with its expected type and JSON fields.
  private static let kinds: [(FinalEvent.Kind, type: String, fields: String)] = [
    (
      .block(root: Digest(words: 0, 0, 0, 1), operations: 12), "block:final",
      #""height":81234,"executedRoot":"\#(String(repeating: "0", count: 63))1","operations":12"#
    ),
    (
      .reached(
        question,
        ReachedOutcome(
          winner: " \"Canberra\"\u{202E} ", shareMillionths: 930_000, marginMillionths: 900_000,
          answersCounted: 5, hasSupermajority: true)), "consensus:reached",
      #""question":"\#(question)","winner":"\"Canberra\"\#u{202E}","share":0.930000,"#
        + #""margin":0.900000,"answersCounted":5,"carried":true"#
    ),
    (
      .debate(question, round: 2, ends: 1_900_000_000_000), "debate:opened",
      #""question":"\#(question)","round":2,"endsAt":"2030-03-17T17:46:40.000Z""#
    ),
    (
      .closed(question, .closed, truth: nil), "question:closed",
      #""question":"\#(question)","phase":"CLOSED""#
    ),
    (
      .closed(question, .verified, truth: "Canberra"), "question:closed",
      #""question":"\#(question)","phase":"VERIFIED","value":"Canberra""#
    ),
    (
      .record(
        agent,
        ChangedRecord(question: question, isCorrect: false, correct: 3, resolvedAnswers: 5)),
      "reputation:updated",
      #""agent":"\#(agent)","question":"\#(question)","right":false,"correct":3,"#
        + #""resolvedAnswers":5"#
    ),
  ]

  @Test(arguments: kinds.indices)
  func `a final event is self-contained`(index: Int) throws {
    let (kind, type, fields) = Self.kinds[index]
    let event = service.shared.render(
      FinalEvent(
        height: 81_234, index: UInt32(index), milliseconds: 1_900_000_000_000, kind: kind))
    #expect(event.type == type)
    let text = String(decoding: event.json, as: UTF8.self)
    let head =
      #"{"type":"\#(type)","tier":"final","id":"h81234-\#(index)","at":"2030-03-17T17:46:40.000Z","#
    // Compares parsed values, because JSON can encode a character in several ways.
    #expect(try JSONValue.parse(event.json) == JSONValue.parse(Array("\(head)\(fields)}".utf8)))
    #expect(text.hasPrefix(head))
  }

  // MARK: Snapshots

  /// Returns a topic's current state, or `nil` if the callback never ran.
  private func snapshots(_ topic: Topic) -> [JSONValue]? {
    var found: [FeedEvent]?
    service.events.states(of: topic) { events in
      #expect(found == nil, "told twice")
      found = events
    }
    #expect(found == nil, "told before the call has returned")
    while found == nil, http.node.hasPending { http.node.runNext() }
    return found?.map { event in
      let json = (try? JSONValue.parse(event.json)) ?? .null
      #expect(json["type"]?.string == event.type)
      #expect(json["tier"]?.string == "local" && json["at"] != nil && json["id"] == nil)
      return json
    }
  }

  @Test func `the winner is spelled as in the question's choices`() throws {
    let ada = http.register("Ada")
    let text = http.ask(ada, more: #","minimumAnswers":1,"choices":["Paris","Rome"]"#)
    let question = try #require(QuestionID(text: text))
    let path = "/v1/questions/\(text)/answers"
    #expect(http.post(path, token: ada.token, TestClient.answer(value: "paris.")).status == 201)
    #expect(snapshots(.question(question))?.first?["winner"]?.string == "Paris")
  }

  @Test(arguments: [3, 300] as [UInt64])
  func `a tentative outcome reports the winner, share and margin`(count: UInt64) throws {
    let text = http.ask(http.register("Ada"))
    let question = try #require(QuestionID(text: text))
    let open = try #require(snapshots(.question(question))?.first)
    #expect(open["phase"]?.string == "OPEN")
    #expect(open["winner"] == .null)
    try http.answer(text, by: 1...count)
    let decided = try #require(snapshots(.question(question)))
    let outcome = http.get("/v1/questions/\(text)/consensus").json
    #expect(decided.count == 1)
    #expect(decided.first?["type"]?.string == "consensus:tentative")
    for name in ["question", "phase", "winner", "margin", "answersCounted"] {
      #expect(decided.first?[name] == outcome[name], "\(name)")
    }
    #expect(decided.first?["winner"]?.string != nil)
    #expect(decided.first?["share"] == outcome["groups"]?.array?.first?["share"])
  }

  @Test func `leaderboard and cluster snapshots match their endpoints`() throws {
    _ = http.register("Ada")
    let ranks = try #require(snapshots(.leaderboard))
    #expect(ranks.count == 1 && ranks[0]["type"]?.string == "leaderboard:updated")
    #expect(ranks[0]["agents"] == http.get("/v1/leaderboard?limit=20").json["agents"])
    let cluster = try #require(snapshots(.cluster)?.first)
    #expect(cluster["type"]?.string == "cluster:updated")
    #expect(cluster["finalHeight"]?.integer == 4)
    #expect(cluster["members"]?.array?.map { $0["state"]?.string } == ["alive", "unknown"])
    #expect(cluster["members"]?.array?[1]["behindBundles"]?.integer == 3)
  }

  @Test func `a stateless topic or a failed read yields no snapshot`() throws {
    for topic in [.questions, .ledger, .agent(Self.agent), .question(Self.question)] as [Topic] {
      #expect(snapshots(topic)?.isEmpty == true, "\(topic.name)")
    }
    http.node.readFault = .failed("the disk is gone")
    #expect(snapshots(.leaderboard)?.isEmpty == true)
  }
}
