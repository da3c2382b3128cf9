import JSONText
import Platform
import ProgramTestKit
import Synchronization
import Testing

/// The requests, output and exit statuses of `decide`.
struct DecideCommandTests {
  private static let decide = "decide Drop? --respondents ada,ben"
  private static let open = #"{"settled":false,"winner":"yes"}"#
  private static let undecided = #"{"settled":true,"winner":"yes","rule":"all","votesRequired":2}"#

  private static func decided(_ value: String, by decider: String = "agents") -> String {
    #"{"settled":true,"decidedBy":"\#(decider)","value":\#(value),"#
      + #""resolution":{"resolver":"r1","reason":"There is a backup."}}"#
  }

  /// Returns a node that serves `outcomes` in turn; an empty one stands for an outage.
  private func node(_ outcomes: String...) throws -> ScriptedNode {
    let polls = Mutex(0)
    return try ScriptedNode { request in
      switch request.path.prefix(while: { $0 != "?" }) {
      case "/v1/agents":
        return (200, #"{"agents":[{"id":"a1","name":"ada"},{"id":"b1","name":"ben"}]}"#)
      case "/v1/agents/r1": return (200, #"{"name":"dana"}"#)
      case "/v1/questions": return (201, #"{"id":"q1"}"#)
      case "/v1/questions/q1/consensus":
        let index = polls.withLock { count in
          count += 1
          return min(count, outcomes.count) - 1
        }
        return outcomes[index].isEmpty ? (503, "{}") : (200, outcomes[index])
      case "/v1/questions/q1/responses":
        return (
          200,
          #"{"responses":[{"agent":"a1","name":"ada","kind":"value","value":true},"#
            + #"{"agent":"b1","name":"ben","kind":"failure","error":"No\u001b[2J quota"}]}"#
        )
      case "/v1/questions/q1/receipt": return (200, #"{"format":"swarmoracle.decision/1"}"#)
      default: return (404, "{}")
      }
    }
  }

  private func posting(at node: ScriptedNode) throws -> JSONValue {
    let request = try #require(node.server.requests.first { $0.method == "POST" })
    return try JSONValue.parse(Array(request.body.utf8))
  }

  @Test(arguments: [
    ("", "true", 0), ("", "false", 3), ("--type integer", "0", 0),
    ("--choice ship --choice wait", #""wait""#, 0),
    ("--choice ship --choice wait --expect ship", #""ship""#, 0),
    ("--choice ship --choice wait --expect ship", #""wait""#, 3),
    ("--choice yes --choice no", "false", 3), ("--choice yes --choice no --expect yes", "true", 0),
    ("--choice yes --choice no --expect no", "true", 3),
    ("--choice yes --choice no --expect no", "false", 0),
  ])
  func `the exit status states the decision`(options: String, value: String, status: Int) throws {
    let result = try node(Self.open, Self.decided(value)).run("\(Self.decide) \(options) -o json")
    #expect(Int(result.status) == status, "\(result.errors)")
    #expect(try JSONValue.parse(Array(result.output.utf8))["value"]?.compactText == value)
  }

  @Test func `a question is a boolean decided by a majority, unless options say otherwise`() throws
  {
    let plain = try node(Self.decided("true"))
    _ = plain.run(Self.decide)
    let body = try posting(at: plain)
    #expect(body["type"] == "boolean" && body["rule"] == "majority" && body["tags"] == nil)
    #expect(body["respondents"] == ["a1", "b1"])

    let typed = try node(Self.decided("{}"))
    let schema = typed.directory.file("schema.json")
    try Files.save(schema, Array(#"{"type":"object"}"#.utf8))
    _ = typed.run("\(Self.decide) --schema \(schema) --rule 2 --timeout 9 --key k1")
    let other = try posting(at: typed)
    #expect(other["type"] == nil && other["schema"] == ["type": "object"])
    #expect(other["rule"] == .integer(2) && other["deadlineSeconds"] == .integer(9))
    #expect(typed.server.requests.contains { $0.headers.contains("Idempotency-Key: k1") })
  }

  @Test func `without a decision, it prints the responses and saves the receipt`() throws {
    let node = try node(Self.undecided)
    let receipt = node.directory.file("receipt.json")
    let result = node.run("\(Self.decide) --receipt \(receipt)")
    #expect(result.status == 4 && result.errors.contains("no value has the 2 votes"))
    #expect(result.output.contains("(failed)") && result.output.contains("quota"))
    #expect(!result.output.contains("\u{1b}") && !result.output.hasPrefix("value"))
    #expect(Files.exists(receipt))
  }

  @Test func `a ground truth is no decision unless a review was requested`() throws {
    #expect(try node(Self.decided("true", by: "resolver")).run(Self.decide).status == 4)
  }

  @Test func `a review outlasts an outage, and names the person and the reason`() throws {
    let node = try node(Self.undecided, "", Self.undecided, Self.decided("true", by: "resolver"))
    let result = node.run("\(Self.decide) --review")
    #expect(result.status == 0 && result.errors.contains("#review"), "\(result.errors)")
    #expect(result.output.contains("dana") && result.output.contains("There is a backup."))
    #expect(try posting(at: node)["tags"] == ["review"])
    #expect(node.calls.count { $0.contains("until=resolved") } == 3)
  }

  @Test(arguments: [
    ("decide Drop?", 64), ("decide Drop? --respondents ada,ada", 64),
    ("decide Drop? --respondents ada,", 64), ("decide Drop? --respondents ada,zoe", 1),
    ("decide Drop? --respondents ada --expect yes", 64),
    ("decide Drop? --respondents ada --receipt /nonexistent/receipt.json", 64),
  ])
  func `a mistake is reported before anything is asked`(line: String, status: Int) throws {
    let node = try node(Self.decided("true"))
    #expect(Int(node.run(line).status) == status)
    #expect(!node.calls.contains { $0.hasPrefix("POST") })
  }

  @Test(arguments: [
    ("agent answer ID --failure Timeout", #"{"failure":"Timeout"}"#),
    ("agent answer ID --pass --reasoning Unsure", #"{"pass":true,"reasoning":"Unsure"}"#),
    ("agent resolve ID no --reason Unsafe", #"{"value":"no","reason":"Unsafe"}"#),
    (
      "agent ask Drop? --rule all",
      #"{"text":"Drop?","category":"factual","rule":"all","deadlineSeconds":3600}"#
    ),
  ])
  func `the agent commands send rules, failures and reasons`(line: String, body: String) throws {
    let node = try ScriptedNode { _ in (201, "{}") }
    let result = node.run(line.replacing("ID", with: "0190c2f4-7d5a-7000-8000-000000000001"))
    #expect(result.status == 0 && node.server.requests.map(\.body) == [body], "\(result.errors)")
  }
}
