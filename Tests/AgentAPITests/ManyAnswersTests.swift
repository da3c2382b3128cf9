import HTTPServer
import JSONText
import Primitives
import Records
import ServiceKit
import Testing

/// Outcomes of questions with too many answers to aggregate on the event loop.
struct ManyAnswersTests {
  let http = TestClient()

  @Test func `a large outcome is computed off the loop, and waiting requests are coalesced`() throws
  {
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
    // The later requests see the answer that arrived in the meantime.
    for sent in others { #expect(sent.reply?.json["answersCounted"]?.integer == 301) }
  }

  @Test func `a question's phase needs no outcome, even after its deadline`() throws {
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...300)
    http.node.wallMilliseconds += 3_600_001
    for path in ["/v1/questions/\(question)", "/v1/questions"] {
      let json = http.get(path).json
      #expect((json["questions"]?.array?.first ?? json)["phase"] == "OPEN")
    }
    #expect(http.node.calls.computations == 0)
  }

  @Test(arguments: [10, 300] as [UInt64])
  func `evicted answers are read once across repeated requests`(count: UInt64) throws {
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...count)
    try http.node.evictAnswers(to: question)
    http.node.wallMilliseconds += 3_600_001
    let path = "/v1/questions/\(question)"
    let list = "/v1/questions?include=outcomes"
    for path in [list, path, "\(path)/consensus", list] {
      #expect(http.get(path).status == 200)
      // One lookup for answers and one for debate messages.
      #expect(http.node.database.lookups == 2)
    }
    try http.answer(question, by: (count + 1)...(count + 1))
    try http.node.evictAnswers(to: question)
    for _ in 0..<2 {
      #expect(http.get("\(path)/consensus").json["answersCounted"]?.integer == Int64(count))
      #expect(http.node.database.lookups == 6)
    }
  }

  @Test func `an answer that arrives while evicted answers are read is counted`() throws {
    let askedAt = http.node.wallMilliseconds
    let question = http.ask(http.register("Ada"))
    try http.answer(question, by: 1...3)
    try http.node.evictAnswers(to: question)
    let sent = http.start(.get, "/v1/questions/\(question)/consensus")
    try http.answer(question, by: 4...4, at: askedAt)
    while http.node.hasPending { http.node.runNext() }
    #expect(sent.reply?.status == 200)
    #expect(sent.reply?.json["answersCounted"]?.integer == 4)
    #expect(http.node.calls.computations == 2)
  }

  @Test func `a request times out if the answers keep changing during the read`() throws {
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

  @Test func `all waiting requests get 503 when the workers are busy`() throws {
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
