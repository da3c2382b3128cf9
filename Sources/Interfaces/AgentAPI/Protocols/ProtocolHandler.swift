internal import HTTPServer
internal import ServiceKit

/// A handler that serves a route in another protocol's format.
///
/// Path and method have been matched. The handler checks the rest, since clients expect errors in
/// their protocol's format.
protocol ProtocolHandler: Sendable {
  /// Responds to a request, immediately or later. A thrown problem is sent as on the JSON routes.
  func reply(to incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply>
}

/// A response to an HTTP request.
enum Reply {
  /// A complete response.
  case response(HTTPResponse)
  /// A streaming response, which `begin` starts writing.
  case stream(contentType: String, begin: (any EventSink) -> Void)
  /// An upgrade to a WebSocket.
  case upgrade(WebSocketUpgrade)
}

/// The parameters of a WebSocket upgrade.
package struct WebSocketUpgrade {
  /// The subprotocol selected from the client's offer.
  package let subprotocol: String?
  /// The close code for a client that sends no message within ten seconds.
  package var timeoutCode = RPCSession.CloseCode.timeout
  /// Starts the session on the socket.
  package let begin: (any MessageSocket) -> any WebSocketSession
}
