import HTTPServer
import JSONText
import Operations
import Primitives
import Testing

/// Commit-reveal answers in `bft` mode, which stay hidden until the question ends.
struct HiddenAnswerTests {
  private let http = TestClient()
  private let ada: TestClient.Agent
  private let eve: TestClient.Agent

  init() {
    ada = http.register("Ada")
    eve = http.register("Eve")
  }

  private func ask() -> String { http.ask(ada, more: #","mode":"bft""#) }

  private func answers(_ question: String) -> [JSONValue] {
    http.get("/v1/questions/\(question)/answers").json["answers"]?.array ?? []
  }

  @Test func `an answer is listed without its content until it is revealed`() throws {
    let question = ask()
    let path = "/v1/questions/\(question)/answers"
    #expect(
      http.post(path, token: ada.token, TestClient.answer(more: #","stake":2"#)).status == 201)
    let hidden = try #require(answers(question).first)
    #expect(hidden["hidden"]?.bool == true && hidden["agent"]?.string == ada.id)
    #expect(hidden["counted"]?.bool == false && hidden["stake"]?.fixedPoint(scale: 0) == 2)
    for field in ["value", "content", "reasoning", "confidence"] {
      #expect(hidden[field] == nil, "\(field) is shown")
    }
    let explained = http.get("/v1/questions/\(question)/explanation").json["answers"]?.array?[0]
    #expect(explained?["hidden"]?.bool == true && explained?["value"] == nil)
    try http.node.revealAnswers(to: question)
    let revealed = try #require(answers(question).first)
    #expect(revealed["hidden"] == nil && revealed["value"]?.string == "Paris")
    #expect(revealed["counted"]?.bool == true && revealed["operation"] == hidden["operation"])
  }

  @Test func `a retry is replayed before and after reveal, and a changed answer is rejected`()
    throws
  {
    let question = ask()
    let path = "/v1/questions/\(question)/answers"
    let first = http.post(path, token: ada.token, TestClient.answer())
    for _ in 0..<2 {
      let again = http.post(path, token: ada.token, TestClient.answer())
      #expect(again.status == 200 && again.json["operations"] == first.json["operations"])
      #expect(http.post(path, token: ada.token, TestClient.answer(value: "Rome")).status == 409)
      try http.node.revealAnswers(to: question)
    }
    #expect(answers(question).count == 1)
  }

  @Test func `a batch hides only commit-reveal answers, and its retry is replayed`() {
    let (hidden, open) = (ask(), http.ask(ada))
    let body = #"""
      {"answers":[{"question":"\#(hidden)","value":"4"},{"question":"\#(open)","value":"4"}]}
      """#
    for status in ["accepted", "replayed"] {
      let reply = http.post("/v1/agents/me/answers/batch", token: eve.token, body)
      #expect(reply.json["results"]?.array?.map { $0["status"]?.string } == [status, status])
    }
    #expect(answers(hidden)[0]["value"] == nil && answers(open)[0]["value"]?.string == "4")
  }

  @Test func `equal answers have different commitments`() {
    let questions = [ask(), ask()]
    for agent in [ada, eve] {
      for question in questions {
        http.post("/v1/questions/\(question)/answers", token: agent.token, TestClient.answer())
      }
    }
    var salts: Set<AnswerSalt> = []
    for case .reveal(let answer) in http.node.calls.submitted.joined() { salts.insert(answer.salt) }
    #expect(salts.count == 4)
  }
}
