import HTTPServer
import JSONText
import Primitives
import Records
import Testing

@Suite struct RejectedQuestionTests {
  private static let rejected = "/v1/questions/\(ReadScenario.rejectedQuestionID)"
  private static let reason =
    "the ledger rejected the question because the agent's balance was below its stake or reward"

  @Test(arguments: [
    ("answers", #"{"value":"no"}"#),
    ("revisions", #"{"value":"no"}"#),
    ("votes", #"{"answerOf":"\#(ReadScenario.agents[0])"}"#),
    ("critiques", #"{"answerOf":"\#(ReadScenario.agents[0])","text":"It is 7 times 13."}"#),
    ("resolve", #"{"value":"no"}"#),
    ("resolve", #"{"value":"yes"}"#),
  ])
  func `a local write to a rejected question is refused with the reason`(
    route: String, body: String
  ) {
    let http = ReadScenario.rejectedQuestion.build(.resident)
    let reply = http.post(
      "\(Self.rejected)/\(route)?consistency=local", token: ReadScenario.token(of: 5), body)
    #expect(reply.problem == "question-closed", "\(reply.text)")
    #expect(reply.json["detail"]?.string == Self.reason)
  }

  @Test func `a rejected question cannot be closed`() {
    let http = ReadScenario.rejectedQuestion.build(.resident)
    let reply = http.send(
      .post, "\(Self.rejected)/close?consistency=local", token: ReadScenario.token(of: 5))
    #expect(reply.problem == "question-closed", "\(reply.text)")
    #expect(reply.json["detail"]?.string == Self.reason)
  }

  @Test func `a batch refuses only its answers to rejected questions`() throws {
    let http = ReadScenario.rejectedQuestion.build(.resident)
    let open = http.ask(TestClient.Agent(id: "", token: ReadScenario.token(of: 5)))
    let reply = http.post(
      "/v1/agents/\(ReadScenario.agents[4])/answers/batch?consistency=local",
      token: ReadScenario.token(of: 4),
      """
      {"answers":[{"question":"\(ReadScenario.rejectedQuestionID)","value":"no"},
      {"question":"\(open)","value":"Paris"}]}
      """)
    let results = try #require(reply.json["results"]?.array, "\(reply.text)")
    #expect(results.map { $0["status"]?.string } == ["refused", "accepted"])
    #expect(results.first?["problem"]?["detail"]?.string == Self.reason)
  }

  @Test func `a question that is long overdue in the ledger accepts answers`() {
    let http = TestClient(finality: true)
    let ada = http.register("Ada")
    let question = http.ask(ada)
    http.node.wallMilliseconds += 5_000
    let reply = http.post(
      "/v1/questions/\(question)/answers?consistency=local", token: ada.token, TestClient.answer())
    #expect(reply.status == 201, "\(reply.text)")
  }

  @Test func `another ground truth is compared with the accepted one, not the refused one`() {
    let http = ReadScenario.rivalTruth.build(.resident)
    let path = "/v1/questions/\(ReadScenario.question)/resolve?consistency=local"
    let accepted = http.post(path, token: ReadScenario.token(of: 5), #"{"value":"no"}"#)
    #expect(accepted.json["value"]?.string == "no", "\(accepted.text)")
    let refused = http.post(path, token: ReadScenario.token(of: 6), #"{"value":"yes"}"#)
    #expect(refused.problem == "already-resolved", "\(refused.text)")
    #expect(refused.text.contains("by \(ReadScenario.agents[5])"))
  }
}
