import QuestionService
import AgentService
import HTTPServer
import JSONText
import Primitives
import Records
import ServiceKit
import SwarmState
import Testing

/// Outcome caching: an outcome is computed once for all clients, and again only when its inputs
/// change.
@Suite struct DecisionTests {
  let http = TestClient()

  /// Creates a question with answers from other nodes' agents.
  private func question(answers: UInt64, _ text: String = "Which town is it?") throws -> String {
    let question = http.ask(http.register("Ada"), text)
    try http.answer(question, by: 1...answers)
    return question
  }

  private func settle() {
    while http.node.hasPending { http.node.runNext() }
  }

  @Test func `a thousand concurrent requests cost one computation and few reads`() throws {
    let path = "/v1/questions/\(try question(answers: 300))/consensus"
    let reads = http.node.calls.queries.count
    let sent = (0..<1_000).map { _ in http.start(.get, path) }
    settle()
    #expect(sent.allSatisfy { $0.reply?.json["answersCounted"]?.integer == 300 })
    #expect(http.node.calls.computations == 1)
    #expect(http.node.calls.queries.count - reads < 100)
  }

  @Test(arguments: [10, 300] as [UInt64])
  func `an outcome stays cached until one of its inputs changes`(count: UInt64) throws {
    let question = try question(answers: count)
    let other = try self.question(answers: 1, "Which river is it?")
    let judge = http.register("Judge", capabilities: #"["resolve"]"#)
    func decisionCount() -> UInt64? {
      #expect(http.get("/v1/questions/\(question)/consensus").status == 200)
      #expect(http.get("/v1/questions/\(question)/explanation").status == 200)
      return http.get("/v1/status").json["decisions"]?["decided"]?.integer.map { UInt64($0) }
    }
    #expect(decisionCount() == 1)
    try http.answer(other, by: 2...2)
    #expect(decisionCount() == 1)
    try http.answer(question, by: (count + 1)...(count + 1))
    #expect(decisionCount() == 2)
    // The ground truth changes the weights of agents that answered both questions.
    let path = "/v1/questions/\(other)/resolve"
    #expect(http.post(path, token: judge.token, #"{"value":"Paris"}"#).status == 201)
    #expect(decisionCount() == 3)
    #expect(decisionCount() == 3)
    #expect(http.get("/metrics").text.contains(#"decisions_total{outcome="known"} 7"#))
  }

  @Test func `a request that times out gets 503, and its retry hits the cache`() throws {
    let path = "/v1/questions/\(try question(answers: 300))/consensus"
    let sent = http.start(.get, path)
    let status = http.get("/v1/status").json["decisions"]
    #expect(status?["running"]?.integer == 1)
    #expect(status?["waiting"]?.integer == 0)
    http.node.requestWaits.advance(to: http.node.now + .seconds(5))
    #expect(sent.reply?.status == 503)
    #expect(sent.reply?.problem == "overloaded")
    #expect(sent.reply?.header("Retry-After") == "1")
    settle()
    #expect(http.get(path).status == 200)
    #expect(http.node.calls.computations == 1)
  }

  @Test func `only a local read gets a stale outcome when recomputing takes too long`()
    throws
  {
    let question = try question(answers: 300)
    let path = "/v1/questions/\(question)/consensus"
    #expect(http.get(path).status == 200)
    let asOf = http.get(path).json["asOf"]
    http.node.wallMilliseconds += 1_000
    try http.answer(question, by: 301...301)
    let late = http.start(.get, "\(path)?consistency=local")
    let byDefault = http.start(.get, path)
    // This client may have seen newer state than the cached outcome.
    var seen = SwarmPosition()
    seen.advance(http.node.lane, to: 1)
    let strict = http.start(
      .get, "\(path)?consistency=local", headers: [HTTPField("X-Position", "\(seen)")])
    http.node.requestWaits.advance(to: http.node.now + .seconds(5))
    settle()
    #expect(late.reply?.json["answersCounted"]?.integer == 300)
    #expect(late.reply?.json["asOf"] == asOf)
    #expect(strict.reply?.status == 503 && byDefault.reply?.status == 503)
    #expect(http.get(path).json["answersCounted"]?.integer == 301)
  }

  @Test func `one question's failed read does not block the outcomes of others`() throws {
    let questions = try ["a town", "a river", "a lake"].map {
      try question(answers: 3, "Is this \($0)?")
    }
    let askedAt = http.node.wallMilliseconds
    try questions.forEach(http.node.evictAnswers)
    // Occupies both threads, so that the other questions queue up and are batched.
    let busy = try ["x", "y"].map { try question(answers: 300, "What does \($0) mean here?") }
    let sent = (busy + questions).map { http.start(.get, "/v1/questions/\($0)/consensus") }
    #expect(http.node.calls.computations == 2)
    // One question gets a new answer while the batch is being read.
    http.node.runNext()
    #expect(http.node.calls.computations == 3)
    try http.answer(questions[1], by: 4...4, at: askedAt)
    settle()
    #expect(sent.map { $0.reply?.json["answersCounted"]?.integer } == [300, 300, 3, 4, 3])
    #expect(http.node.calls.computations == 6)
  }

  @Test func `nodes with the same answers compute the same outcome`() throws {
    let other = TestClient()
    let ids = try [http, other].enumerated().map { index, http in
      let question = http.ask(http.register("Ada"))
      let halves = [1...200, 201...400] as [ClosedRange<UInt64>]
      for half in index == 0 ? halves : halves.reversed() { try http.answer(question, by: half) }
      return question
    }
    let groups = zip([http, other], ids).map { http, id in
      http.get("/v1/questions/\(id)/consensus").json["groups"]
    }
    #expect(groups[0]?.array?.count == 2)
    #expect(groups[0] == groups[1])
  }

  @Test func `outcomes are cached until the capacity is exceeded`() throws {
    let id = try #require(QuestionID(text: try question(answers: 3)))
    let input = try #require(http.node.tables.outcomeInput(of: id))
    let question = try #require(http.node.tables.question(id))
    let outcome = input.explain()
    var cache = OutcomeCache()
    func insert(_ id: QuestionID, at milliseconds: UInt64) {
      let question = QuestionSummary(
        question: id, asker: question.asker, askerMayAsk: true, category: question.category,
        deadlineMilliseconds: 0, minimumAnswers: 1, choices: [], terms: nil, answers: 3,
        answersUnrevealed: 0,
        answersCounted: 3, resolution: nil, stamp: question.stamp)
      cache.insert(
        DecidedQuestion(
          question: question, explained: outcome, lanesRoot: .zero, milliseconds: milliseconds),
        input.version)
    }
    for time in 1...2 as ClosedRange<UInt64> { insert(id, at: time) }
    #expect(cache.outcome(of: id, input.version) == outcome)
    try http.answer(id.description, by: 4...4)
    let later = try #require(http.node.tables.outcomeInput(of: id)).version
    #expect(cache.outcome(of: id, later) == nil)
    #expect(cache[id]?.milliseconds == 2)
    for number in 0..<UInt64(10_000) { insert(QuestionID(high: 0, low: number), at: 3) }
    #expect(cache.evictedCount == 0)
    #expect(cache[id] != nil)
    for number in 10_000..<UInt64(20_000) { insert(QuestionID(high: 0, low: number), at: 3) }
    #expect(cache.evictedCount > 10_000)
    #expect(cache[id] == nil)
    #expect(cache[QuestionID(high: 0, low: 19_999)] != nil)
  }
}
