import CommandLineTool
import JSONText
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct ValidatorsViewTests {
  private static let response = #"""
    {"epoch":3,"lastHeight":10020,"ending":false,"quorum":2,"validators":[
      {"node":"bb","status":"active","bond":10000.000000},
      {"node":"aa","status":"leaving","bond":10000.000000},
      {"node":"cc","status":"joining","bond":10000.000000}],
     "changes":[{"added":["cc"],"removed":["aa"],"consenting":["bb"]}],
     "asOf":{"height":24,"executedRoot":"00"}}
    """#

  private func view(_ text: String = response) throws -> ValidatorsView {
    try Responses.decode(JSONValue.parse(Array(text.utf8)))
  }

  @Test func `lists keys, proposed changes and approvals`() throws {
    let text = try view().text(Transcript().console())
    #expect(
      text == """
        NODE  STATUS    BOND  KEY
        aa    leaving  10000  aa
        bb    active   10000  bb
        cc    joining  10000  cc
        epoch 3, block 24; quorum is 2 of 2
        proposed change, with 1 of the 2 approvals required before block 10020:
          add       cc
          remove    aa
          approved  bb

        """)
  }

  @Test func `lists nodes by name in natural order`() throws {
    let names = NodeNames([
      .init(id: "aa", name: "node-10"), .init(id: "bb", name: "node-2"),
      .init(id: "cc", name: "node-3"),
    ])
    let text = try view().text(Transcript().console(), names: names)
    #expect(text.hasPrefix("NODE     STATUS    BOND  KEY\nnode-2   active   10000  bb\nnode-3 "))
    #expect(text.contains("  add       node-3\n  remove    node-10\n  approved  node-2\n"))
  }

  @Test func `announces an upcoming validator set change`() throws {
    let text = Self.response.replacing("\"ending\":false", with: "\"ending\":true")
    let shown = try view(text).text(Transcript().console())
    #expect(shown.contains("the validator set changes after block 10020\n"))
    #expect(throws: MalformedResponse.self) { try view("{}") }
  }
}
