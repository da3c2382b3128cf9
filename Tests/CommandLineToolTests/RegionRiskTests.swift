import CommandLineTool
import JSONText
import Primitives
import ProgramKit
import ProgramTestKit
import Records
import Testing

@Suite struct RegionRiskTests {
  private static let ids = ["a", "b", "c", "d", "e"]

  /// Runs `cluster status` against five voters and validators, of which only the first responds.
  private static func status(regions: [String], _ options: String) throws -> String {
    let control = Responses.control([
      "leader": "a", "members": .array(ids.map { ["node": .string($0), "votes": .bool(true)] }),
      "view": .array(zip(ids, regions).map { Responses.liveness($0, ["region": .string($1)]) }),
    ])
    let responses: [String: JSONValue] = [
      "/v1/status": Responses.status("a"), "/v1/control": control,
      "/v1/members": ["members": .array(ids.map { Responses.member($0) })],
      "/v1/ledger/validators": Responses.validators("a", "b", "c", "d", "e"),
    ]
    let node = try ScriptedNode { Responses.serve($0.path, from: responses) }
    return node.run("cluster status \(options)").output
  }

  private static func notes(regions: [String]) throws -> [Substring] {
    try status(regions: regions, "").split(separator: "\n").filter { $0.hasPrefix("note: ") }
  }

  @Test func `the status names each region whose loss stops a level`() throws {
    #expect(
      try Self.notes(regions: ["eu", "eu", "eu", "us", "asia"]) == [
        "note: losing region eu stops quorum and ordered: it leaves 2 of 5 voters, and a quorum "
          + "is 3; spread them over at least three regions, each with less than half",
        "note: losing region eu stops final: it leaves 2 of 5 validators, and a quorum is 4; "
          + "spread them over at least four regions, each with less than a third",
      ])
    let output = try Self.status(regions: ["eu", "eu", "us", "us", "asia"], "-o json")
    let risks = try #require(JSONValue(parsing: output)?["regionRisks"]?.array)
    #expect(risks.map { $0["region"] } == ["eu", "us"])
    #expect(risks.map { $0["levels"] } == [["final"], ["final"]])
  }

  @Test(arguments: [
    ["", "", "", "", ""], ["eu", "eu", "eu", "eu", "eu"],
    ["eu", "us", "asia", "africa", "oceania"],
  ])
  func `the status has no note for one region, or if none is critical`(regions: [String]) throws {
    #expect(try Self.status(regions: regions, "").contains("roots equal"))
    #expect(try Self.notes(regions: regions).isEmpty)
  }

  @Test(arguments: UInt64(1)...16)
  func `a layout has the ledger's quorum`(count: UInt64) throws {
    let nodes = (1...count).map { NodeID(key: Digest(words: $0, 0, 0, 0)) }
    let quorum = try #require(ValidatorSet(nodes)).quorum
    #expect(ClusterLayout.Electorate.validators.quorum(of: Int(count)) == quorum)
  }
}
