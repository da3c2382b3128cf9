import JSONText
import ProgramKit
import Testing

@Suite struct ControlViewTests {
  private func view(
    role: String = "follower", term: Int = 3, leader: String? = "a", applied: Int = 9,
    commit: Int = 9, coordination: String = "led", states: [String: String] = [:]
  ) throws -> ControlView {
    let members = ["a", "b", "c"].map { id in
      #"{"node":"\#(id)","state":"\#(states[id] ?? "alive")","role":"voter","region":"","rules":0}"#
    }
    let text = """
      {"role":"\(role)","term":\(term),"leader":\(leader.map { "\"\($0)\"" } ?? "null"),
      "commit":\(commit),"applied":\(applied),"coordination":"\(coordination)",
      "rules":{"inForce":10,"known":10},
      "members":[{"node":"a","votes":true}],"view":[\(members.joined(separator: ","))]}
      """
    return try decode(text)
  }

  private func decode(_ text: String) throws -> ControlView {
    try ControlView(from: ResponseDecoder(JSONValue.parse(Array(text.utf8)), to: "a test"))
  }

  @Test func `agree when there is one leader and all members are alive`() throws {
    let (a, b, c) = (try view(role: "leader"), try view(), try view())
    #expect(ControlView.agree([("a", a), ("b", b), ("c", c)]))
    #expect(!ControlView.agree([("a", a), ("b", b), ("c", nil)]))
    #expect(!ControlView.agree([]))
    for other in [
      try view(term: 4), try view(leader: "b"), try view(leader: nil), try view(role: "leader"),
      try view(coordination: "partitioned"), try view(states: ["b": "suspect"]),
      try view(states: ["a": "down"]),
    ] {
      #expect(!ControlView.agree([("a", a), ("b", b), ("c", other)]))
    }
    // A node's view of its own state is ignored.
    #expect(ControlView.agree([("a", a), ("b", b), ("c", try view(states: ["c": "suspect"]))]))
  }

  @Test func `are caught up when applied indexes match and no entry is pending`() throws {
    let caughtUp = try view()
    #expect(ControlView.areCaughtUp([caughtUp, caughtUp]))
    #expect(!ControlView.areCaughtUp([caughtUp, nil]))
    #expect(!ControlView.areCaughtUp([caughtUp, try view(applied: 8)]))
    #expect(!ControlView.areCaughtUp([try view(commit: 10), try view(commit: 10)]))
  }

  @Test(arguments: ["null", "[]", "{}", #"{"role":"leader"}"#])
  func `reject a malformed response`(text: String) {
    #expect(throws: MalformedResponse.self) { try decode(text) }
  }

  @Test func `show whether a node has detected a partition`() throws {
    let groups = [[0], [1, 2]]
    func detects(_ index: Int, _ view: ControlView) throws -> Bool {
      let views = try zip(1..., ["a", "b", "c"]).map {
        (index: $0, id: $1, view: try self.view())
      }
      return ControlView.hasDetectedPartition(
        on: (index, ["a", "b", "c"][index - 1], view), in: groups, views)
    }
    let isolated = ["b": "down", "c": "down"]
    #expect(try detects(1, view(leader: nil, coordination: "partitioned", states: isolated)))
    #expect(try detects(1, view(leader: nil, coordination: "settling", states: isolated)) == false)
    #expect(try detects(1, view(leader: "b", states: isolated)) == false)
    #expect(try detects(1, view(coordination: "partitioned", states: ["b": "down"])) == false)
    #expect(try detects(2, view(leader: "c", states: ["a": "down"])))
    #expect(try detects(2, view(leader: "a", states: ["a": "down"])) == false)
    #expect(try detects(3, view(leader: "b", states: ["a": "suspect"])) == false)
  }
}
