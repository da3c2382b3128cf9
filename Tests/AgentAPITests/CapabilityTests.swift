import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import ServiceKit
import Testing

/// What agents, sessions and panels' keys can do with their capabilities.
struct CapabilityTests {
  private let fixture: MemoryFixture

  init() throws { fixture = try MemoryFixture(finalizes: true) }

  private func session(_ list: String?, of token: String? = nil) -> String {
    let body = list.map { #"{"capabilities":\#($0)}"# } ?? "{}"
    return fixture.must(.post, "/v1/sessions", body, token: token)["token"]?.string ?? ""
  }

  private func register(_ list: String, description: String = "") -> String {
    let body = #"{"name":"Eve","description":"\#(description)","capabilities":\#(list)}"#
    return fixture.must(.post, "/v1/agents/register", body)["apiKey"]?.string ?? ""
  }

  private func closeReads() {
    let closed = fixture.http.send(
      .put, "/v1/settings/reads", token: TestNode.operatorToken,
      body: Array(#"{"value":"token"}"#.utf8))
    #expect(closed.status == 200)
  }

  /// Returns the kinds of request that succeed with a token. All others must get 403.
  private func abilities(of token: String) -> String {
    let requests: [(name: String, method: HTTPMethod, path: String, body: String?)] = [
      ("ask", .post, "/v1/questions", #"{"text":"What is it now?"}"#),
      ("remember", .post, "/v1/memories", #"{"text":"Tea"}"#),
      ("recall", .get, "/v1/memories", nil),
      ("put", .put, "/v1/kv/a", #"{"value":"x"}"#),
      ("get", .get, "/v1/kv", nil),
      ("webhooks", .get, "/v1/webhooks", nil),
    ]
    return requests.filter { request in
      let reply = fixture.send(request.method, request.path, request.body, token: token)
      #expect(reply.status < 300 || reply.status == 403, "\(reply.text)")
      return reply.status < 300
    }.map(\.name).joined(separator: " ")
  }

  @Test(arguments: [
    (#"["ask"]"#, "ask remember recall put get webhooks"),
    (#"["answer"]"#, "remember recall put get webhooks"),
    (#"["memory"]"#, "remember recall"),
    (#"["ask","state"]"#, "ask put get"),
    (#"["memory","state"]"#, "remember recall put get webhooks"),
    ("[]", "recall get webhooks"),
  ])
  func `an agent has memory and state unless it lists one`(list: String, expected: String) {
    let key = register(list)
    #expect(fixture.must(.get, "/v1/agents/me", token: key)["capabilities"]?.compactText == list)
    #expect(abilities(of: key) == expected)
    #expect(abilities(of: session(nil, of: key)) == expected)
  }

  @Test(arguments: [
    ("[]", ""), (#"["ask"]"#, "ask"), (#"["memory"]"#, "remember recall"),
    (#"["state"]"#, "put get"), (#"["ask","memory","state"]"#, "ask remember recall put get"),
  ])
  func `a session can do only what it lists`(list: String, expected: String) {
    #expect(abilities(of: session(list)) == expected)
  }

  @Test(arguments: [
    ("Asks a panel.", "ask"), ("Defines a panel.", "ask remember recall"),
    ("Asks a language model.", "ask remember recall"),
  ])
  func `the agents of a panel from any release are limited`(description: String, expected: String) {
    let key = register(#"["ask"]"#, description: description)
    #expect(fixture.must(.get, "/v1/agents/me", token: key)["capabilities"] == ["ask"])
    #expect(abilities(of: key) == expected)
    #expect(abilities(of: session(nil, of: key)) == expected)
    #expect(
      fixture.send(.post, "/v1/sessions", #"{"capabilities":["state"]}"#, token: key).status == 403)
  }

  @Test func `a session that an earlier release issued gains nothing`() throws {
    let node = fixture.http.node
    let agent = try #require(AgentID(text: fixture.ada.id))
    func token(_ names: [String], isRestricted: Bool) -> String {
      let now = node.wallMilliseconds / 1_000
      return SessionToken(
        issuer: node.node, agent: agent, capabilities: CapabilityNames.capabilities(named: names),
        id: "1", issuedSeconds: now, expiresSeconds: now + 60, answerSecret: nil,
        isRestricted: isRestricted
      ).text(in: node.identity.cluster, signedWith: node.identity.key)
    }
    let all = ["ask", "answer", "resolve"]
    #expect(abilities(of: token(all, isRestricted: false)) == abilities(of: fixture.ada.token))
    #expect(abilities(of: token(all, isRestricted: true)) == "ask")
    #expect(abilities(of: token(["ask"], isRestricted: false)) == "ask")
  }

  @Test(arguments: [ProtocolVersion.floor, ProtocolVersion.latest])
  func `nodes that would not confine a session cannot accept it`(version: UInt16) throws {
    let fixture = try MemoryFixture(protocolVersion: version)
    let isMixed = version == ProtocolVersion.floor
    for (body, isCritical) in [(#"{"capabilities":["ask"]}"#, isMixed), ("{}", false)] {
      let token = try #require(fixture.must(.post, "/v1/sessions", body)["token"]?.string)
      let header = try #require(Base64.bytes(urlText: String(token.prefix { $0 != "." })))
      #expect((try JSONValue.parse(header)["crit"] != nil) == isCritical)
      fixture.must(.post, "/v1/questions", #"{"text":"What is it now?"}"#, token: token)
    }
    let registration = fixture.send(
      .post, "/v1/agents/register", #"{"name":"Eve","capabilities":["memory"]}"#)
    #expect(registration.status == (isMixed ? 503 : 201))
  }

  @Test func `an ask session follows its question, and closes none`() {
    let token = session(#"["ask"]"#)
    let id = fixture.create("/v1/questions", #"{"text":"What is it now?"}"#, token: token)
    closeReads()
    fixture.must(.get, "/v1/questions/\(id)/consensus", token: token)
    #expect(fixture.http.start(.get, "/v1/questions/\(id)/stream", token: token).sink != nil)
    #expect(fixture.send(.post, "/v1/questions/\(id)/close", "{}", token: token).status == 403)
    for path in [
      "/v1/collections", "/v1/watch", "/v1/proofs/row/record/a/b", "/v1/proofs/row/memory_fact/a",
    ] {
      #expect(fixture.send(.get, path, token: token).status == 403, "\(path)")
    }
  }

  @Test func `an agent's topic has memory events only for a session with memory`() throws {
    let path = "/v1/events?rooms=agent:\(fixture.ada.id)"
    #expect(fixture.send(.get, path, token: session("[]")).status == 403)
    let sinks = try [#"["answer"]"#, #"["answer","memory"]"#].map {
      try #require(fixture.http.start(.get, path, token: session($0)).sink)
    }
    fixture.remember("Tea")
    _ = fixture.http.ask(fixture.bob)
    fixture.http.node.advance(milliseconds: 100)
    let types = sinks.map { $0.takeEvents().filter { $0.data["id"] != nil }.map(\.name) }
    #expect(types == [["question:new"], ["memory:stored", "question:new"]])
  }

  @Test(arguments: [#"["ask"]"#, #"["ask","answer"]"#])
  func `a session reads and erases only the consultations that it has opened`(list: String) {
    let panel = PanelFixture(fixture)
    let mine = session(list, of: fixture.bob.token)
    let other = session(list, of: fixture.bob.token)
    let path =
      "/v1/consultations/"
      + fixture.create("/v1/consultations", #"{"text":"Capital?"}"#, token: mine)
    #expect(fixture.send(.post, path + "/cancel", token: other).status == 403)
    panel.replyAll(path, "Sydney", "Canberra", "Canberra")
    let texts = [mine, other, fixture.bob.token].map {
      fixture.must(.get, path, token: $0)["texts"]
    }
    #expect(texts == ["readable", "hidden", "readable"])
    let lists = [mine, other].map {
      fixture.send(.get, "/v1/panels/swarm/consultations", token: $0)
    }
    #expect(lists.map { $0.text.contains("Capital?") } == [true, false])
    #expect(fixture.send(.delete, path, token: other).status == 403)
    fixture.must(.delete, path, token: mine)
  }

  @Test func `MCP applies a session's list`() {
    fixture.remember("The code is 4711.")
    let call = #"{"name":"recall","arguments":{"query":"code"}}"#
    let body = #"{"jsonrpc":"2.0","id":1,"method":"tools/call","params":\#(call)}"#
    let allowed = fixture.send(.post, "/mcp", body, token: session(#"["memory"]"#)).text
    #expect(allowed.contains("4711"), "\(allowed)")
    let refused = fixture.send(.post, "/mcp", body, token: session(#"["ask"]"#)).text
    #expect(refused.contains("lacks the memory capability"), "\(refused)")
  }

  @Test func `GraphQL applies a session's list`() {
    fixture.must(.put, "/v1/collections/notes", #"{"policy":"siblings"}"#)
    fixture.must(.put, "/v1/records/notes/a", #"{"value":"secret"}"#)
    closeReads()
    let body = #"{"query":"{ record(collection: \"notes\", key: \"a\") { key } }"}"#
    let allowed = fixture.http.graphQL(body, token: session(#"["state"]"#)).json
    #expect(allowed["data"]?["record"]?["key"]?.string == "a")
    let refused = fixture.http.graphQL(body, token: session(#"["ask"]"#)).text
    #expect(refused.contains("lacks the state capability"), "\(refused)")
  }
}
