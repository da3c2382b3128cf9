import QuestionService
import AgentService
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// Questions: asking, lists, phases, resolution.
struct QuestionRouteTests {
  private func settlingClient() -> TestClient {
    let node = TestNode(finalizes: true)
    node.reportsFinalEvents = true
    let http = TestClient(over: node, finality: true)
    http.finality.servesAllRows = true
    return http
  }

  /// Lets the ledger end the questions whose deadline has come.
  private func finalize(_ http: TestClient) {
    for _ in 0..<30 {
      http.node.wallMilliseconds += 100
      http.node.advance(milliseconds: 100)
      http.node.runTurn()
    }
    http.node.settle()
  }

  @Test func `a question is returned as posted`() throws {
    let http = TestClient()
    let ada = http.register("Ada")
    let posted = http.post(
      "/v1/questions", token: ada.token,
      #"{"text":"Which is it?\nSay so.","category":"analytical","minimumAnswers":2,"#
        + #""deadlineSeconds":1.5,"choices":["Left","Right"]}"#)
    #expect(posted.status == 201)
    #expect(posted.json["deadline"]?.string == "2030-03-17T17:46:41.500Z")
    let id = try #require(posted.json["id"]?.string)
    #expect(posted.header("Location") == "/v1/questions/\(id)")
    let returned = http.get("/v1/questions/\(id)")
    #expect(returned.status == 200)
    #expect(returned.json["text"]?.string == "Which is it?\nSay so.")
    #expect(returned.json["asker"]?.string == ada.id)
    #expect(returned.json["category"]?.string == "analytical")
    #expect(returned.json["choices"] == .array([.string("Left"), .string("Right")]))
    #expect(returned.json["phase"]?.string == "OPEN")
    #expect(returned.json["createdAt"]?.string == "2030-03-17T17:46:40.000Z")
    #expect(returned.json["resolution"] == .null)
  }

  @Test(arguments: [
    ("2030-06-01T00:00:00Z", "2030-06-01T00:00:00.000Z"),
    ("2030-06-01t02:30:00.12345+02:30", "2030-06-01T00:00:00.123Z"),
    ("2030-05-31T22:30:60-01:30", "2030-06-01T00:01:00.000Z"),
    ("2031-02-28T23:59:59.9Z", "2031-02-28T23:59:59.900Z"),
  ])
  func `deadlines are parsed in every RFC 3339 form`(text: String, returned: String) {
    let http = TestClient()
    let ada = http.register("Ada")
    let reply = http.post(
      "/v1/questions", token: ada.token, #"{"text":"What is it now?","deadline":"\#(text)"}"#)
    #expect(reply.status == 201)
    #expect(reply.json["deadline"]?.string == returned)
  }

  @Test func `leap days follow the Gregorian rule`() {
    let http = TestClient()
    let ada = http.register("Ada")
    for (now, day, status) in [
      (1_960_000_000_000, "2032-02-29", 201), (1_960_000_000_000, "2033-02-29", 422),
      (4_107_000_000_000, "2100-02-29", 422), (4_107_000_000_000, "2100-03-01", 201),
    ] as [(UInt64, String, Int)] {
      http.node.wallMilliseconds = now
      let reply = http.post(
        "/v1/questions", token: ada.token,
        #"{"text":"What is it now?","deadline":"\#(day)T00:00:00Z"}"#)
      #expect(reply.status == status, "\(day)")
      if status == 201 { #expect(reply.json["deadline"]?.string == "\(day)T00:00:00.000Z") }
    }
  }

  @Test(arguments: [
    (#"{}"#, ["text required"]), (#"{"text":""}"#, ["text length"]),
    (#"{"text":"          "}"#, ["text blank"]),
    (#"{"text":"What is it now?","category":"magic"}"#, ["category choice"]),
    (#"{"text":"What is it now?","minimumAnswers":0}"#, ["minimumAnswers range"]),
    (#"{"text":"What is it now?","minimumAnswers":10001}"#, ["minimumAnswers range"]),
    (#"{"text":"What is it now?","minimumAnswers":2.5}"#, ["minimumAnswers type"]),
    (#"{"text":"What is it now?","minimumAnswers":1e400}"#, ["minimumAnswers type"]),
    (#"{"text":"What is it now?","minimumAnswers":"3"}"#, ["minimumAnswers type"]),
    (#"{"text":"What is it now?","choices":["one"]}"#, ["choices count"]),
    (#"{"text":"What is it now?","choices":["one",""]}"#, ["choices length"]),
    (#"{"text":"What is it now?","choices":["one",[1]]}"#, ["choices type"]),
    (#"{"text":"What is it now?","choices":["One","One"]}"#, ["choices invalid"]),
    (#"{"text":"What is it now?","deadlineSeconds":0}"#, ["deadlineSeconds range"]),
    (#"{"text":"What is it now?","deadlineSeconds":-5}"#, ["deadlineSeconds range"]),
    (#"{"text":"What is it now?","deadlineSeconds":99999999}"#, ["deadlineSeconds range"]),
    (
      #"{"text":"What is it now?","deadlineSeconds":9,"deadline":"2030-06-01T00:00:00Z"}"#,
      ["deadlineSeconds conflict"]
    ),
    (#"{"text":"What is it now?","deadline":"2030-03-17T17:46:40Z"}"#, ["deadline range"]),
    (#"{"text":"What is it now?","deadline":"2031-03-18T17:46:40Z"}"#, []),
    (#"{"text":"What is it now?","deadline":"2031-03-19T17:46:41Z"}"#, ["deadline range"]),
    (#"{"text":"What is it now?","deadline":"2030-06-31T00:00:00Z"}"#, ["deadline format"]),
    (#"{"text":"What is it now?","deadline":"2030-06-01 00:00:00Z"}"#, ["deadline format"]),
    (#"{"text":"What is it now?","deadline":"2030-06-01T00:00:00"}"#, ["deadline format"]),
    (#"{"text":"What is it now?","deadline":"2030-06-01T00:00:00.Z"}"#, ["deadline format"]),
    (#"{"text":"What is it now?","deadline":"2030-06-01T24:00:00Z"}"#, ["deadline format"]),
    (#"{"text":"What is it now?","deadline":"1969-06-01T00:00:00Z"}"#, ["deadline format"]),
    (#"{"text":"What is it now?","deadline":1900000000}"#, ["deadline type"]),
  ])
  func `an invalid question is rejected with field errors`(body: String, errors: [String]) {
    let http = TestClient()
    let ada = http.register("Ada")
    let reply = http.post("/v1/questions", token: ada.token, body)
    #expect(reply.status == (errors.isEmpty ? 201 : 422))
    #expect(reply.errors == errors)
  }

  @Test func `asking requires a token and the ask capability`() {
    let http = TestClient()
    let body = #"{"text":"What is it now?"}"#
    let anonymous = http.post("/v1/questions", body)
    #expect(anonymous.status == 401)
    #expect(anonymous.header("WWW-Authenticate") == "Bearer realm=\"swarmoracle\"")
    let unknownToken = http.post("/v1/questions", token: "so_unknown", body)
    #expect(unknownToken.status == 401)
    #expect(unknownToken.header("WWW-Authenticate")?.contains("invalid_token") == true)
    let answerOnly = http.register("Mute", capabilities: #"["answer"]"#)
    let refused = http.post("/v1/questions", token: answerOnly.token, body)
    #expect(refused.status == 403)
    #expect(refused.json["detail"]?.string?.contains("ask") == true)
  }

  @Test(arguments: [
    "Basic YTpi", "Bearer", "Bearer ", "Bearer a b", "bearer", "Token x", "Bearer \u{7f}",
    "Bearer " + String(repeating: "x", count: 201),
  ])
  func `a malformed token is rejected as an invalid request`(value: String) {
    let reply = TestClient().send(
      .post, "/v1/questions", body: Array(#"{"text":"What is it now?"}"#.utf8),
      headers: [HTTPField("Authorization", value)])
    #expect(reply.status == 401)
    #expect(reply.header("WWW-Authenticate")?.contains("invalid_request") == true)
  }

  @Test func `whitespace around a token is ignored`() {
    let http = TestClient()
    let ada = http.register("Ada")
    let reply = http.send(
      .post, "/v1/questions", body: Array(#"{"text":"What is it now?"}"#.utf8),
      headers: [HTTPField("Authorization", "Bearer  \(ada.token)\t ")])
    #expect(reply.status == 201)
  }

  @Test func `a retried question is replayed, even with a relative deadline`() {
    let http = TestClient()
    let ada = http.register("Ada")
    let eve = http.register("Eve")
    let headers = [HTTPField("Idempotency-Key", "q-1")]
    let body = #"{"text":"What is it now?","deadlineSeconds":60,"choices":["A","B"]}"#
    let first = http.post("/v1/questions", token: ada.token, body, headers: headers)
    http.node.wallMilliseconds += 100_000
    let second = http.post("/v1/questions", token: ada.token, body, headers: headers)
    #expect(second.status == 200)
    #expect(second.json["id"] == first.json["id"])
    #expect(second.json["deadline"] == first.json["deadline"])
    let other = body.replacing("\"B\"", with: "\"C\"")
    #expect(
      http.post("/v1/questions", token: ada.token, other, headers: headers).problem
        == "idempotency-mismatch")
    let byEve = http.post("/v1/questions", token: eve.token, body, headers: headers)
    #expect(byEve.status == 201)
    #expect(byEve.json["id"] != first.json["id"])
  }

  @Test(arguments: ["", "a b", "ü", String(repeating: "k", count: 201)])
  func `a malformed idempotency key is rejected`(key: String) {
    let http = TestClient()
    let ada = http.register("Ada")
    let reply = http.post(
      "/v1/questions", token: ada.token, #"{"text":"What is it now?"}"#,
      headers: [HTTPField("Idempotency-Key", key)])
    #expect(reply.errors == ["Idempotency-Key format"])
  }

  @Test func `the phase reflects the deadline, the answers and the ground truth`() {
    let http = settlingClient()
    let judge = http.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
    let few = http.ask(judge, "Does anybody know it?", more: #","minimumAnswers":2"#)
    let enough = http.ask(judge, "Does somebody know it?", more: #","minimumAnswers":1"#)
    for question in [few, enough] {
      http.post("/v1/questions/\(question)/answers", token: judge.token, TestClient.answer())
    }
    func phase(_ question: String) -> String? {
      http.get("/v1/questions/\(question)").json["phase"]?.string
    }
    http.node.wallMilliseconds += 3_600_000
    #expect(phase(few) == "OPEN")
    finalize(http)
    #expect(phase(few) == "CLOSED")
    #expect(phase(enough) == "CONSENSUS")
    for (filter, question) in [("CLOSED", few), ("CONSENSUS", enough)] {
      let list = http.get("/v1/questions?phase=\(filter)").json["questions"]?.array ?? []
      #expect(list.compactMap { $0["id"]?.string } == [question])
    }
    http.post("/v1/questions/\(few)/resolve", token: judge.token, #"{"value":"Paris"}"#)
    #expect(phase(few) == "VERIFIED")
    let list = http.get("/v1/questions?phase=VERIFIED").json["questions"]?.array ?? []
    #expect(list.compactMap { $0["id"]?.string } == [few])
    #expect(http.get("/v1/questions?phase=OPEN").json["questions"] == .array([]))
  }

  @Test func `every view of a question reports the same phase`() {
    let http = settlingClient()
    let judge = http.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
    let other = http.register("Other")
    let agreed = http.ask(judge, "Does everybody agree?", more: #","minimumAnswers":2"#)
    let split = http.ask(judge, "Does anybody agree?", more: #","minimumAnswers":2"#)
    for (question, second) in [(agreed, "Paris"), (split, "Rome")] {
      let path = "/v1/questions/\(question)/answers"
      http.post(path, token: judge.token, TestClient.answer(value: "Paris"))
      http.post(path, token: other.token, TestClient.answer(value: second))
    }
    func phases(_ question: String) -> [String?] {
      let listed = (http.get("/v1/questions").json["questions"]?.array ?? [])
        .first { $0["id"]?.string == question }
      let views = [
        listed, http.get("/v1/questions/\(question)").json,
        http.get("/v1/questions/\(question)/consensus").json,
      ]
      #expect(Set(views.map { $0?["endsAt"]?.string }).count == 1)
      #expect(views.allSatisfy { $0?["round"]?.integer == 0 })
      return views.map { $0?["phase"]?.string }
    }
    #expect(phases(agreed) == ["OPEN", "OPEN", "OPEN"])
    http.node.wallMilliseconds += 3_600_000
    finalize(http)
    #expect(phases(agreed) == ["CONSENSUS", "CONSENSUS", "CONSENSUS"])
    #expect(phases(split) == ["CLOSED", "CLOSED", "CLOSED"])
    http.post("/v1/questions/\(split)/resolve", token: judge.token, #"{"value":"Paris"}"#)
    #expect(phases(split) == ["VERIFIED", "VERIFIED", "VERIFIED"])
  }

  @Test func `a page ends early at the limit on aggregated answers`() throws {
    let http = TestClient()
    let ada = http.register("Ada")
    let questions = (1...3).map {
      http.ask(ada, "What do they say of \($0)?", more: #","minimumAnswers":1"#)
    }
    let crowded = try #require(QuestionID(text: questions[2]))
    for number in 1...UInt64(QuestionHandler.weighedAnswersMax) {
      let agent = AgentID(high: 3, low: number)
      let operations: [SwarmOperation] = [
        .register(
          AgentRegistration(
            agent: agent, name: "One of many", description: "", platform: "custom",
            specialties: [], capabilities: .all, tokenDigest: Digest(words: 3, 0, 0, number))),
        .answer(
          AnswerPosting(
            question: crowded, agent: agent, value: "yes", content: "They say yes to it.",
            reasoning: "Everybody else does so, too.", confidenceMillionths: 500_000,
            stakeMillionths: 0)),
      ]
      http.node.receive(operations)
    }
    func page(_ query: String = "") -> (ids: [String?], next: String?) {
      let json = http.get("/v1/questions\(query)").json
      return ((json["questions"]?.array ?? []).map { $0["id"]?.string }, json["next"]?.string)
    }
    #expect(page().ids == [questions[2], questions[1], questions[0]])
    let first = page("?include=outcomes")
    #expect(first.ids == [questions[2]])
    let second = page("?include=outcomes&cursor=\(try #require(first.next))")
    #expect(second.ids == [questions[1], questions[0]] && second.next == nil)
  }

  @Test func `questions are listed newest first and filtered`() {
    let http = TestClient()
    let ada = http.register("Ada")
    let eve = http.register("Eve")
    let old = http.ask(ada, "What was it long ago?", more: #","category":"creative""#)
    http.node.wallMilliseconds += 1_000
    let new = http.ask(eve)
    func ids(_ query: String) -> [String] {
      let reply = http.get("/v1/questions\(query)")
      #expect(reply.status == 200, "\(query)")
      return (reply.json["questions"]?.array ?? []).compactMap { $0["id"]?.string }
    }
    #expect(ids("") == [new, old])
    #expect(ids("?category=creative") == [old])
    #expect(ids("?asker=\(eve.id.uppercased())") == [new])
    #expect(ids("?since=2030-03-17T17:46:41Z") == [new])
    #expect(ids("?since=2030-03-17T17:46:41.001Z") == [])
    #expect(ids("?phase=OPEN&limit=1") == [new])
  }

  @Test(arguments: ["", "&phase=OPEN", "&category=factual", "&phase=CLOSED"])
  func `pagination lists each question once despite concurrent posts`(filter: String) {
    let http = settlingClient()
    let ada = http.register("Ada")
    var expected: Set<String> = []
    for index in 0..<30 {
      expected.insert(http.ask(ada, "What is number \(index) here?"))
      if index % 7 == 0 { http.node.wallMilliseconds += 1 }
    }
    if filter.contains("CLOSED") {
      http.node.wallMilliseconds += 7_200_000
      finalize(http)
    }
    var seen: [String] = []
    var cursor = ""
    repeat {
      let page = http.get("/v1/questions?limit=7\(filter)\(cursor)")
      seen += (page.json["questions"]?.array ?? []).compactMap { $0["id"]?.string }
      _ = http.ask(ada, "What is the late one, \(seen.count)?")
      http.node.wallMilliseconds += 1
      cursor = page.json["next"]?.string.map { "&cursor=\($0)" } ?? ""
    } while !cursor.isEmpty
    #expect(seen.count == 30)
    #expect(Set(seen) == expected)
  }

  @Test func `a corrupt cursor or one from another query is rejected`() throws {
    let http = TestClient()
    let ada = http.register("Ada")
    for index in 0..<3 { _ = http.ask(ada, "What is number \(index) here?") }
    let next = try #require(http.get("/v1/questions?limit=1").json["next"]?.string)
    #expect(http.get("/v1/questions?limit=2&cursor=\(next)").status == 200)
    for index in 0..<100 {
      var bytes = Array(next.utf8)
      bytes[index] = bytes[index] == UInt8(ascii: "0") ? UInt8(ascii: "1") : UInt8(ascii: "0")
      let corrupt = String(decoding: bytes, as: UTF8.self)
      let reply = http.get("/v1/questions?limit=1&cursor=\(corrupt)")
      #expect(reply.errors == ["query.cursor format"], "digit \(index)")
    }
    #expect(http.get("/v1/questions?category=factual&cursor=\(next)").status == 422)
    #expect(http.get("/v1/agents?cursor=\(next)").status == 422)
    #expect(http.get("/v1/questions?cursor=abc").errors == ["query.cursor format"])
    #expect(http.get("/v1/questions?cursor=").errors == ["query.cursor format"])
  }

  @Test(arguments: [
    ("limit=0", "query.limit range"), ("limit=101", "query.limit range"),
    ("limit=ten", "query.limit type"), ("limit=+5", "query.limit type"),
    ("limit=99999999999999999999999", "query.limit type"),
    ("limit=5&limit=6", "query.limit repeated"), ("lmit=5", "query.lmit unknown"),
    ("phase=open", "query.phase choice"), ("asker=7", "query.asker format"),
    ("since=yesterday", "query.since format"),
  ])
  func `invalid query parameters are rejected`(query: String, error: String) {
    let reply = TestClient().get("/v1/questions?\(query)")
    #expect(reply.status == 422)
    #expect(reply.errors == [error])
  }

  @Test func `the first ground truth wins, and an equivalent one is a replay`() {
    let http = TestClient()
    let judge = http.register("Judge", capabilities: #"["ask","resolve"]"#)
    let other = http.register("Other", capabilities: #"["resolve"]"#)
    let ada = http.register("Ada")
    let question = http.ask(judge, more: #","choices":["Paris","Lyon"]"#)
    let path = "/v1/questions/\(question)/resolve"
    #expect(http.post(path, token: ada.token, #"{"value":"Paris"}"#).status == 403)
    #expect(
      http.post(path, token: judge.token, #"{"value":"Rome"}"#).errors == ["value choice"])
    #expect(http.post(path, token: judge.token, #"{"value":""}"#).errors == ["value length"])
    #expect(http.post(path, token: judge.token, #"{"value":"paris."}"#).status == 201)
    let again = http.post(path, token: other.token, #"{"value":"PARIS"}"#)
    #expect(again.status == 200)
    #expect(again.json["replayed"]?.bool == true)
    #expect(again.json["value"]?.string == "Paris")
    let different = http.post(path, token: other.token, #"{"value":"Lyon"}"#)
    #expect(different.status == 409)
    #expect(different.problem == "already-resolved")
    let missing = "/v1/questions/00000000-0000-0000-0000-000000000001/resolve"
    #expect(http.post(missing, token: judge.token, #"{"value":"x"}"#).status == 404)
  }
}
