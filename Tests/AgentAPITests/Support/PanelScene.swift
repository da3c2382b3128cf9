import HTTPServer
import JSONText
import Primitives
import Testing

/// The panel `swarm` on a node with finality: Ada owns it, Bob may ask, and the test is its
/// members.
struct PanelScene {
  let scene: MemoryScene
  let members: [TestClient.Agent]

  var definition: String {
    (["members": .strings(members.map(\.id)), "askers": [.string(scene.bob.id)]] as JSONValue)
      .compactText
  }

  init() throws { self.init(try MemoryScene(finalizes: true)) }

  init(_ scene: MemoryScene) {
    self.scene = scene
    members = ["one", "two", "three"].map { scene.http.register($0) }
    scene.must(.put, "/v1/panels/swarm", definition)
  }

  /// The paths of the open consultations.
  var open: [String] {
    let tasks = scene.must(.get, "/v1/panels/swarm/tasks", token: members[2].token)["tasks"]?.array
    return (tasks ?? []).map { "/v1/consultations/\($0["consultation"]?.string ?? "")" }
  }

  /// Asks as Bob, and returns the consultation's path.
  func ask(_ body: JSONValue = ["text": "Capital?"]) -> String {
    "/v1/consultations/" + scene.make("/v1/consultations", body.compactText, token: scene.bob.token)
  }

  @discardableResult
  func reply(_ member: Int, _ path: String, step: Int = 0, _ body: JSONValue) -> Reply {
    scene.send(.put, "\(path)/steps/\(step)", body.compactText, token: members[member].token)
  }

  /// Has the members contribute in turn; a string is a draft's content.
  func replyAll(_ path: String, step: Int = 0, _ bodies: JSONValue...) {
    for (member, body) in bodies.enumerated() {
      let result = reply(member, path, step: step, body.string == nil ? body : ["content": body])
      #expect(result.status == 200, "\(result.text)")
    }
    scene.http.node.settle()
  }

  /// The path of a consultation that was decided two to one.
  func decided() -> String {
    let path = ask()
    replyAll(path, "Sydney", "Canberra.", "**canberra**")
    return path
  }

  /// Begins a request of Bob's, and runs the node until it waits.
  func start(_ path: String, _ body: JSONValue, _ headers: HTTPField...) -> TestClient.Sent {
    let sent = scene.http.start(
      .post, path, token: scene.bob.token, body: body.compact, headers: headers)
    while scene.http.node.hasPending { scene.http.node.runNext() }
    return sent
  }
}
