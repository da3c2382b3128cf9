import AnswerCore
import ExecutionCore
import HTTPServer
import JSONText
import Operations
import PanelCore
import Primitives
import Records
import SwarmState
import Testing

/// New questions and consultations have the same rules in a swarm of any age, and stored ones stay
/// in use.
struct OneRuleSetTests {
  private static let servedVersions = [ProtocolVersion.floor, ProtocolVersion.latest]

  @Test(
    arguments: servedVersions,
    [
      (#","type":"integer""#, ["5", "five", "5."], "CONSENSUS"),
      ("", ["Yes", "Yes, it is 90 days.", "Yes, it is 14 days."], "CLOSED"),
    ])
  func `answers that match only by a guess are no consensus`(
    version: UInt16, example: (fields: String, values: [String], phase: String)
  ) {
    let http = TestClient(over: TestNode(finalizes: true, protocolVersion: version), finality: true)
    let agents = ["Ada", "Bob", "Eve"].map { http.register($0) }
    let question = http.ask(
      agents[0], "What does the contract say?", more: example.fields + #","closeAfterAnswers":3"#)
    let path = "/v1/questions/\(question)"
    for (agent, value) in zip(agents, example.values) {
      let reply = http.post(path + "/answers", token: agent.token, #"{"value":"\#(value)"}"#)
      #expect(reply.status == 201)
    }
    http.finality.servesAllRows = true
    http.node.wallMilliseconds += 1_000
    http.node.advance(milliseconds: 1_000)
    #expect(http.get(path + "/consensus").json["phase"]?.string == example.phase)
  }

  // MARK: Stored questions

  /// The terms that a plain question got under protocol versions 1, 6, 7 and 8.
  private static let storedTerms: [QuestionTerms?] = [
    nil, QuestionTerms(AnswerFormat(.short)),
    QuestionTerms(AnswerFormat(.short).firstClause, policy: QuestionPolicy()),
    QuestionTerms(AnswerFormat(.short).lenient, policy: QuestionPolicy(boundsWeights: true)),
  ]

  @Test(arguments: storedTerms.indices)
  func `a stored question can be retried, answered, graded and corrected`(index: Int) throws {
    let origin = TestClient()
    let judge = origin.register("Judge", capabilities: #"["ask","answer","resolve"]"#)
    func ask(_ http: TestClient, _ fields: String = "") -> Reply {
      http.post(
        "/v1/questions", token: judge.token,
        #"{"text":"Which city?","minimumAnswers":1\#(fields)}"#,
        headers: [HTTPField("Idempotency-Key", "the-same-key")])
    }
    let id = try #require(ask(origin).json["id"]?.string)
    let http = TestClient(over: TestNode(finalizes: true), finality: true)
    http.finality.servesAllRows = true
    let answerer = http.register("Ada")
    http.node.receive(
      origin.node.calls.submitted.joined().map { operation in
        guard case .ask(var posting) = operation else { return operation }
        posting.terms = Self.storedTerms[index]
        return .ask(posting)
      })
    http.node.wallMilliseconds += 1

    let retry = ask(http)
    #expect(retry.status == 200 && retry.json["id"]?.string == id, "\(retry.text)")
    for other in [#","type":"integer""#, #","rounds":1"#, #","forfeit":0.5"#, #","tags":["a"]"#] {
      #expect(ask(http, other).problem == "idempotency-mismatch", "\(other)")
    }

    let path = "/v1/questions/\(id)"
    func write(_ suffix: String, _ body: String) -> Bool? {
      let author = suffix == "/answers" ? answerer : judge
      let reply = http.post(path + suffix, token: author.token, body)
      #expect(reply.status == 201, "\(reply.text)")
      return http.get(path + "/answers").json["answers"]?.array?.first?["correct"]?.bool
    }
    #expect(write("/answers", #"{"value":"Paris"}"#) == nil)
    #expect(http.get(path + "/consensus").json["winner"] == "Paris")
    #expect(write("/resolve", #"{"value":"Lyon"}"#) == false)
    #expect(write("/resolve", #"{"value":"paris","replaces":"Lyon"}"#) == true)
  }

  // MARK: Panels

  /// Returns a panel that the ledger has created under protocol version 8, without settings.
  private func storedPanel(upgradedTo version: UInt16) throws -> PanelFixture {
    let origin = try PanelFixture()
    let stored = origin.fixture.http.node.calls.submitted.joined().filter {
      switch $0 {
      case .register, .panel: true
      default: false
      }
    }
    let node = TestNode(finalizes: true, protocolVersion: 8)
    node.control.protocolVersion = version
    node.receive(Array(stored))
    node.advance(milliseconds: 5_000)
    let panel = PanelFixture(try MemoryFixture(over: node, ada: origin.fixture.ada))
    #expect(panel.fixture.must(.get, "/v1/ledger/head")["rules"] == .number(version))
    #expect(node.finalSummary.panels.comparisons["swarm"] == nil)
    return panel
  }

  private func derives(_ path: String, in panel: PanelFixture) -> Bool {
    panel.fixture.must(.get, path + "/steps/0", token: panel.members[0].token)["derive"] != nil
  }

  /// Checks that drafts decide a consultation if they agree, but not if that takes a guess.
  private func expectStrictness(of panel: PanelFixture) {
    func agreeing(_ second: JSONValue, _ third: JSONValue) -> Int64? {
      let path = panel.ask(Self.request)
      panel.replyAll(path, "Yes", second, third)
      return panel.fixture.must(.get, path)["agreeing"]?.integer
    }
    #expect(agreeing("Yes, there is.", "yes") == 3)
    #expect(agreeing("Yes, it is 90 days.", "Yes, it is 14 days.") == 0)
  }

  private static let request: JSONValue = [
    "text": "Is there a notice period?", "askEveryone": .bool(true), "join": "never",
  ]

  @Test(arguments: servedVersions, [false, true])
  func `a stored panel behaves like a new one`(version: UInt16, isStored: Bool) throws {
    let panel =
      try isStored
      ? storedPanel(upgradedTo: version)
      : PanelFixture(MemoryFixture(protocolVersion: version, finalizes: true))
    #expect(panel.fixture.must(.get, "/v1/panels/swarm")["derive"] == "on")
    let path = panel.ask(Self.request)
    #expect(derives(path, in: panel))
    expectStrictness(of: panel)
    panel.configure(["compare": ["/verdict"]])
    #expect(panel.fixture.must(.get, "/v1/panels/swarm")["derive"] == "on")
  }

  @Test func `a panel that derives no values is strict too`() throws {
    let panel = try PanelFixture()
    panel.configure(["derive": "off"])
    let path = panel.ask(Self.request)
    #expect(!derives(path, in: panel))
    expectStrictness(of: panel)
  }

  @Test func `an open consultation derives values only if it did when it was asked`() throws {
    let panel = try PanelFixture()
    panel.configure(["derive": "off"])
    let path = panel.ask(Self.request)
    panel.configure(["derive": "on"])
    #expect(!derives(path, in: panel))
    #expect(derives(panel.ask(["text": "Is there another?"]), in: panel))
  }
}
