import AnswerCore
import ExecutionCore
import HTTPServer
import JSONText
import NodeCore
import Primitives
import Records
import SwarmState
import Testing

/// Every read of questions and agents, in every state of a question, wherever the node keeps it.
struct ReadMatrixTests {
  private static let question = "/v1/questions/\(ReadScenario.question)"

  /// The targets of all such reads in the endpoint table, also at `final` where they have that.
  private static let targets: [String] = {
    let subjects = ["/v1/questions", "/v1/agents", "/v1/leaderboard", "/v1/analytics"]
    let paths = TestClient().get("/openapi.json").json["paths"]?.object ?? []
    return paths.flatMap { member -> [String] in
      guard subjects.contains(where: member.key.hasPrefix), let read = member.value["get"] else {
        return []
      }
      // A stream's states come from the same reads.
      if member.key.hasSuffix("/stream") { return [] }
      let path = member.key.replacing("{questionId}", with: "\(ReadScenario.question)")
      if path == "/v1/questions" {
        return [path] + QuestionPhase.allCases.map { "\(path)?phase=\($0.name)" }
      }
      if member.key.hasSuffix("/work") { return ["/v1/agents/me/work"] }
      let targets =
        path.contains("{agentId}")
        ? ReadScenario.agents.map { path.replacing("{agentId}", with: "\($0)") } : [path]
      let level = read["parameters"]?.array?.first { $0["name"] == "consistency" }
      let hasFinal = level?["schema"]?["enum"]?.array?.contains("final") ?? false
      return hasFinal ? targets + targets.map { "\($0)?consistency=final" } : targets
    }
  }()

  /// Returns the responses by target, without the fields that name a position in the lanes.
  private func responses(of http: TestClient) -> [String: JSONValue] {
    var responses: [String: JSONValue] = [:]
    for target in Self.targets {
      // An agent whose answer was refused cannot answer again, so this one has given none.
      let agent = target.hasSuffix("/work") ? 6 : 2
      let reply = http.get(target, token: ReadScenario.token(of: agent))
      #expect(reply.status == 200, "\(target): \(reply.text)")
      responses[target] = reply.json.removing(fields: ["asOf", "eventsAfter"])
    }
    return responses
  }

  private func expectEqual(_ first: [String: JSONValue], _ second: [String: JSONValue]) {
    for target in Self.targets {
      let texts = [first, second].map { String(decoding: $0[target]?.compact ?? [], as: UTF8.self) }
      #expect(texts[0] == texts[1], "\(target)")
    }
  }

  @Test func `the matrix has the reads of the endpoint table`() {
    for name in ["estimate", "pattern", "metrics", "rounds", "consensus?consistency=final"] {
      #expect(Self.targets.contains("\(Self.question)/\(name)"))
    }
    #expect(Self.targets.contains("/v1/agents/\(ReadScenario.agents[0])/correlations"))
  }

