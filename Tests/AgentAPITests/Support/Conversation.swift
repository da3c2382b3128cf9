import Primitives
import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Testing

/// Clients of `/v1/ws` over sockets that a test steps.
final class SocketSide {
  let sockets = SteppedSockets()
  let feed = ScriptedFeed()
  let node = TestNode()
  let api: AgentAPI

  /// Opens rooms with the events of the scripted feed, or with those of the node.
  init(ofNode: Bool = false) {
    let service = AgentService(backend: node)
    let events: any RoomFeed = ofNode ? service.events : feed
    let rooms = RoomRegistry(events, later: { [unowned node] in node.later($0) }) { [sockets] in
      RecordingGroup(sockets)
    }
    api = AgentAPI(service, rooms: rooms)
  }

  /// What became of a request for a socket.
  struct Opening {
    var response: HTTPResponse?
    var subprotocol: String?
    var line: RecordingLine?
    var talk: (any WebSocketSession)?
  }

  /// Asks for a socket.
  func open(_ headers: [HTTPField] = []) throws -> Opening {
    let request = try #require(HTTPRequest(.get, "/v1/ws", headers: headers))
    var opening = Opening()
    let ways = Responder(
      park: { true }, respond: { opening.response = $0 }, stream: { _, _ in RecordingSink() },
      upgrade: { [sockets] upgrade in
        let line = RecordingLine(sockets)
        opening.subprotocol = upgrade.subprotocol
        opening.line = line
        opening.talk = upgrade.begin(line)
        return 101
      })
    api.handle(request, ways)
    while opening.response == nil, opening.line == nil, node.hasPending { node.runNext() }
    return opening
  }

  /// Lets everything happen that is under way, and clients read.
  func settle(_ lines: RecordingLine...) {
    var isMoving = true
    while isMoving {
      isMoving = false
      while node.hasPending { node.runNext() }
      for following in feed.followings { isMoving = following.advance(upTo: 64) || isMoving }
      while sockets.obeyNext() { isMoving = true }
      for line in lines { line.read() }
      while sockets.reportNext() { isMoving = true }
    }
  }
}

extension RecordingLine {
  var messages: [JSONValue] { texts.map { (try? JSONValue.parse($0)) ?? .null } }
}

extension WebSocketSession {
  func say(_ text: String) { received(Array(text.utf8)) }
}
