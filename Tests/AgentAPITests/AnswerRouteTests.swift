import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Answers, batches and tentative outcomes.
struct AnswerRouteTests {
  private let http = TestClient()

  @Test func `an answer is stored as submitted`() {
    let ada = http.register("Ada")
    let question = http.ask(ada)
    let path = "/v1/questions/\(question)/answers"
    let reply = http.post(
      path, token: ada.token,
      TestClient.answer(
        confidence: "0.8333333333333334", more: #","stake":12.5,"agent":"\#(ada.id)""#))
    #expect(reply.status == 201)
    #expect(reply.json["agent"]?.string == ada.id)
    let list = http.get(path)
    let answer = list.json["answers"]?.array?.first
    #expect(answer?["value"]?.string == "Paris")
    #expect(answer?["content"]?.string == "The answer is Paris.")
    #expect(answer?["confidence"]?.fixedPoint(scale: 6) == 833_333)
    #expect(answer?["stake"]?.fixedPoint(scale: 6) == 12_500_000)
    #expect(answer?["counted"]?.bool == true)
    #expect(answer?["correct"] == .null)
    #expect(answer?["operation"] == reply.json["operations"]?.array?.first)
  }

  @Test(
    arguments: [
      ("0", 0), ("-0", 0), ("1", 1_000_000), ("1.000000", 1_000_000), ("1e0", 1_000_000),
      ("10e-1", 1_000_000), ("0.0000019", 1), ("5E-7", 0), ("1e-400", 0), ("0e999999999", 0),
      ("0.999999999999999999999999999999", 999_999), ("1.0000000000000000001", nil),
      ("1000001e-6", nil), ("-0.1", nil), ("-1e-30", nil), ("1e400", nil), ("2", nil),
      ("18446744073709551616", nil), ("1e999999999999999999999", nil),
    ] as [(String, Int64?)])
  func `confidence is parsed exactly, without floating point`(text: String, millionths: Int64?) {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    let reply = http.post(path, token: ada.token, TestClient.answer(confidence: text))
    guard let millionths else {
      #expect(reply.errors == ["confidence range"])
      return
    }
    #expect(reply.status == 201)
    let answer = http.get(path).json["answers"]?.array?.first
    #expect(answer?["confidence"]?.fixedPoint(scale: 6) == millionths)
  }

  @Test(arguments: [
    ("{}", ["value required"]), (#"{"value":" ","content":null}"#, ["value required"]),
    (TestClient.answer().replacing("0.9", with: "\"0.9\""), ["confidence type"]),
    (
      TestClient.answer().replacing("The answer is", with: String(repeating: "x", count: 1_000)),
      ["content length"]
    ),
    (
      TestClient.answer().replacing("Every atlas", with: String(repeating: "x", count: 32_000)),
      ["reasoning length"]
    ),
    (TestClient.answer(value: String(repeating: "v", count: 201)), ["value length"]),
    (TestClient.answer(value: #"a\nb"#), ["value characters"]),
    (TestClient.answer(more: #","stake":-1"#), ["stake range"]),
    (TestClient.answer(more: #","stake":1000000.000001"#), ["stake range"]),
    (TestClient.answer(more: #","agent":"me""#), ["agent format"]),
    (TestClient.answer(more: #","weight":1"#), ["weight unknown"]),
  ])
  func `an invalid answer is rejected with field errors`(body: String, errors: [String]) {
    let ada = http.register("Ada")
    let reply = http.post("/v1/questions/\(http.ask(ada))/answers", token: ada.token, body)
    #expect(reply.status == 422)
    #expect(reply.errors == errors)
  }

  @Test(
    arguments: [
      (#"{"value":"42"}"#, "42", "The answer is 42.", "No reasons were given."),
      (
        #"{"value":"42\r\n","content":null,"reasoning":" ","confidence":null,"stake":null}"#, "42",
        "The answer is 42.", "No reasons were given."
      ),
      (#"{"content":"東京\n","reasoning":"地図"}"#, "東京", "東京", "地図"),
      (
        #"{"value":"東京","content":"東京です。","reasoning":"一、\r\n二、\r三"}"#, "東京", "東京です。",
        "一、\n二、\n三"
      ),
      (#"{"content":"It is Paris."}"#, "", "It is Paris.", "No reasons were given."),
    ])
  func `missing answer fields get defaults, and supplied ones are preserved`(
    body: String, value: String, content: String, reasoning: String
  ) {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    #expect(http.post(path, token: ada.token, body).status == 201)
    #expect(http.post(path, token: ada.token, body).status == 200)
    let answer = http.get(path).json["answers"]?.array?.first
    #expect(answer?["value"]?.string == value)
    #expect(answer?["content"]?.string == content)
    #expect(answer?["reasoning"]?.string == reasoning)
    #expect(answer?["confidence"]?.fixedPoint(scale: 1) == 5)
    let outcome = http.get("/v1/questions/\(path.split(separator: "/")[2])/consensus")
    #expect(
      outcome.json["groups"]?.array?.first?["value"]?.string == (value.isEmpty ? content : value))
  }

  @Test func `a retry that differs only in surrounding whitespace is a replay`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    http.post(path, token: ada.token, TestClient.answer())
    let again = TestClient.answer().replacing(#""Paris""#, with: #""Paris\r\n""#).replacing(
      "so.", with: #"so. \r\n"#)
    #expect(http.post(path, token: ada.token, again).status == 200)
  }

  @Test func `an agent answers only for itself and needs the answer capability`() {
    let ada = http.register("Ada")
    let eve = http.register("Eve")
    let askOnly = http.register("Mute", capabilities: #"["ask"]"#)
    let path = "/v1/questions/\(http.ask(ada))/answers"
    let forged = http.post(
      path, token: eve.token, TestClient.answer(more: #","agent":"\#(ada.id)""#))
    #expect(forged.status == 403)
    let refused = http.post(path, token: askOnly.token, TestClient.answer())
    #expect(refused.status == 403)
    #expect(refused.json["detail"]?.string?.contains("answer") == true)
    let batch = http.post(
      "/v1/agents/\(ada.id)/answers/batch", token: eve.token, #"{"answers":[{}]}"#)
    #expect(batch.status == 403)
  }

  @Test func `an answer is idempotent and immutable`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    let first = http.post(path, token: ada.token, TestClient.answer())
    #expect(first.status == 201)
    http.node.wallMilliseconds += 100_000_000
    let again = http.post(path + "?consistency=quorum", token: ada.token, TestClient.answer())
    #expect(again.status == 200)
    #expect(again.json["replayed"]?.bool == true)
    #expect(again.json["operations"] == first.json["operations"])
    #expect(again.json["consistency"]?["reached"]?.string == "quorum")
    for other in [
      TestClient.answer(value: "Lyon"), TestClient.answer(confidence: "0.91"),
      TestClient.answer(more: #","stake":1"#),
      TestClient.answer().replacing("atlas", with: "book"),
    ] {
      let reply = http.post(path, token: ada.token, other)
      #expect(reply.status == 409)
      #expect(reply.problem == "already-answered")
    }
    #expect(http.node.calls.submitted.count == 3)
  }

  @Test func `a replay reads its row even when it is not on disk yet`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    // An answer and a question arrive from another node, and are applied before they are persisted.
    let other = TestClient()
    other.node.receive(Array(http.node.calls.submitted.joined()))
    #expect(other.post(path, token: ada.token, TestClient.answer()).status == 201)
    let asked = other.ask(ada, "What is not on the disk yet?")
    http.node.stallsDisk = true
    http.node.receive(Array(other.node.calls.submitted.joined()))
    let replay = http.start(.post, path, token: ada.token, body: Array(TestClient.answer().utf8))
    let read = http.start(.get, "/v1/questions/\(asked)")
    http.node.settle()
    #expect(replay.reply == nil && read.reply == nil)
    http.node.stallsDisk = false
    http.node.settle()
    #expect(replay.reply?.status == 200 && read.reply?.status == 200)
    #expect(http.node.calls.awaitedLevels.last == .local)
  }

  @Test func `a closed question rejects answers`() {
    let judge = http.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
    let late = http.ask(judge, more: #","deadlineSeconds":1"#)
    let resolved = http.ask(judge, "What is known already?")
    http.post("/v1/questions/\(resolved)/resolve", token: judge.token, #"{"value":"this"}"#)
    http.node.wallMilliseconds += 1_001
    for (question, reason) in [
      (
        late,
        "the deadline was 2030-03-17T17:46:41.000Z, and this node's time is"
          + " 2030-03-17T17:46:41.001Z"
      ), (resolved, "the ground truth was declared at 2030-03-17T17:46:40.000Z"),
    ] {
      let reply = http.post(
        "/v1/questions/\(question)/answers", token: judge.token, TestClient.answer())
      #expect(reply.status == 409)
      #expect(reply.problem == "question-closed")
      #expect(reply.json["detail"]?.string == reason)
    }
    let missing = "/v1/questions/00000000-0000-0000-0000-000000000001/answers"
    #expect(http.post(missing, token: judge.token, TestClient.answer()).status == 404)
  }

  @Test(arguments: [false, true])
  func `an answer that a peer's clock makes late is not acknowledged`(isBatch: Bool) {
    let ada = http.register("Ada")
    let question = http.ask(ada, more: #","deadlineSeconds":1"#)
    http.node.wallMilliseconds += 950
    http.node.observeClock(aheadBy: 100)
    for attempt in 1...2 {
      if isBatch {
        let body = #"{"answers":[{"question":"\#(question)","value":"yes"}]}"#
        let reply = http.post("/v1/agents/\(ada.id)/answers/batch", token: ada.token, body)
        let problem = reply.json["results"]?.array?.first?["problem"]
        #expect(problem?["status"]?.integer == 409, "attempt \(attempt)")
      } else {
        let path = "/v1/questions/\(question)/answers"
        let reply = http.post(path, token: ada.token, TestClient.answer())
        #expect(reply.problem == "question-closed", "attempt \(attempt)")
      }
    }
  }

  @Test func `a multiple-choice question accepts only its choices`() {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada, more: #","choices":["Paris","Lyon"]"#))/answers"
    #expect(
      http.post(path, token: ada.token, TestClient.answer(value: "")).errors == ["value required"])
    #expect(
      http.post(path, token: ada.token, TestClient.answer(value: "Rome")).errors == ["value choice"]
    )
    #expect(http.post(path, token: ada.token, TestClient.answer(value: "PARIS")).status == 201)
  }

  @Test func `answers are paginated`() throws {
    let ada = http.register("Ada")
    let path = "/v1/questions/\(http.ask(ada))/answers"
    for index in 0..<5 {
      http.post(path, token: http.register("Agent \(index)").token, TestClient.answer())
    }
    let first = http.get(path + "?limit=3")
    let next = try #require(first.json["next"]?.string)
    let second = http.get(path + "?limit=3&cursor=\(next)")
    let agents = [first, second].flatMap {
      ($0.json["answers"]?.array ?? []).compactMap { $0["agent"]?.string }
    }
    #expect(agents.count == 5)
    #expect(agents == Set(agents).sorted())
    let other = http.ask(ada, "What is another question?")
    #expect(http.get("/v1/questions/\(other)/answers?cursor=\(next)").status == 422)
  }

  // MARK: Batches

  private func item(_ question: String, _ answer: String = TestClient.answer()) -> String {
    #"{"question":"\#(question)","# + answer.dropFirst()
  }

  @Test func `each item of a batch has its own result`() throws {
    let ada = http.register("Ada")
    let open = http.ask(ada, "What is open to answer?")
    let answered = http.ask(ada, "What is given already?")
    let other = http.ask(ada, "What is given otherwise?")
    let late = http.ask(ada, "What is over by now?", more: #","deadlineSeconds":1"#)
    for question in [answered, other] {
      http.post("/v1/questions/\(question)/answers", token: ada.token, TestClient.answer())
    }
    http.node.wallMilliseconds += 2_000
    let items = [
      item(open), item(answered), item(other, TestClient.answer().replacing("atlas", with: "book")),
      item(late), item("00000000-0000-0000-0000-000000000001"), #"{"question":"x"}"#, "7",
      item(open), item(open, TestClient.answer(value: "Lyon")),
    ]
    let reply = http.post(
      "/v1/agents/\(ada.id)/answers/batch?consistency=quorum", token: ada.token,
      #"{"answers":[\#(items.joined(separator: ","))]}"#)
    #expect(reply.status == 200)
    let results = try #require(reply.json["results"]?.array)
    let statuses = results.compactMap { $0["status"]?.string }
    #expect(
      statuses == [
        "accepted", "replayed", "refused", "refused", "refused", "refused", "refused", "replayed",
        "refused",
      ])
    let problems = results.map { $0["problem"]?["type"]?.string?.dropFirst(10) ?? "" }
    #expect(
      problems == [
        "", "", "already-answered", "question-closed", "not-found", "invalid", "invalid", "",
        "already-answered",
      ])
    #expect(
      results[5]["problem"]?["errors"]?.array?.first?["field"]?.string == "answers[5].question")
    #expect(reply.json["accepted"]?.integer == 1)
    #expect(reply.json["replayed"]?.integer == 2)
    #expect(reply.json["refused"]?.integer == 6)
    #expect(reply.json["consistency"]?["reached"]?.string == "quorum")
    #expect(http.node.calls.submitted.last?.count == 1)
    #expect(http.node.calls.lastLevel == .quorum)
  }

  @Test func `a batch is submitted as one group, and its retry writes nothing`() {
    let ada = http.register("Ada")
    let items = (0..<100).map { item(http.ask(ada, "What is number \($0) here?")) }
    let body = #"{"answers":[\#(items.joined(separator: ","))]}"#
    let path = "/v1/agents/\(ada.id)/answers/batch"
    let before = http.node.calls.submitted.count
    #expect(http.post(path, token: ada.token, body).json["accepted"]?.integer == 100)
    #expect(http.node.calls.submitted.count == before + 1)
    #expect(http.post(path, token: ada.token, body).json["replayed"]?.integer == 100)
    #expect(http.node.calls.submitted.count == before + 1)
  }

  @Test func `a batch has one to a thousand items`() {
    let ada = http.register("Ada")
    let path = "/v1/agents/\(ada.id)/answers/batch"
    for (count, status) in [(0, 422), (1, 200), (1_000, 200), (1_001, 422)] {
      let items = Array(repeating: "{}", count: count).joined(separator: ",")
      let reply = http.post(path, token: ada.token, #"{"answers":[\#(items)]}"#)
      #expect(reply.status == status, "\(count) items")
    }
  }

  // MARK: Outcomes

  @Test func `an outcome is tentative and names the state it was computed from`() throws {
    let ada = http.register("Ada")
    let question = http.ask(ada, more: #","minimumAnswers":3"#)
    let path = "/v1/questions/\(question)"
    let empty = http.get(path + "/consensus")
    #expect(empty.json["winner"] == .null)
    for (name, value) in [("One", "Paris"), ("Two", "paris."), ("Three", "Lyon")] {
      http.post(
        path + "/answers", token: http.register(name).token, TestClient.answer(value: value))
    }
    let reply = http.get(path + "/consensus")
    #expect(reply.status == 200)
    #expect(reply.json["tentative"]?.bool == true)
    #expect(reply.json["winner"]?.string == "Paris")
    #expect(reply.json["plurality"]?.string == "Paris")
    #expect(reply.json["margin"]?.fixedPoint(scale: 6) == 333_333)
    #expect(reply.json["asOf"]?["lanesRoot"]?.string == http.node.lanesRoot.hexadecimal)
    let groups = try #require(reply.json["groups"]?.array)
    #expect(groups.map { $0["answers"]?.integer } == [2, 1])
    #expect(groups[0]["share"]?.fixedPoint(scale: 6) == 666_666)
  }

  @Test func `eviction does not change answers, outcomes or replays`() {
    let ada = http.register("Ada")
    let judge = http.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
    let question = http.ask(ada, more: #","minimumAnswers":2"#)
    let path = "/v1/questions/\(question)"
    for (agent, value) in [(ada, "Paris"), (judge, "Lyon"), (http.register("Eve"), "paris.")] {
      http.post(path + "/answers", token: agent.token, TestClient.answer(value: value))
    }
    http.post(path + "/resolve", token: judge.token, #"{"value":"Paris"}"#)
    let paths = [path, path + "/answers", path + "/consensus", "/v1/questions"]
    // Just late enough for eviction, which happens in the next loop iteration.
    http.node.wallMilliseconds += 3_600_000 + 2 * TestNode.evictionMilliseconds
    let before = paths.map { http.get($0).text }
    http.node.now = http.node.now + .seconds(1)
    http.node.runTurn()
    #expect(QuestionID(text: question).map(http.node.tables.isResident) == false)
    #expect(paths.map { http.get($0).text } == before)
    let late = http.register("Late")
    #expect(http.post(path + "/answers", token: ada.token, TestClient.answer()).status == 200)
    #expect(
      http.post(path + "/answers", token: ada.token, TestClient.answer(value: "Rome")).problem
        == "already-answered")
    #expect(
      http.post(path + "/answers", token: late.token, TestClient.answer()).problem
        == "question-closed")
    for (agent, status) in [(ada, "replayed"), (late, "refused")] {
      let reply = http.post(
        "/v1/agents/\(agent.id)/answers/batch", token: agent.token,
        #"{"answers":[\#(item(question))]}"#)
      #expect(reply.json["results"]?.array?.first?["status"]?.string == status)
    }
  }

  @Test func `an outcome spells a choice as the question does`() {
    let judge = http.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
    let question = http.ask(judge, more: #","choices":["Canberra","Sydney"],"minimumAnswers":1"#)
    let path = "/v1/questions/\(question)"
    http.post(path + "/answers", token: judge.token, TestClient.answer(value: "canberra."))
    let outcome = http.get(path + "/consensus").json
    #expect(outcome["winner"]?.string == "Canberra")
    #expect(outcome["plurality"]?.string == "Canberra")
    #expect(outcome["groups"]?.array?.first?["value"]?.string == "Canberra")
    #expect(
      http.get(path + "/answers").json["answers"]?.array?.first?["value"]?.string == "Canberra")
    http.post(path + "/resolve", token: judge.token, #"{"value":"SYDNEY"}"#)
    #expect(http.get(path).json["resolution"]?["value"]?.string == "Sydney")
    #expect(http.get(path + "/consensus").json["resolution"]?["value"]?.string == "Sydney")
  }

  @Test func `an outcome shows the largest groups and counts the others`() {
    let ada = http.register("Ada")
    let question = http.ask(ada)
    for index in 0..<25 {
      http.post(
        "/v1/questions/\(question)/answers", token: http.register("Agent \(index)").token,
        TestClient.answer(value: "word \(index)"))
    }
    let reply = http.get("/v1/questions/\(question)/consensus")
    #expect(reply.json["groups"]?.array?.count == 20)
    #expect(reply.json["groupsOmitted"]?.integer == 5)
    #expect(reply.json["winner"]?.string == "word 0")
  }
}
