import JSONText
import ProgramKit
import Testing

private func decoder(_ text: String) throws -> ResponseDecoder {
  ResponseDecoder(try JSONValue.parse(Array(text.utf8)), to: "GET /x")
}

/// Returns the error of decoding `text`, without the advice that ends it.
private func defect<View: ResponseDecodable>(_: View.Type, in text: String) throws -> String? {
  let response = try decoder(text)
  do {
    _ = try View(from: response)
    return nil
  } catch {
    return String(error.description.prefix { $0 != ";" })
  }
}

@Suite struct ResponseDecoderTests {
  private struct Sample: ResponseDecodable {
    let required: [Int64]
    let nullable: String?
    let omittable: Bool?

    init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      required = try decoder.field("a")
      nullable = try decoder.field("b")
      omittable = try decoder.field(ifPresent: "c")
    }
  }

  @Test(arguments: [#"{"a":[1],"b":null}"#, #"{"a":[1],"b":null,"c":null,"unknown":1}"#])
  func `null and omitted fields are nil, and unknown ones are ignored`(text: String) throws {
    let sample = try Sample(from: decoder(text))
    #expect(sample.required == [1] && sample.nullable == nil && sample.omittable == nil)
  }

  @Test(arguments: [
    ("[]", "the response to GET /x is not an object"),
    (#"{"b":null}"#, "the response to GET /x lacks a"),
    (#"{"a":[]}"#, "the response to GET /x lacks b"),
    (#"{"a":null}"#, "a in the response to GET /x is not an array"),
    (#"{"a":[1,2.5]}"#, "a[1] in the response to GET /x is not an integer"),
    (#"{"a":[],"b":1}"#, "b in the response to GET /x is not a string"),
    (#"{"a":[],"b":"","c":"yes"}"#, "c in the response to GET /x is not true or false"),
  ])
  func `an error names the field and the request`(text: String, message: String) throws {
    #expect(try defect(Sample.self, in: text) == message)
  }
}

@Suite struct ResponseViewTests {
  private static let member = """
    {"node":"aa","name":"n","role":"edge","transportAddress":"h:1","apiAddress":"http://h:2",\
    "reachable":true,"state":"alive","votes":false,"leader":false}
    """
  private static let backup = """
    {"file":"f","bytes":7,"full":true,"height":3,"hasPending":false,"encrypted":true,\
    "texts":1,"keys":1,\
    "lostTexts":0,"lostKeys":0,"missingSpaceCount":0,"missingSpaces":[],"missingReason":null}
    """

  @Test func `a member is removed only if its role is null`() throws {
    let current = try MemberView(from: decoder(Self.member))
    #expect(current.role == .edge && !current.isRemoved && current.name == "n")
    #expect(
      try MemberView(from: decoder(Self.member.replacing("\"edge\"", with: "null"))).isRemoved)
    let roleless = Self.member.replacing(#""role":"edge","#, with: "")
    #expect(
      try defect([MemberView].self, in: "[\(Self.member),\(roleless)]")
        == "the response to GET /x lacks [1].role")
    #expect(
      try defect(MemberView.self, in: Self.member.replacing("edge", with: "witness"))
        == "role in the response to GET /x is not one of voter, learner, edge")
  }

  @Test(arguments: [
    ("invited", true, false), ("joined", true, false), ("running", true, false),
    ("standby", false, false), ("done", false, false), ("cancelled", false, true),
    ("expired", false, true),
  ])
  func `a change's phase says whether it goes on`(
    phase: String, isInProgress: Bool, isAbandoned: Bool
  ) throws {
    let text = """
      {"id":"cc","kind":"drain","phase":"\(phase)","step":"","name":"","address":"","node":null,
      "leaver":"aa","leaverLost":false,"chains":[],"expiresAt":""}
      """
    let change = try MemberChangeView(from: decoder(text))
    #expect(change.isInProgress == isInProgress && change.phase.isAbandoned == isAbandoned)
    #expect(change.node == nil && change.leaver == "aa")
  }

  @Test func `a backup is complete only if it reports that no space is missing`() throws {
    let backup = try BackupView(from: decoder(Self.backup))
    #expect(backup.isComplete && backup.archive?.bytes == 7 && !backup.hasPending)
    let partial = Self.backup.replacing(#"Count":0"#, with: #"Count":2"#)
    #expect(try !BackupView(from: decoder(partial)).isComplete)
    let silent = Self.backup.replacing(#""missingSpaceCount":0,"#, with: "")
    #expect(
      try defect(BackupView.self, in: silent) == "the response to GET /x lacks missingSpaceCount")
  }

  @Test func `a host that has not reported is not ready`() throws {
    let health = try SwarmHealthView(
      from: decoder(#"{"status":"healthy","reasons":[],"hosts":[{"node":"a","state":"active"}]}"#))
    #expect(!health.areHostsReady)
  }

  @Test func `a server that is no node has no status, and a node's must be complete`() throws {
    #expect(try StatusView(ifFromNode: decoder("{}")) == nil)
    let response = try decoder(#"{"node":"aa"}"#)
    #expect(throws: MalformedResponse.self) { try StatusView(ifFromNode: response) }
  }

  @Test(arguments: [
    (#""registration":"open","reads":"token"}"#, false),
    (#""registration":"operator","reads":"token"}"#, true),
    (#""registration":"open","reads":"open"},"closedAtNode":["reads"]"#, false),
    (#""registration":"open","reads":"open"},"closedAtNode":["registration","reads"]"#, true),
  ])
  func `access is closed if registration and reads both are`(rest: String, isClosed: Bool) throws {
    let settings = try SettingsView(from: decoder(#"{"settings":{"votersMax":5,\#(rest)}"#))
    #expect(settings.isClosed == isClosed)
  }
}
