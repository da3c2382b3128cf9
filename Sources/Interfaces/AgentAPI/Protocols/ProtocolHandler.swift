internal import HTTPServer
internal import ServiceKit

/// What serves the requests of a route in a form of its own.
///
/// Path and method fit; everything else is for the handler to check, since clients of another
/// protocol want refusals in its form.
protocol ProtocolHandler: Sendable {
  /// Answers a request, at once or later. A problem that is thrown goes out as the routes for JSON
  /// give it.
  func reply(to arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply>
}

/// What goes out.
enum Reply {
  /// A whole answer.
  case response(HTTPResponse)
  /// A body that is written piece by piece, beginning with this call.
  case stream(contentType: String, begin: (any EventSink) -> Void)
  /// The connection becomes a WebSocket, whose talk begins with this call.
  case upgrade(WebSocketUpgrade)
}

/// A connection that becomes a WebSocket.
package struct WebSocketUpgrade {
  /// The protocol that was chosen of those that the client offers.
  package let subprotocol: String?
  /// The code with which a client is sent away that has sent no message within ten seconds.
  package var silenceCode = RPCSession.Code.silent
  /// Begins the talk over the line.
  package let begin: (any SocketLine) -> any WebSocketSession
}
