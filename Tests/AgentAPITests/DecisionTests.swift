import QuestionService
import AgentService
import HTTPServer
import JSONText
import Primitives
import Records
import ServiceKit
import SwarmState
import Testing

/// Outcomes are found out once, whoever asks, and again only when something has changed.
@Suite struct DecisionTests {
  let http = TestClient()

  /// A question with answers of other nodes' agents.
  private func question(answers: UInt64, _ text: String = "Which town is it?") throws -> String {
    let question = http.ask(http.register("Ada"), text)
    try http.answer(question, by: 1...answers)
    return question
  }

  private func settle() {
    while http.node.hasPending { http.node.runNext() }
  }

  @Test func `a thousand clients who ask at once cost one decision and few reads`() throws {
    let path = "/v1/questions/\(try question(answers: 300))/consensus"
    let reads = http.node.calls.queries.count
    let sent = (0..<1_000).map { _ in http.start(.get, path) }
    settle()
    #expect(sent.allSatisfy { $0.reply?.json["answersCounted"]?.integer == 300 })
    #expect(http.node.calls.computations == 1)
    #expect(http.node.calls.queries.count - reads < 100)
  }

  @Test(arguments: [10, 300] as [UInt64])
  func `an outcome is known until something changes that it follows from`(count: UInt64) throws {
    let question = try question(answers: count)
    let other = try self.question(answers: 1, "Which river is it?")
    let judge = http.register("Judge", capabilities: #"["resolve"]"#)
    func decided() -> UInt64? {
      #expect(http.get("/v1/questions/\(question)/consensus").status == 200)
      #expect(http.get("/v1/questions/\(question)/explanation").status == 200)
      return http.get("/v1/status").json["decisions"]?["decided"]?.integer.map { UInt64($0) }
    }
    #expect(decided() == 1)
    try http.answer(other, by: 2...2)
    #expect(decided() == 1)
    try http.answer(question, by: (count + 1)...(count + 1))
    #expect(decided() == 2)
    // It says something of agents who have answered both.
    let path = "/v1/questions/\(other)/resolve"
    #expect(http.post(path, token: judge.token, #"{"value":"Paris"}"#).status == 201)
    #expect(decided() == 3)
    #expect(decided() == 3)
    #expect(http.get("/metrics").text.contains(#"decisions_total{outcome="known"} 7"#))
  }

  @Test func `who cannot wait is told so, and finds the outcome when asking again`() throws {
    let path = "/v1/questions/\(try question(answers: 300))/consensus"
    let sent = http.start(.get, path)
    let status = http.get("/v1/status").json["decisions"]
    #expect(status?["running"]?.integer == 1)
    #expect(status?["waiting"]?.integer == 0)
    http.node.requestWaits.pass(to: http.node.now + .seconds(5))
    #expect(sent.reply?.status == 503)
    #expect(sent.reply?.problem == "overloaded")
    #expect(sent.reply?.header("Retry-After") == "1")
    settle()
    #expect(http.get(path).status == 200)
    #expect(http.node.calls.computations == 1)
  }

  @Test func `while answers come faster than they are decided on, earlier outcomes are shown`()
    throws
  {
    let question = try question(answers: 300)
    let path = "/v1/questions/\(question)/consensus"
    #expect(http.get(path).status == 200)
    let moment = http.get(path).json["asOf"]
    http.node.wallMilliseconds += 1_000
    try http.answer(question, by: 301...301)
    let late = http.start(.get, path)
    // What this client has seen may be later.
    var seen = SwarmPosition()
    seen.advance(http.node.lane, to: 1)
    let strict = http.start(.get, path, headers: [HTTPField("X-Position", "\(seen)")])
    http.node.requestWaits.pass(to: http.node.now + .seconds(5))
    settle()
    #expect(late.reply?.json["answersCounted"]?.integer == 300)
    #expect(late.reply?.json["asOf"] == moment)
    #expect(strict.reply?.status == 503)
    #expect(http.get(path).json["answersCounted"]?.integer == 301)
  }

  @Test func `one question whose answers cannot be read keeps no other from its outcome`() throws {
    let questions = try ["a town", "a river", "a lake"].map {
      try question(answers: 3, "Is this \($0)?")
    }
    let asked = http.node.wallMilliseconds
    try questions.forEach(http.node.evictAnswers)
    // The two threads are at work, so that the others wait and are taken on together.
    let busy = try ["x", "y"].map { try question(answers: 300, "What does \($0) mean here?") }
    let sent = (busy + questions).map { http.start(.get, "/v1/questions/\($0)/consensus") }
    #expect(http.node.calls.computations == 2)
    // An answer comes to one of them while they are being read.
    http.node.runNext()
    #expect(http.node.calls.computations == 3)
    try http.answer(questions[1], by: 4...4, at: asked)
    settle()
    #expect(sent.map { $0.reply?.json["answersCounted"]?.integer } == [300, 300, 3, 4, 3])
    #expect(http.node.calls.computations == 6)
  }

  @Test func `any node decides, and all that hold the same answers alike`() throws {
    let other = TestClient()
    let names = try [http, other].enumerated().map { place, http in
      let question = http.ask(http.register("Ada"))
      let halves = [1...200, 201...400] as [ClosedRange<UInt64>]
      for half in place == 0 ? halves : halves.reversed() { try http.answer(question, by: half) }
      return question
    }
    let groups = zip([http, other], names).map { http, name in
      http.get("/v1/questions/\(name)/consensus").json["groups"]
    }
    #expect(groups[0]?.array?.count == 2)
    #expect(groups[0] == groups[1])
  }

  @Test func `outcomes are kept until there are too many`() throws {
    let name = try #require(QuestionID(text: try question(answers: 3)))
    let reading = try #require(http.node.tables.reading(of: name))
    let question = try #require(http.node.tables.question(name))
    let outcome = reading.explain()
    var known = KnownOutcomes()
    func keep(_ name: QuestionID, at milliseconds: UInt64) {
      let question = QuestionSummary(
        question: name, asker: question.asker, askerMayAsk: true, category: question.category,
        deadlineMilliseconds: 0, minimumAnswers: 1, choices: [], terms: nil, answers: 3,
        answersUnrevealed: 0,
        answersCounted: 3, resolution: nil, stamp: question.stamp)
      known.keep(
        DecidedQuestion(
          question: question, explained: outcome, lanesRoot: .zero, milliseconds: milliseconds),
        reading.version)
    }
    for time in 1...2 as ClosedRange<UInt64> { keep(name, at: time) }
    #expect(known.outcome(of: name, reading.version) == outcome)
    try http.answer(name.description, by: 4...4)
    let later = try #require(http.node.tables.reading(of: name)).version
    #expect(known.outcome(of: name, later) == nil)
    #expect(known[name]?.milliseconds == 2)
    for number in 0..<UInt64(10_000) { keep(QuestionID(high: 0, low: number), at: 3) }
    #expect(known.forgottenCount == 0)
    #expect(known[name] != nil)
    for number in 10_000..<UInt64(20_000) { keep(QuestionID(high: 0, low: number), at: 3) }
    #expect(known.forgottenCount > 10_000)
    #expect(known[name] == nil)
    #expect(known[QuestionID(high: 0, low: 19_999)] != nil)
  }
}
