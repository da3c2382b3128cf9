import AgentAPI
import AgentService
import AnswerCore
import Crypto
import EventService
import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import SwarmBackend
import Testing

/// Streams omit the statements that their client cannot decode.
struct StatementVersionTests {
  private static let plain = QuestionID(high: 1, low: 1)
  private static let addressed = QuestionID(high: 1, low: 2)

  /// Returns a bundle with a question without respondents, and then one with them.
  private static func bundle(isSigned: Bool) -> SignedBundle {
    let operations = [plain, addressed].map { question in
      var posting = QuestionPosting(
        question: question, asker: AgentID(high: 1, low: 1), text: "Which one is it?",
        category: .factual, deadlineMilliseconds: 1_900_000_060_000, minimumAnswers: 1, choices: [])
      var terms = QuestionTerms(AnswerFormat(.short), policy: QuestionPolicy(boundsWeights: true))
      terms.respondents = question == addressed ? [AgentID(high: 1, low: 2)] : []
      posting.terms = terms
      return SwarmOperation.ask(posting).encoded
    }
    let time = HybridTime(milliseconds: 1_899_999_999_000, counter: 0)
    var bundle = TestNode.bundle(operations, ofPeer: 0, after: nil, at: time).value
    if isSigned {
      bundle.authentication = .init(payloads: operations, contexts: [[], []], verifiedCount: 2)
    }
    return bundle
  }

  @Test(arguments: [
    (true, "", [plain]), (true, "&statementVersion=9", [plain, addressed]),
    (false, "", [plain, addressed]),
  ])
  func `a stream omits newer statements and advances its cursor, live and resumed`(
    isSigned: Bool, query: String, expected: [QuestionID]
  ) throws {
    let http = TestClient()
    let target = "/v1/events?rooms=questions" + query
    let live = try #require(http.start(.get, target).sink)
    http.node.advance(milliseconds: 0)
    let bundle = Self.bundle(isSigned: isSigned)
    http.node.feedObserver?.becameDurable([bundle])
    http.node.advance(milliseconds: 100)
    let resumed = try #require(http.start(.get, target + "&after=0").sink)
    http.node.advance(milliseconds: 100)
    for sink in [live, resumed] {
      let events = sink.takeEvents()
      #expect(events.compactMap { $0.data["question"]?.string } == expected.map(\.description))
      let cursor = try #require(events.last?.cursor.flatMap { SwarmPosition($0) })
      #expect(cursor[bundle.header.lane] == 1)
    }
  }

  @Test(arguments: ["", #","after":"0""#])
  func `sockets of one topic each get the statements of their version`(after: String) throws {
    let harness = SocketHarness()
    let old = try harness.open(query: "?unknown=1")
    let new = try harness.open(query: "?statementVersion=9")
    let oldSocket = try #require(old.socket)
    let newSocket = try #require(new.socket)
    for client in [old, new] {
      client.session?.receiveText(#"{"type":"join","room":"questions"\#(after)}"#)
    }
    let versions: [UInt16] = [8, 9, 9]
    for version in versions {
      let json = Array("\(version)".utf8)
      harness.feed.add([FeedEvent(type: "question:new", json: json, statementVersion: version)])
    }
    harness.settle(oldSocket, newSocket)
    func received(_ socket: RecordingSocket) -> [Int64?] {
      socket.messages.flatMap { $0["events"]?.array ?? [] }.map(\.integer)
    }
    #expect(received(oldSocket) == [8])
    #expect(received(newSocket) == [8, 9, 9])
    for socket in [oldSocket, newSocket] {
      #expect(socket.messages.last?["cursor"]?.string == ScriptedFeed.cursor(3).description)
    }
  }

  @Test func `a handshake with an invalid version is rejected`() throws {
    let handshake = try SocketHarness().open(query: "?statementVersion=65536")
    #expect(handshake.response?.status == 422)
  }
}
