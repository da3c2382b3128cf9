import AgentAPI
import HTTPServer
import JSONText
import Operations
import Primitives
import Testing

struct PanelTests {
  private let panel: PanelFixture
  private var fixture: MemoryFixture { panel.fixture }

  init() throws { panel = try PanelFixture() }

  @Test func `a vote returns the answer with agreement and dissent`() {
    let view = fixture.must(.get, panel.decided())
    #expect(view["answer"]?["content"] == "Canberra." && view["author"] == "two")
    #expect(view["summary"] == "2 of 3 agree. Dissent: one (Sydney).")
  }

  @Test func `paraphrases are ranked anonymously and do not count as dissent`() {
    let path = panel.ask()
    let texts = (1...3).map {
      JSONValue.string(String(repeating: "Light scatters, \($0). ", count: 3_000))
    }
    panel.replyAll(path, texts[0], texts[1], texts[2])
    let task = fixture.must(.get, path + "/steps/1", token: panel.members[1].token)
    #expect(
      task["candidates"] == [
        ["label": "A", "content": texts[2]], ["label": "B", "content": texts[0]],
      ])
    #expect(
      panel.reply(0, path, step: 1, ["scores": ["A": .number(3)]]).errors == ["scores invalid"])
    let ballot = { (a: Int, b: Int) -> JSONValue in ["scores": ["A": .number(a), "B": .number(b)]] }
    panel.replyAll(path, step: 1, ballot(1, 9), ballot(9, 1), ["pass": "budget"])
    let view = fixture.must(.get, path)
    #expect(view["decidedBy"] == "rank" && view["answer"]?["content"] == texts[2])
    #expect(view["summary"]?.string?.contains("Dissent") == false)
  }

  @Test func `the asker and owner can read a transcript, and members only after the decision`() {
    let (path, stranger) = (panel.ask(), fixture.http.register("Eve").token)
    panel.reply(0, path, ["content": "Sydney"])
    let readers = { () -> [Bool] in
      [
        fixture.bob.token, fixture.ada.token, panel.members[1].token, stranger,
        TestNode.operatorToken,
        nil,
      ].map { token in
        [path + "?transcript=true", "/v1/panels/swarm/consultations"].contains {
          fixture.http.get($0, token: token).text.contains(/Sydney|Capital/)
        }
      }
    }
    #expect(readers() == [true, true, false, false, false, false])
    #expect(
      fixture.must(.get, path + "/steps/0", token: panel.members[1].token)["candidates"] == [])
    #expect(fixture.send(.get, path + "/steps/0", token: stranger).status == 403)
    #expect(
      fixture.send(.post, "/v1/consultations", #"{"text":"?"}"#, token: stranger).status == 403)
    #expect(
      fixture.send(.put, "/v1/panels/swarm", panel.definition, token: fixture.bob.token).status
        == 403)
    panel.replyAll(path, "Sydney", "Sydney", "Sydney")
    #expect(readers() == [true, true, true, false, false, false])
  }

  @Test func `no memory endpoint exposes a transcript`() throws {
    _ = panel.decided()
    let space = try #require(fixture.must(.get, "/v1/panels/swarm")["space"]?.string)
    for list in ["/v1/memories?space=\(space)", "/v1/spaces/\(space)/export"] {
      #expect(fixture.must(.get, list)["memories"] == [])
    }
    var statuses: [Int] = []
    for case .memory(.remember(let card)) in fixture.http.node.calls.submitted.joined() {
      statuses.append(fixture.send(.get, "/v1/memories/\(card.memory)").status)
    }
    #expect(statuses == [404, 404, 404, 404])
  }

  @Test func `erasure and expiry remove the content but keep the result`() {
    let (erased, expired) = (panel.decided(), panel.decided())
    #expect(fixture.send(.delete, erased, token: panel.members[0].token).status == 403)
    #expect(fixture.must(.delete, erased, token: fixture.bob.token)["texts"] == "erased")
    #expect(fixture.must(.get, expired)["texts"] == "readable")
    for path in [erased, expired] {
      let view = fixture.send(.get, path + "?transcript=true")
      #expect(view.json["decidedBy"] == "vote" && !view.text.contains(/Sydney|anberra|Capital/))
      fixture.http.node.wallMilliseconds += 31 * 86_400_000
    }
  }

  @Test func `a prompt spans several memories, up to its limit`() {
    let text = JSONValue.string(String(repeating: "é€", count: 1_000_000))
    #expect(fixture.must(.get, panel.ask(["text": text]) + "?transcript=true")["question"] == text)
    let messages = JSONValue.array(Array(repeating: ["role": "user", "content": text], count: 2))
    let refused = panel.start("/v1/chat/completions", ["model": "swarm", "messages": messages])
      .reply
    #expect(refused?.json["error"]?["code"] == "context_length_exceeded")
  }

  @Test func `a member cannot change its draft, even in a race`() {
    let path = panel.ask()
    let sent = ["Perth", "Darwin"].map {
      fixture.http.start(
        .put, path + "/steps/0", token: panel.members[0].token,
        body: Array(#"{"content":"\#($0)"}"#.utf8))
    }
    while fixture.http.node.hasPending { fixture.http.node.runNext() }
    #expect(sent.map { $0.reply?.problem } == [nil, "already-said"])
    #expect(
      fixture.http.node.calls.submitted.joined().count {
        if case .memory(.forget) = $0 { true } else { false }
      } == 1)
    #expect(panel.reply(0, path, ["content": "Perth"]).status == 200)
  }

  @Test func `typed drafts and ground truth are compared in canonical form`() {
    let path = panel.ask(["text": "?", "type": "integer"])
    #expect(panel.reply(0, path, ["value": "many"]).errors == ["value format"])
    #expect(fixture.send(.put, path + "/truth", #"{"value":12}"#).problem == "not-final")
    panel.replyAll(path, ["value": .number(12)], ["value": "1,250"], ["value": "1250.0"])
    let view = fixture.must(.put, path + "/truth", #"{"value":"twelve"}"#)
    #expect(
      view["correct"]?.bool == false
        && view["members"]?.array?.map { $0["correct"]?.bool } == [true, false, false])
    #expect(fixture.send(.put, path + "/truth", #"{"value":1250}"#).problem == "already-resolved")
  }

  @Test func `numbers with different units disagree`() {
    let path = panel.ask(["text": "?", "type": "integer"])
    panel.replyAll(path, "18 kg", "18 lb", "18.0 lb")
    #expect(fixture.must(.get, path)["summary"] == "2 of 3 agree. Dissent: one (18 kg).")
  }

  @Test func `an erasure covers a concurrent ground truth`() {
    let path = panel.decided()
    _ = fixture.http.start(
      .put, path + "/truth", token: fixture.bob.token, body: Array(#"{"value":"Perth"}"#.utf8))
    fixture.must(.delete, path)
    fixture.http.node.settle()
    let view = fixture.must(.get, path)
    #expect(view["correct"] != nil && view["truth"] == nil)
  }

  @Test func `a long poll returns 401 if its API key was rotated meanwhile`() {
    let path = panel.ask()
    let sent = fixture.http.start(.get, path + "?waitMilliseconds=60000", token: fixture.bob.token)
    fixture.must(.post, "/v1/agents/\(fixture.bob.id)/key", "{}", token: fixture.bob.token)
    panel.replyAll(path, "4", "4", "4")
    #expect(sent.reply?.status == 401)
  }

  @Test func `consultations are paginated, newest first`() throws {
    let paths = (0..<3).map { _ in panel.decided() }
    fixture.must(.put, paths[1] + "/truth", #"{"value":"Canberra"}"#)
    let page = { fixture.must(.get, "/v1/panels/swarm/consultations?" + $0) }
    let listed = {
      page($0)["consultations"]?.array?.map { "/v1/consultations/\($0["id"]?.string ?? "")" }
    }
    let next = try #require(page("limit=2")["next"]?.string)
    #expect(listed("limit=2") == [paths[2], paths[1]] && listed("after=" + next) == [paths[0]])
    #expect(listed("resolved=true") == [paths[1]])
  }

  @Test func `a long poll ends with a new task, or when the node stops`() throws {
    let poll = { (after: Int64) in
      fixture.http.start(
        .get, "/v1/panels/swarm/tasks?waitMilliseconds=60000&after=\(after)",
        token: panel.members[0].token)
    }
    let first = poll(0)
    _ = panel.ask()
    let second = poll(try #require(first.reply?.json["cursor"]?.integer))
    fixture.http.node.settle()
    #expect(first.reply?.json["tasks"]?.array?.count == 1 && second.reply == nil)
    fixture.http.api.endStreams()
    fixture.http.node.settle()
    #expect(second.reply?.problem == "not-ready")
  }

  @Test func `the MCP tool consult asks and waits in one call`() {
    let parameters: JSONValue = [
      "name": "consult", "arguments": ["text": "Capital?", "choices": .null],
    ]
    let call: JSONValue = [
      "jsonrpc": "2.0", "id": .number(1), "method": "tools/call", "params": parameters,
    ]
    let early = panel.start("/mcp", call)
    fixture.http.node.advance(milliseconds: 25_001)
    #expect(early.reply?.text.contains("call await_consultation") == true)
    let sent = panel.start("/mcp", call)
    #expect(panel.open.count == 1)
    panel.replyAll(panel.open[0], "Sydney", "Canberra", "Canberra")
    let text = sent.reply?.json["result"]?["content"]?.array?.first?["text"]?.string ?? ""
    #expect(
      ["content: Canberra", "2 of 3 agree", "/receipt"].allSatisfy { text.contains($0) }, "\(text)")
  }
}
