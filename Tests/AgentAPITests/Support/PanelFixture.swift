import HTTPServer
import JSONText
import Primitives
import Testing

/// The panel `swarm` on a node with finality: Ada owns it, Bob may ask, and the test acts as its
/// members.
struct PanelFixture {
  let fixture: MemoryFixture
  let members: [TestClient.Agent]

  var definition: String {
    (["members": .strings(members.map(\.id)), "askers": [.string(fixture.bob.id)]] as JSONValue)
      .compactText
  }

  init() throws { self.init(try MemoryFixture(finalizes: true)) }

  init(_ fixture: MemoryFixture) {
    self.fixture = fixture
    members = ["one", "two", "three"].map { fixture.http.register($0) }
    fixture.must(.put, "/v1/panels/swarm", definition)
  }

  /// The paths of the open consultations.
  var open: [String] {
    let tasks = fixture.must(.get, "/v1/panels/swarm/tasks", token: members[2].token)["tasks"]?
      .array
    return (tasks ?? []).map { "/v1/consultations/\($0["consultation"]?.string ?? "")" }
  }

  /// Asks as Bob, and returns the consultation's path.
  func ask(_ body: JSONValue = ["text": "Capital?"]) -> String {
    "/v1/consultations/"
      + fixture.create("/v1/consultations", body.compactText, token: fixture.bob.token)
  }

  @discardableResult
  func reply(_ member: Int, _ path: String, step: Int = 0, _ body: JSONValue) -> Reply {
    fixture.send(.put, "\(path)/steps/\(step)", body.compactText, token: members[member].token)
  }

  /// Submits one contribution per member, in order; a string is a draft's content.
  func replyAll(_ path: String, step: Int = 0, _ bodies: JSONValue...) {
    for (member, body) in bodies.enumerated() {
      let result = reply(member, path, step: step, body.string == nil ? body : ["content": body])
      #expect(result.status == 200, "\(result.text)")
    }
    fixture.http.node.settle()
  }

  /// Returns the path of a consultation that was decided two to one.
  func decided() -> String {
    let path = ask()
    replyAll(path, "Sydney", "Canberra.", "**canberra**")
    return path
  }

  /// Starts a request as Bob, and runs the node until it is idle.
  func start(_ path: String, _ body: JSONValue, _ headers: HTTPField...) -> TestClient.SentRequest {
    let sent = fixture.http.start(
      .post, path, token: fixture.bob.token, body: body.compact, headers: headers)
    while fixture.http.node.hasPending { fixture.http.node.runNext() }
    return sent
  }

  /// Changes settings of the panel.
  func configure(_ settings: JSONValue) {
    let fields = (JSONValue(parsing: definition)?.object ?? []) + (settings.object ?? [])
    fixture.must(.put, "/v1/panels/swarm", JSONValue.object(fields).compactText)
  }

  /// Starts a chat completion with further fields.
  func chat(_ fields: JSONValue = [:], attempt: Int = 0) -> TestClient.SentRequest {
    start(
      "/v1/chat/completions",
      fields.merging([
        "model": "swarm", "messages": fields["messages"] ?? [["role": "user", "content": "?"]],
      ]), HTTPField("X-Stainless-Retry-Count", "\(attempt)"))
  }
}
