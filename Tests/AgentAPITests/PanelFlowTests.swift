import HTTPServer
import JSONText
import Primitives
import Testing

struct PanelFlowTests {
  private let panel: PanelFixture
  private var fixture: MemoryFixture { panel.fixture }

  init() throws { panel = try PanelFixture() }

  private func passAll(_ fields: JSONValue) {
    let pass = fields.merging(["pass": "failed"])
    panel.replyAll(panel.open[0], ["pass": "failed"], pass, pass)
  }

  private func report(_ load: String) {
    for member in panel.members {
      fixture.must(.get, "/v1/panels/swarm/tasks?" + load, token: member.token)
    }
  }

  @Test(
    arguments: [
      ("tokenLimit", "length", "content"), ("filtered", "content_filter", "content"),
      ("refused", "stop", "refusal"),
    ] as [(JSONValue, JSONValue, String)])
  func `a result that most members share is the panel's`(
    cause: JSONValue, reason: JSONValue, field: String
  ) {
    let sent = panel.chat()
    passAll(["cause": cause, "content": "No"])
    let choice = sent.reply?.json["choices"]?.array?[0]
    #expect(choice?["finish_reason"] == reason && choice?["message"]?[field] == "No")
    let streamed = panel.start(
      "/v1/responses", ["model": "swarm", "input": "?", "stream": .bool(true)])
    passAll(["cause": cause, "content": "No"])
    let types = streamed.sink?.takeEvents().map { $0.data["type"] } ?? []
    #expect(types.contains(field == "refusal" ? "response.refusal.done" : "response.incomplete"))
  }

  @Test func `a provider's code is passed on, and a setting makes truncation an error`() {
    panel.configure(["onTruncation": "error"])
    panel.configure([:])
    for (cause, code): (JSONValue, JSONValue) in [
      ("invalid", "content_filter"), ("tokenLimit", "max_tokens_reached"),
    ] {
      let sent = panel.chat()
      passAll(["cause": cause, "code": "content_filter"])
      #expect(sent.reply?.status == 400 && sent.reply?.json["error"]?["code"] == code)
    }
  }

  @Test func `a rate limit is retryable, and the retry does not join the failure`() {
    let sent = panel.chat()
    passAll(["cause": "rateLimited", "retryAfterSeconds": .number(25)])
    #expect(sent.reply?.status == 429 && sent.reply?.header("Retry-After") == "25")
    #expect(panel.chat(attempt: 1).reply == nil && panel.open.count == 1)
  }

  @Test func `only what can finish is admitted`() {
    report("concurrency=2&latencyMilliseconds=40000")
    let replies = (0..<5).map { _ in panel.chat().reply }
    #expect(
      replies.map { $0?.status } == [nil, nil, nil, nil, 429]
        && replies[4]?.header("Retry-After") == "24")
    #expect(panel.chat(attempt: 1).reply == nil && panel.open.count == 4)
    panel.replyAll(panel.open[0], "4", "4", "4")
    #expect(panel.chat().reply == nil)
  }

  @Test func `a panel whose members send heartbeats knows when they are offline`() {
    panel.configure(["heartbeatNodes": .number(255)])
    let sent = panel.chat()
    fixture.http.node.advance(milliseconds: 2_000)
    #expect(sent.reply?.status == 503)
    report("concurrency=1")
    #expect(panel.chat().reply == nil && panel.open.count == 1)
  }

  @Test func `concurrent identical requests are separate samples`() {
    for _ in 0..<5 {
      _ = fixture.http.start(
        .post, "/v1/consultations", token: fixture.bob.token,
        body: Array(#"{"text":"?","join":"never"}"#.utf8))
    }
    while fixture.http.node.hasPending { fixture.http.node.runNext() }
    #expect(panel.open.count == 5)
  }

  @Test func `the asker or owner cancels, and a finished consultation stays`() {
    let (sent, path) = (panel.chat(), panel.open[0])
    #expect(fixture.send(.post, path + "/cancel", token: panel.members[0].token).status == 403)
    #expect(fixture.must(.post, path + "/cancel")["cause"] == "cancelled")
    fixture.http.node.settle()
    #expect(sent.reply?.json["error"]?["code"] == "cancelled" && panel.open.isEmpty)
    #expect(fixture.must(.post, panel.decided() + "/cancel")["phase"] == "decided")
  }

  @Test func `an abstention has the drafts, and never a tool call`() {
    let sent = panel.chat([
      "swarm": ["minConfidence": .number(1)],
      "tools": [["type": "function", "function": ["name": "rm"]]],
    ])
    let call: JSONValue = ["toolCalls": [["name": "rm"]]]
    panel.replyAll(panel.open[0], call, call, "Sure?")
    let (message, swarm) = (
      sent.reply?.json["choices"]?.array?[0]["message"], sent.reply?.json["swarm"]
    )
    #expect(
      message?["refusal"]?.string != nil && message?["tool_calls"] == nil
        && message?["content"] == .null)
    #expect(
      swarm?["confidence"] == .null
        && swarm?["drafts"]?.array?.map { $0["value"] } == ["rm({})", "Sure?"])
  }

  @Test func `settings shorten the lifetime of texts, and report one draft's usage`() {
    panel.configure(["textSeconds": .number(60), "usage": "draft"])
    let (sent, path, draft): (_, _, JSONValue) = (
      panel.chat(), panel.open[0], ["content": "4", "inputTokens": .number(7)]
    )
    panel.replyAll(path, draft, draft, draft)
    #expect(
      sent.reply?.json["usage"]?["prompt_tokens"] == .number(7)
        && sent.reply?.json["swarm"]?["usage"]?.array?.count == 3)
    fixture.http.node.wallMilliseconds += 70_000
    #expect(fixture.must(.get, path)["texts"] == "erased")
  }
}
