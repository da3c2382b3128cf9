import ExecutionCore
import JSONText
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Questions in `dpor` mode, as seen by delegates and other agents.
@Suite struct DelegateRouteTests {
  private let http = TestClient()
  private let agents: [TestClient.Agent]

  init() {
    agents = (1...8).map { [http] in http.register("Agent \($0)") }
  }

  private func ask(_ extraFields: String = "") -> Reply {
    http.post(
      "/v1/questions", token: agents[0].token,
      #"{"text":"What is it, after all?","mode":"dpor"\#(extraFields)}"#)
  }

  private func answer(_ question: String, by agent: TestClient.Agent) -> Reply {
    http.post("/v1/questions/\(question)/answers", token: agent.token, #"{"value":"this"}"#)
  }

  private func unanswered(by agent: TestClient.Agent) -> [String?] {
    http.get("/v1/questions?unansweredBy=me", token: agent.token).json["questions"]?.array?.map {
      $0["id"]?.string
    } ?? []
  }

  /// Appoints the first seven agents as delegates and returns their ids.
  private func appoint() throws -> [AgentID] {
    let delegates = try agents.prefix(7).map { try #require(AgentID(text: $0.id)) }.sorted()
    http.node.finalSummary.appoint(delegates, in: .factual)
    return delegates
  }

  @Test func `only delegates may answer a question or see it as unanswered`() throws {
    let delegates = try appoint()
    let id = try #require(ask().json["id"]?.string)
    let question = try #require(QuestionID(text: id))
    #expect(http.node.tables.question(question)?.terms?.delegates == delegates)
    #expect(agents.map { unanswered(by: $0).count } == [1, 1, 1, 1, 1, 1, 1, 0])
    let refused = answer(id, by: agents[7])
    #expect(refused.status == 403 && refused.problem == "forbidden")
    #expect(delegates.allSatisfy { refused.text.contains($0.description) })
    for agent in agents.prefix(7) { #expect(answer(id, by: agent).status == 201) }
    #expect(agents.allSatisfy { unanswered(by: $0).isEmpty })
  }

  @Test func `any agent may answer while there are no delegates`() throws {
    let id = try #require(ask().json["id"]?.string)
    #expect(agents.allSatisfy { unanswered(by: $0) == [id] })
    #expect(answer(id, by: agents[7]).status == 201)
  }

  @Test func `minimumAnswers cannot exceed the number of delegates`() throws {
    _ = try appoint()
    #expect(ask(#","minimumAnswers":8"#).errors == ["minimumAnswers range"])
    #expect(ask(#","minimumAnswers":7"#).status == 201)
    #expect(ask(#","minimumAnswers":8,"category":"creative""#).status == 201)
  }

  @Test func `an id that straddles two delegate ids is not a delegate`() throws {
    // The second half of one id and the first half of the next form another agent's id.
    let other = try #require(AgentID(text: agents[7].id))
    let delegates =
      [AgentID(high: 0, low: other.high), AgentID(high: other.low, low: 0)]
      + (1...5).map { AgentID(high: .max, low: $0) }
    http.node.finalSummary.appoint(delegates, in: .factual)
    #expect(delegates == delegates.sorted())
    #expect(ask().status == 201)
    #expect(unanswered(by: agents[7]).isEmpty)
  }
}
