import Foundation
import JSONText
import Primitives
import Records
import SwarmOracleClient
import Testing

/// Tests of the drafts that the SDK stores.
struct TextRulesTests {
  private static let schema: JSONValue = ["properties": ["verdict": ["enum": ["yes", "no"]]]]
  private static let data: JSONValue = ["urgent": .bool(true), "verdict": "no"]

  private var sdkRules: any TextRules {
    let genesis = SwarmGenesis(
      cluster: ClusterID(digest: .zero), name: "signed",
      nonce: SwarmGenesis.nonce(admin: AgentID(high: 0, low: 1)),
      protocolVersion: ProtocolVersion.latest, validators: [NodeID(key: .zero)],
      followsHosts: false)
    return AgentSigner(AgentKey(genesis, token: "token", seed: .zero)).rules
  }

  private func closedFields(of draft: JSONValue, rules: JSONValue) throws -> JSONValue? {
    let prompt: JSONValue = [
      "response_format": ["json_schema": ["schema": Self.schema]],
      "tools": [["function": ["name": "review", "parameters": Self.schema]]], "swarm": rules,
    ]
    return try sdkRules.draft(of: draft, for: prompt).1["closedFields"]
  }

  private func vectors(_ name: String) throws -> [JSONValue] {
    let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    let file = try Data(contentsOf: tests.appending(path: "Vectors/\(name).json"))
    return try #require(JSONValue.parse(Array(file)).array)
  }

  @Test func `the keys of drafts match the vectors`() throws {
    for vector in try vectors("draft-keys") {
      let draft = try #require(vector["draft"])
      let (_, text) = try sdkRules.draft(of: draft, for: #require(vector["prompt"]))
      for name in ["comparedAs", "fields", "unmatched"] {
        #expect(text[name]?.normalized == vector["stored"]?[name]?.normalized, "\(draft)")
      }
    }
  }

  @Test func `a truth takes the keys of the drafts that state it`() throws {
    for vector in try vectors("truth-keys") {
      let prompt = try #require(vector["prompt"])
      let drafts = try #require(vector["drafts"]?.array)
      for truth in try #require(vector["matching"]?.array).compactMap(\.string) {
        let keys = try sdkRules.keys(ofTruth: truth, for: prompt, among: drafts)
        #expect(.strings(keys) == vector["keys"], "\(truth)")
      }
      for truth in try #require(vector["others"]?.array).compactMap(\.string) {
        #expect(try sdkRules.keys(ofTruth: truth, for: prompt, among: drafts) == [], "\(truth)")
      }
    }
  }

  @Test func `output and tool calls have closed fields if the asker wants them`() throws {
    let output: JSONValue = ["content": .string(Self.data.compactText)]
    let calls: JSONValue = ["toolCalls": [["name": "review", "arguments": Self.data]]]
    let rules: JSONValue = ["fieldVote": .bool(true)]
    #expect(try closedFields(of: output, rules: rules) == [#"/verdict="no""#, "/urgent=true"])
    #expect(
      try closedFields(of: calls, rules: rules) == [#"review/verdict="no""#, "review/urgent=true"])
    #expect(try closedFields(of: output, rules: [:]) == nil)
    #expect(try closedFields(of: ["content": "No JSON."], rules: rules) == nil)
  }
}
