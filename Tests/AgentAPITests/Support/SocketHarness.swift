import Primitives
import AgentAPI
import AgentService
import HTTPServer
import JSONText
import Testing

/// Clients of `/v1/ws` on mock sockets that a test drives step by step.
final class SocketHarness {
  let sockets = SteppedSockets()
  let feed = ScriptedFeed()
  let node: TestNode
  let api: AgentAPI

  /// Serves topics from the scripted feed, or from the node's own events.
  convenience init(usesNodeFeed: Bool = false) {
    let node = TestNode()
    self.init(node, AgentService(backend: node), usesNodeFeed: usesNodeFeed)
  }

  /// Serves the events of another client's node.
  convenience init(sharing http: TestClient) {
    self.init(http.node, http.api.service, usesNodeFeed: true)
  }

  private init(_ node: TestNode, _ service: AgentService, usesNodeFeed: Bool) {
    self.node = node
    let events: any TopicFeed = usesNodeFeed ? service.events : feed
    let topics = TopicRegistry(events, later: { [unowned node] in node.later($0) }) { [sockets] in
      RecordingGroup(sockets)
    }
    api = AgentAPI(service, topics: topics)
  }

  /// The result of an upgrade request.
  struct Handshake {
    var response: HTTPResponse?
    var subprotocol: String?
    var socket: RecordingSocket?
    var session: (any WebSocketSession)?
  }

  /// Requests a WebSocket upgrade.
  func open(_ headers: [HTTPField] = [], query: String = "") throws -> Handshake {
    let request = try #require(HTTPRequest(.get, "/v1/ws" + query, headers: headers))
    var handshake = Handshake()
    let responder = Responder(
      park: { true }, respond: { handshake.response = $0 }, stream: { _, _ in RecordingSink() },
      upgrade: { [sockets] upgrade in
        let socket = RecordingSocket(sockets)
        handshake.subprotocol = upgrade.subprotocol
        handshake.socket = socket
        handshake.session = upgrade.begin(socket)
        return 101
      })
    api.handle(request, responder)
    while handshake.response == nil, handshake.socket == nil, node.hasPending { node.runNext() }
    return handshake
  }

  /// Runs all pending work, with the given clients reading, until nothing is in flight.
  func settle(_ clients: RecordingSocket...) {
    var madeProgress = true
    while madeProgress {
      madeProgress = false
      while node.hasPending { node.runNext() }
      for subscription in feed.subscriptions {
        madeProgress = subscription.advance(upTo: 64) || madeProgress
      }
      while sockets.runNextCommand() { madeProgress = true }
      for socket in clients { socket.read() }
      while sockets.deliverNextReport() { madeProgress = true }
    }
  }
}

extension RecordingSocket {
  var messages: [JSONValue] { texts.map { (try? JSONValue.parse($0)) ?? .null } }
}

extension WebSocketSession {
  func receiveText(_ text: String) { received(Array(text.utf8)) }
}
