import HTTPServer
import JSONText
import Primitives
import Records
import ServiceKit
import Testing

/// Outcomes of questions with more answers than the loop looks at.
struct ManyAnswersTests {
  let http = TestClient()

  @Test func `many answers are decided on apart, once for all who ask meanwhile`() throws {
    let question = http.ask(http.register("Ada"))
    let path = "/v1/questions/\(question)/consensus"
    try http.answer(question, by: 1...300)
    let first = http.start(.get, path)
    let others = [http.start(.get, path), http.start(.get, path)]
    #expect(http.node.calls.computations == 1)
    try http.answer(question, by: 301...301)
    while http.node.hasPending { http.node.runNext() }
    #expect(http.node.calls.computations == 2)
    #expect(first.reply?.json["answersCounted"]?.integer == 300)
    for sent in [first] + others { #expect(sent.reply?.json["winner"]?.string == "Paris") }
    // They came later, and see what is there by then.
    for sent in others { #expect(sent.reply?.json["answersCounted"]?.integer == 301) }
  }

  @Test func `what became of a question with many answers is found out apart`() throws {
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...300)
    // What was found out for the first is known to the second.
    for (phase, found) in [("OPEN", [0, 0]), ("CLOSED", [1, 0])] {
      for (path, computations) in zip(["/v1/questions/\(question)", "/v1/questions"], found) {
        let before = http.node.calls.computations
        let json = http.get(path).json
        #expect((json["questions"]?.array?.first ?? json)["phase"]?.string == phase)
        #expect(http.node.calls.computations == before + computations, "\(phase) \(path)")
      }
      http.node.wallMilliseconds += 3_600_001
    }
  }

  @Test(arguments: [10, 300] as [UInt64])
  func `answers at rest are read once, however often somebody asks`(count: UInt64) throws {
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...count)
    try http.node.evictAnswers(to: question)
    http.node.wallMilliseconds += 3_600_001
    let path = "/v1/questions/\(question)"
    for path in ["/v1/questions", path, "\(path)/consensus", "/v1/questions"] {
      #expect(http.get(path).status == 200)
      // Answers, and what was said in debates.
      #expect(http.node.database.lookups == 2)
    }
    try http.answer(question, by: (count + 1)...(count + 1))
    try http.node.evictAnswers(to: question)
    for _ in 0..<2 {
      #expect(http.get("\(path)/consensus").json["answersCounted"]?.integer == Int64(count))
      #expect(http.node.database.lookups == 6)
    }
  }

  @Test func `an answer that comes while those at rest are read is decided on, too`() throws {
    let asked = http.node.wallMilliseconds
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...3)
    try http.node.evictAnswers(to: question)
    let sent = http.start(.get, "/v1/questions/\(question)/consensus")
    try http.answer(question, by: 4...4, at: asked)
    while http.node.hasPending { http.node.runNext() }
    #expect(sent.reply?.status == 200)
    #expect(sent.reply?.json["answersCounted"]?.integer == 4)
    #expect(http.node.calls.computations == 2)
  }

  @Test func `who asks for answers that go on changing is told so in time`() throws {
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...3)
    try http.node.evictAnswers(to: question)
    http.node.readFault = .moved
    let sent = http.start(.get, "/v1/questions/\(question)/consensus")
    for _ in 0..<10 { http.node.runNext() }
    #expect(sent.reply == nil)
    http.node.now = http.node.now + .seconds(5)
    while http.node.hasPending { http.node.runNext() }
    #expect(sent.reply?.status == 503)
  }

  @Test func `when nobody has time to decide, all who ask are told to come back`() throws {
    let question = http.ask(http.register("Ada"))
    let path = "/v1/questions/\(question)/consensus"
    try http.answer(question, by: 1...300)
    http.node.readFault = .busy(retryAfterSeconds: 1)
    let sent = [http.start(.get, path), http.start(.get, path)]
    while http.node.hasPending { http.node.runNext() }
    #expect(sent.map { $0.reply?.status } == [503, 503])
    http.node.readFault = nil
    #expect(http.get(path).json["answersCounted"]?.integer == 300)
  }
}
