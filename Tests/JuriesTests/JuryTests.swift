import JSONText
import Juries
import Testing

/// The outcomes that count as decisions.
struct JuryTests {
  private func json(_ text: String) throws -> JSONValue { try JSONValue.parse(Array(text.utf8)) }

  @Test(arguments: [
    (#"{"settled":true,"decidedBy":"agents","value":false}"#, "decided", "decided"),
    (#"{"settled":true,"decidedBy":"resolver","value":true}"#, "undecided", "decided"),
    (#"{"settled":true,"decidedBy":null,"value":null,"winner":"yes"}"#, "undecided", "inReview"),
    (#"{"settled":true,"phase":"CONSENSUS","answer":"yes"}"#, "undecided", "inReview"),
    (#"{"settled":true,"decidedBy":"agents"}"#, "undecided", "inReview"),
    (#"{"settled":true,"decidedBy":"others","value":true}"#, "undecided", "inReview"),
    (#"{"settled":false,"decidedBy":"agents","value":true}"#, "pending", "pending"),
    (#"{"decidedBy":"agents","value":true}"#, "pending", "pending"),
  ])
  func `only a decision has a value`(outcome: String, alone: String, reviewed: String) throws {
    for (allowsReview, status) in [(false, alone), (true, reviewed)] {
      let jury = Jury(allowsReview: allowsReview)
      let report = jury.report(on: "q", try json(outcome), responses: [])
      #expect(report["status"]?.string == status)
      #expect((report["value"] != nil) == (status == "decided"))
      #expect((report["cause"] != nil) == (status == "undecided"))
    }
  }

  @Test func `a reviewer is named only if the value is theirs`() throws {
    let outcome = try json(
      #"{"settled":true,"value":true,"resolution":{"resolver":"r","reason":"Backed up."}}"#)
    let jury = Jury(allowsReview: true)
    let reviewed = jury.report(on: "q", outcome.merging(["decidedBy": "resolver"]), responses: [])
    #expect(reviewed["reviewer"] == "r" && reviewed["reason"] == "Backed up.")
    let agreed = jury.report(on: "q", outcome.merging(["decidedBy": "agents"]), responses: [])
    #expect(agreed["reviewer"] == nil && agreed["reason"] == nil)
  }

  @Test func `a question gets a majority rule and five minutes, and a tag for review`() {
    let plain = Jury(allowsReview: false).posting(["text": "Go?"], respondents: ["a"])
    #expect(
      plain.compactText
        == #"{"text":"Go?","respondents":["a"],"rule":"majority","deadlineSeconds":300}"#)
    let reviewed = Jury(allowsReview: true).posting(["rule": Jury.rule("2")], respondents: ["a"])
    #expect(reviewed["rule"] == .integer(2) && reviewed["tags"] == ["review"])
  }
}

/// The resolution of names and prefixes of IDs.
struct AgentSearchTests {
  private static let cafe = "cafe0000-0000-7000-8000-000000000001"
  private static let other = "0bad0000-0000-7000-8000-000000000002"

  private func search(_ names: String..., among agents: [(id: String, name: String)]) throws
    -> [String]
  {
    var search = AgentSearch(for: names)
    for (id, name) in agents { search.add([["id": .string(id), "name": .string(name)]]) }
    return try search.agents().map(\.id)
  }

  @Test func `a name prevails over a short prefix`() throws {
    let agents = [(Self.cafe, "ada"), (Self.other, "cafe")]
    #expect(try search("cafe", "0BAD", among: agents) == [Self.other, Self.other])
    #expect(try search("cafe0000", "ada", among: agents) == [Self.cafe, Self.cafe])
  }

  @Test func `an unknown or shared name is an error`() {
    let agents = [(Self.cafe, "ada"), (Self.other, "ada")]
    #expect(throws: AgentSearch.Failure.unknown("caf")) { try search("caf", among: agents) }
    #expect(throws: AgentSearch.Failure.ambiguous("ada", ids: [Self.cafe, Self.other])) {
      try search("ada", among: agents)
    }
  }

  @Test func `only whole IDs need no search`() {
    #expect(AgentSearch(for: [Self.cafe.uppercased()]).wholeIDs == [Self.cafe])
    #expect(AgentSearch(for: [Self.cafe, "cafe"]).wholeIDs == nil)
  }
}
