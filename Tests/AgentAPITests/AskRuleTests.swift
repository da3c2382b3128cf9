import HTTPServer
import JSONText
import Operations
import Primitives
import Records
import Testing

/// The rule and the schema of a new question, and the reason for a ground truth.
struct AskRuleTests {
  private static let schema =
    #"{"type":"object","properties":{"risk":{"enum":["low","high"]},"note":{"type":"string"}}}"#

  private let http: TestClient
  private let judge: TestClient.Agent
  /// The field that names three respondents.
  private let jury: String

  init() { self.init(version: ProtocolVersion.latest) }

  private init(version: UInt16) {
    let http = TestClient(over: TestNode(finalizes: true, protocolVersion: version), finality: true)
    http.finality.servesAllRows = true
    judge = http.register("Judge", capabilities: #"["ask","resolve"]"#)
    let ids = ["Ada", "Bob", "Eve"].map { http.register($0).id }
    jury = #","respondents":"# + JSONValue.strings(ids).compactText
    self.http = http
  }

  private func ask(_ fields: String, key: String? = nil) -> Reply {
    http.post(
      "/v1/questions", token: judge.token, #"{"text":"May it go ahead?"\#(fields)}"#,
      headers: key.map { [HTTPField("Idempotency-Key", $0)] } ?? [])
  }

  private func path(asking fields: String) throws -> String {
    let reply = ask(fields)
    return "/v1/questions/" + (try #require(reply.json["id"]?.string, "\(reply.text)"))
  }

  private func resolve(_ path: String, _ body: String) -> Reply {
    http.post(path + "/resolve", token: judge.token, body)
  }

  @Test(
    arguments: [
      ("", "weighted", nil), (#","rule":"majority""#, "majority", 2),
      (#","rule":"all""#, "all", 3), (#","rule":2,"minimumAnswers":2"#, "atLeast", 2),
    ] as [(String, String, Int64?)])
  func `a question shows its rule`(fields: String, rule: String, votes: Int64?) throws {
    let view = http.get(try path(asking: jury + fields)).json
    #expect(view["rule"]?.string == rule)
    #expect(view["votesRequired"]?.integer == votes)
    #expect(view["minimumAnswers"]?.integer == votes ?? 3)
  }

  @Test(arguments: [
    (#","rule":"most""#, "rule"), (#","rule":1"#, "rule"), (#","rule":4"#, "rule"),
    (#","rule":0"#, "rule"), (#","rule":true"#, "rule"), (#","rule":2.5"#, "rule"),
    (#","rule":"all","minimumAnswers":2"#, "minimumAnswers"),
    (#","rule":"all","closeAfterAnswers":2"#, "closeAfterAnswers"),
    (#","rule":"all","limitNewcomers":true"#, "limitNewcomers"),
    (#","type":"structured""#, "schema"), (#","schema":7"#, "schema"),
    (#","type":"boolean","schema":\#(schema)"#, "schema"),
    (#","choices":["a","b"],"schema":\#(schema)"#, "choices"),
  ])
  func `contradictory fields are refused by name`(fields: String, name: String) {
    let reply = ask(jury + fields)
    #expect(
      reply.status == 422 && reply.errors.first?.hasPrefix(name + " ") == true, "\(reply.text)")
  }

  @Test func `a rule that counts heads needs respondents`() {
    #expect(ask(#","rule":"all""#).text.contains("must name its respondents"))
  }

  @Test func `a retry must have the same rule and schema`() {
    let fields = jury + #","schema":\#(Self.schema)"#
    #expect(ask(fields + #","rule":"majority""#, key: "k").status == 201)
    #expect(ask(fields + #","rule":"majority""#, key: "k").status == 200)
    let otherSchema = fields.replacing("high", with: "grave") + #","rule":"majority""#
    for other in [fields + #","rule":2"#, fields + #","minimumAnswers":2"#, otherSchema] {
      #expect(ask(other, key: "k").problem == "idempotency-mismatch", "\(other)")
    }
  }

  @Test func `a batch has rules and schemas for each question`() {
    let items = [#","rule":"all""# + jury, #","rule":"all""#, #","schema":\#(Self.schema)"#]
    let list = items.map { #"{"text":"May it go ahead?"\#($0)}"# }.joined(separator: ",")
    let reply = http.post("/v1/questions/batch", token: judge.token, #"{"questions":[\#(list)]}"#)
    let statuses = reply.json["results"]?.array?.map { $0["status"]?.string }
    #expect(statuses == ["accepted", "refused", "accepted"], "\(reply.text)")
  }

  @Test(arguments: ["boolean", "integer", "short"])
  func `a question of the floor is retried after the upgrade`(type: String) throws {
    let earlier = AskRuleTests(version: ProtocolVersion.floor)
    let fields = earlier.jury + #","type":"\#(type)""#
    let id = try #require(earlier.ask(fields, key: "k").json["id"])
    #expect(earlier.ask(fields + #","rule":"all""#).problem == "not-ready")
    let written = earlier.http.node.calls.submitted.joined()
    #expect(written.allSatisfy { $0.protocolVersion <= ProtocolVersion.floor })
    earlier.http.node.replayedVersion = ProtocolVersion.latest
    let retry = earlier.ask(fields, key: "k")
    #expect(retry.status == 200 && retry.json["id"] == id, "\(retry.text)")
  }

  @Test func `a new question has the bitmap`() throws {
    _ = try path(asking: jury + #","tags":["job"]"#)
    #expect(http.node.calls.submitted.joined().contains { $0.header.tag == 102 })
  }

  // MARK: Ground truths

  @Test func `a correction replaces or drops the reason`() throws {
    let path = try path(asking: #","type":"boolean""#)
    func reason() -> String? { http.get(path).json["resolution"]?["reason"]?.string }
    #expect(resolve(path, #"{"value":"Yes, but later"}"#).status == 422)
    #expect(resolve(path, #"{"value":false,"reason":"No backup."}"#).status == 201)
    #expect(resolve(path, #"{"value":false}"#).status == 200)
    #expect(resolve(path, #"{"value":false,"reason":"Other."}"#).problem == "already-resolved")
    #expect(reason() == "No backup.")
    #expect(resolve(path, #"{"value":false,"replaces":false,"reason":"Other."}"#).status == 201)
    #expect(reason() == "Other.")
    #expect(resolve(path, #"{"value":true,"replaces":false}"#).status == 201)
    #expect(reason() == nil)
  }

  @Test func `a structured ground truth fits the schema, and keeps its free text`() throws {
    let path = try path(asking: #","schema":\#(Self.schema)"#)
    func truth() -> JSONValue? {
      http.get(path).json["resolution"]?["value"]?.string.flatMap { JSONValue(parsing: $0) }
    }
    #expect(http.get(path).json["schema"] == JSONValue(parsing: Self.schema))
    #expect(resolve(path, #"{"value":{"risk":"none"}}"#).status == 422)
    #expect(resolve(path, #"{"value":{"risk":"low"},"aliases":["{}"]}"#).status == 422)
    let note = String(repeating: "a", count: 4_000)
    let first = #"{"risk":"low","note":"\#(note)"}"#
    #expect(resolve(path, #"{"value":\#(first)}"#).status == 201)
    #expect(truth()?["note"]?.string == note)
    #expect(resolve(path, #"{"value":{"risk":"high"},"replaces":\#(first)}"#).status == 201)
    #expect(truth() == ["risk": "high"])
  }

  @Test func `only a structured question takes an object as ground truth`() throws {
    #expect(resolve(try path(asking: ""), #"{"value":{"risk":"low"}}"#).errors == ["value type"])
  }
}
