internal import JSONText
internal import ProgramKit

/// Questions whose rule counts heads.
extension WriteKind {
  /// Safety: no node reports a value before it has the required votes, or another value later.
  /// Liveness: the last response ends the question, although its deadline outlasts the drill.
  static let decision = WriteKind(name: "a decision by a rule", levels: [.quorum, .final]) {
    session in
    let version = try session.client().get("/v1/ledger/head")["rules"]?.integer ?? 0
    guard version >= JuryVote.protocolVersion else { return }
    let vote = JuryVote.all[session.name.utf8.reduce(0) { $0 + Int($1) } % JuryVote.all.count]
    let jurors = session.fixture.reviewers
    let terms = vote.terms.merging([
      "text": .string("Is \(session.name) approved?"), "deadlineSeconds": WriteFixture.deadline,
      "respondents": .strings(jurors.map(\.id)),
    ])
    let path = try "/v1/questions/" + session.create("/v1/questions", terms)
    for (juror, response) in zip(jurors, vote.responses) {
      guard try session.client().get("\(path)/consensus")["value"] == JSONValue.null else {
        throw WorkFailure("\(path) has a value without the votes that its rule requires")
      }
      try session.send("POST", "\(path)/answers", response, as: juror.token)
    }
    session.expect("\(path)/consensus") {
      $0["value"] == JSONValue.null || $0["value"] == vote.value
    }
    guard session.level == .final else { return }
    for read in ["\(path)/consensus", "\(path)/consensus?consistency=final"] {
      session.expect(read) { $0["settled"] == .bool(true) && $0["value"] == vote.value }
    }
    session.expect("\(path)/responses") { body in
      body["responses"]?.array?.count { $0["kind"] != "none" } == vote.responses.count
    }
  }
}

/// The responses of up to three jurors, of which only the last settles the question.
private struct JuryVote: Sendable {
  let terms: JSONValue
  let responses: [JSONValue]
  /// `null` if the rule is not met.
  let value: JSONValue

  /// The first protocol version that has rules.
  static let protocolVersion: Int64 = 10

  private static let yes: JSONValue = ["value": "yes"]
  private static let no: JSONValue = ["value": "no"]
  private static let failure: JSONValue = ["failure": "The model did not respond."]
  private static let majority: JSONValue = ["type": "boolean", "rule": "majority"]
  private static let unanimity: JSONValue = ["type": "boolean", "rule": "all"]
  private static let flag: JSONValue = ["type": "boolean"]
  private static let schema: JSONValue = [
    "type": "object", "properties": ["safe": flag, "urgent": flag], "required": ["safe", "urgent"],
  ]

  private static func review(safe: Bool, urgent: Bool) -> JSONValue {
    ["safe": .bool(safe), "urgent": .bool(urgent)]
  }

  static let all = [
    JuryVote(terms: majority, responses: [no, no], value: .bool(false)),
    JuryVote(terms: majority, responses: [yes, failure, yes], value: .bool(true)),
    JuryVote(terms: majority, responses: [failure, failure], value: .null),
    JuryVote(terms: unanimity, responses: [yes, yes, yes], value: .bool(true)),
    JuryVote(terms: unanimity, responses: [yes, no], value: .null),
    JuryVote(terms: unanimity, responses: [yes, yes, failure], value: .null),
    JuryVote(
      terms: ["schema": schema, "rule": .number(2)],
      responses: [
        ["value": review(safe: true, urgent: false)], ["value": review(safe: false, urgent: true)],
        ["value": review(safe: true, urgent: true)],
      ], value: review(safe: true, urgent: true)),
  ]
}
