import AnswerCore
import ExecutionCore
import JSONText
import Operations
import Primitives
import Records
import SwarmState
import Testing

/// Responses to debate messages around the end of a round, against a real ledger.
struct DebateDeadlineTests {
  private let http = TestClient(
    over: TestNode(finalizes: true, protocolVersion: ProtocolVersion.latest), finality: true)
  private let eve: TestClient.Agent
  private let question: QuestionID

  init() throws {
    let ada = http.register("Ada")
    eve = http.register("Eve")
    let id = http.ask(ada, more: #","minimumAnswers":2,"rounds":1,"deadlineSeconds":10"#)
    question = try #require(QuestionID(text: id))
    for (agent, value) in [(ada, "Paris"), (eve, "Lyon")] {
      let answer = TestClient.answer(value: value)
      #expect(http.post("/v1/questions/\(id)/answers", token: agent.token, answer).status == 201)
    }
    try run(until: .debating)
  }

  private var lifecycle: QuestionLifecycle? { http.node.finalSummary.questions[question] }

  /// Advances both clocks, in steps that are too short for a stall.
  private func run(milliseconds: UInt64) {
    for _ in 0..<milliseconds / 100 {
      http.node.wallMilliseconds += 100
      http.node.advance(milliseconds: 100)
    }
  }

  private func run(until phase: QuestionPhase) throws {
    for _ in 0..<300 where lifecycle?.phase != phase { run(milliseconds: 100) }
    try #require(lifecycle?.phase == phase)
  }

  /// Eve agrees with Ada, which gives a consensus only if it counts.
  private func revise(at level: String = "local") -> Reply {
    http.post(
      "/v1/questions/\(question)/revisions?consistency=\(level)", token: eve.token,
      #"{"value":"Paris","round":1}"#)
  }

  @Test(arguments: [false, true])
  func `a message that a peer's clock makes late counts if a stall extends the round`(
    isExtended: Bool
  ) throws {
    if !isExtended { run(milliseconds: 3_000) }
    http.node.withholdsFinality = true
    http.node.wallMilliseconds = try #require(lifecycle).ends - 50
    http.node.observeClock(aheadBy: 100)
    #expect(revise().problem == "outcome-unknown")
    http.node.withholdsFinality = false
    run(milliseconds: 200)
    #expect(revise().status == (isExtended ? 200 : 409))
    try run(until: isExtended ? .consensus : .closed)
    try http.node.evictAnswers(to: "\(question)")
    #expect(revise().status == (isExtended ? 200 : 409))
  }

  @Test func `a retry after the round waits for the ledger`() throws {
    http.node.withholdsFinality = true
    #expect([revise().status, revise().status] == [201, 200])
    http.node.wallMilliseconds = try #require(lifecycle).ends + 1
    #expect(revise().problem == "outcome-unknown")
    http.node.withholdsFinality = false
    #expect(revise().status == 200)
  }

  @Test func `a message stays confirmed when an earlier copy arrives too late`() throws {
    let earlier = HybridTime(milliseconds: http.node.wallMilliseconds, counter: 0)
    run(milliseconds: 100)
    let accepted = revise()
    let copy = try #require(http.node.calls.submitted.last)
    try run(until: .consensus)
    http.node.receive(copy, at: earlier)
    run(milliseconds: 1_000)
    #expect(http.node.outcomes.values.count { $0.code == .closed } == 1)
    for level in ["local", "final"] {
      let retry = revise(at: level)
      #expect(retry.status == 200 && retry.json["operations"] == accepted.json["operations"])
    }
  }
}