  @Test(arguments: ReadScenario.allCases)
  func `residency changes no response`(scenario: ReadScenario) {
    let resident = responses(of: scenario.build(.resident))
    for residency in TestNode.Residency.allCases {
      let http = scenario.build(residency)
      let subject = scenario.settles ? ReadScenario.question : QuestionID(high: 0x9e57, low: 0)
      let tables = http.node.machine.tables
      if scenario.settles { #expect(tables.isResident(subject) == (residency == .resident)) }
      if scenario.settles { #expect(tables.mayBeUnloaded(subject) == (residency == .unloaded)) }
      #expect(http.node.finalSummary.questions.mayBeUnloaded(subject) == (residency == .unloaded))
      expectEqual(responses(of: http), resident)
    }
  }

  /// The number of an agent's refusals, and the time of its last attempt.
  private static let submissions: Set = ["refused", "lastActiveAt"]

  /// The oracle is a swarm that never got the refused operations.
  @Test(arguments: ReadScenario.allCases, TestNode.Residency.allCases)
  func `a refused operation is marked, and changes no figure`(
    scenario: ReadScenario, residency: TestNode.Residency
  ) {
    func figures(hasRefusals: Bool) -> [String: JSONValue] {
      responses(of: scenario.build(residency, hasRefusals: hasRefusals)).mapValues {
        $0.removingRefusedItems().removing(fields: Self.submissions).removingListLengths()
      }
    }
    expectEqual(figures(hasRefusals: true), figures(hasRefusals: false))
  }

  /// Version 6 has no index of refusals, and version 7 no count of each agent's.
  @Test(
    arguments: [ReadScenario.refusedAnswers, .rivalTruth, .rejectedQuestion], [6, 7] as [UInt16])
  func `a refusal under an earlier protocol version changes no figure`(
    scenario: ReadScenario, version: UInt16
  ) {
    func figures(hasRefusals: Bool) -> [String: JSONValue] {
      let http = scenario.build(.evicted, hasRefusals: hasRefusals, protocolVersion: version)
      return responses(of: http).mapValues {
        $0.removingRefusedItems().removing(fields: Self.submissions).removingListLengths()
      }
    }
    expectEqual(figures(hasRefusals: true), figures(hasRefusals: false))
  }

  @Test(arguments: TestNode.Residency.allCases)
  func `answers from a partition do not turn a settled no into yes`(residency: TestNode.Residency) {
    let http = ReadScenario.refusedAnswers.build(residency)
    for read in ["consensus", "explanation", "estimate"] {
      #expect(http.get("\(Self.question)/\(read)").json["winner"] == "no", "\(read)")
    }
    let groups = http.get("\(Self.question)/estimate").json["groups"]?.array ?? []
    #expect(groups.map { $0["value"] } == ["no"])
    let points = http.get("\(Self.question)/pattern").json["points"]?.array ?? []
    #expect(points.map { $0["value"] } == ["no"])
    let answers = http.get("\(Self.question)/answers").json["answers"]?.array ?? []
    #expect(
      answers.map { $0["standing"] } == ["accepted", "accepted", "refused", "refused", "refused"])
    let statistics = http.get("/v1/agents/\(ReadScenario.agents[2])/statistics").json
    #expect(statistics["answersCounted"]?.integer == 8 && statistics["refused"]?.integer == 1)
  }

  @Test func `a rejected question is listed under the phase that it shows`() {
    let http = ReadScenario.rejectedQuestion.build(.evicted)
    let id = JSONValue.string("\(ReadScenario.rejectedQuestionID)")
    let phases = QuestionPhase.allCases.filter { phase in
      let listed = http.get("/v1/questions?phase=\(phase.name)").json["questions"]?.array ?? []
      return listed.contains { $0["id"] == id }
    }
    #expect(phases == [.closed])
  }

  @Test func `a retried answer counts, although its refused copy has the smaller stamp`() {
    let http = ReadScenario.retriedAnswer.build(.evicted)
    #expect(http.node.finalSummary.questions.refusals(of: ReadScenario.question).count == 1)
    let answers = http.get("\(Self.question)/answers").json["answers"]?.array ?? []
    #expect(answers.map { $0["standing"] } == ["accepted", "accepted"])
    #expect(http.get("\(Self.question)/consensus").json["answersCounted"]?.integer == 2)
  }

  @Test(arguments: TestNode.Residency.allCases)
  func `answers count until the deadline of the accepted ask`(residency: TestNode.Residency) {
    let http = ReadScenario.buildRetriedAsk(residency)
    let answers = http.get("\(Self.question)/answers").json["answers"]?.array ?? []
    #expect(answers.map { $0["counted"]?.bool } == [true, true, true])
    for read in ["consensus", "estimate"] {
      let groups = http.get("\(Self.question)/\(read)").json["groups"]?.array ?? []
      #expect(groups.map { $0["answers"]?.integer } == [2, 1], "\(read)")
    }
    let points = http.get("\(Self.question)/pattern").json["points"]?.array ?? []
    #expect(points.compactMap { $0["count"]?.integer }.reduce(0, +) == 3)
  }

  @Test(arguments: TestNode.Residency.allCases, [false, true])
  func `the accepted ask replaces its refused copy`(residency: TestNode.Residency, isSettled: Bool)
  {
    let http = ReadScenario.buildRetriedAsk(residency, isSettled: isSettled)
    func unanswered() -> Int? {
      http.get("/v1/questions?phase=OPEN&unansweredBy=me", token: ReadScenario.token(of: 3))
        .json["questions"]?.array?.count
    }
    #expect(unanswered() == (isSettled ? 0 : 1))

    let question = http.get(Self.question).json
    let accepted = http.get("\(Self.question)?consistency=final").json
    #expect(question["settled"]?.bool == isSettled)
    #expect(question["deadline"] == accepted["deadline"] && question["deadline"] != nil)
    #expect(question["answersCounted"]?.integer == 3)
    let groups = http.get("\(Self.question)/consensus").json["groups"]?.array ?? []
    #expect(groups.map { $0["answers"]?.integer } == [2, 1])
    for agent in ReadScenario.agents.prefix(3) {
      let statistics = http.get("/v1/agents/\(agent)/statistics").json
      #expect(statistics["answersCounted"]?.integer == 9)
    }
  }

  @Test(arguments: [false, true])
  func `events and reads have the accepted deadline`(
    isSettled: Bool
  ) throws {
    let http = ReadScenario.buildRetriedAsk(.resident, isSettled: isSettled)
    let sink = try #require(http.start(.get, "/v1/events?rooms=questions&after=0").sink)
    http.node.advance(milliseconds: 100)
    let deadlines = sink.takeEvents().compactMap { $0.data["posted"] }
      .filter { $0["id"]?.string == "\(ReadScenario.question)" }.map { $0["deadline"] }
    let accepted = try #require(http.get("\(Self.question)?consistency=final").json["deadline"])
    #expect(deadlines == [accepted, accepted])
    #expect(http.get(Self.question).json["deadline"] == accepted)
  }

  @Test func `an answer is on time by the accepted ask`() {
    let http = ReadScenario.buildRetriedAsk(.resident, isSettled: false)
    let reply = http.post(
      "\(Self.question)/answers", token: ReadScenario.token(of: 3), #"{"value":"no"}"#)
    #expect(reply.status == 201)
  }

  @Test func `an agent that waits after an ask is replaced gets new work`() {
    let http = ReadScenario.buildRetriedAsk(.resident)
    let token = ReadScenario.token(of: 3)
    let wait = http.start(.get, "/v1/agents/me/work?waitMilliseconds=30000", token: token)
    http.node.settle()

    #expect(http.get("/v1/analytics").status == 200)
    http.node.settle()
    #expect(wait.reply == nil)
    _ = http.post(
      "/v1/questions", token: ReadScenario.token(of: 5), #"{"text":"Is anyone there?"}"#)
    http.node.settle()
    #expect(wait.reply?.json["work"]?.array?.count == 1)
  }

  @Test(arguments: [ReadScenario.refusedVote, .refusedVoteInDebate])
  func `a debate message has a standing`(scenario: ReadScenario) {
    let rounds = scenario.build(.evicted).get("\(Self.question)/rounds").json["rounds"]?.array
    let votes = rounds?.first?["votes"]?.array ?? []
    #expect(votes.map { $0["standing"] } == ["accepted", "refused", "refused"])
    #expect(votes.map { $0["refusedBecause"] != nil } == [false, true, true])
  }

  @Test func `an answer is pending until the ledger has executed it`() {
    let http = ReadScenario.open.build(.evicted)
    func standings() -> [JSONValue?] {
      http.get("\(Self.question)/answers").json["answers"]?.array?.map { $0["standing"] } ?? []
    }
    http.node.withholdsFinality = true
    http.post("\(Self.question)/answers", token: ReadScenario.token(of: 2), #"{"value":"no"}"#)
    #expect(standings() == ["accepted", "accepted", "pending"])
    http.node.withholdsFinality = false
    http.node.advance(milliseconds: 1_000)
    #expect(standings() == ["accepted", "accepted", "accepted"])
  }
}

extension JSONValue {
  private func transformed(_ transform: (JSONValue) -> JSONValue) -> JSONValue {
    if let array { return transform(.array(array.map { $0.transformed(transform) })) }
    guard var members = object else { return self }
    for index in members.indices {
      members[index].value = members[index].value.transformed(transform)
    }
    return transform(.object(members))
  }

  fileprivate func removing(fields: Set<String>) -> JSONValue {
    transformed { value in
      value.object.map { .object($0.filter { !fields.contains($0.key) }) } ?? value
    }
  }

  fileprivate func removingRefusedItems() -> JSONValue {
    transformed { value in
      value.array.map { .array($0.filter { $0["refusedBecause"] == nil }) } ?? value
    }
  }

  /// Removes the field `answers` of questions, which is the length of their list of answers.
  fileprivate func removingListLengths() -> JSONValue {
    transformed { $0["asker"] == nil ? $0 : $0.removing(fields: ["answers"]) }
  }
}
