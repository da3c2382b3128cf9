internal import AgentService
internal import HTTPServer
internal import Records
internal import ServiceKit

extension Route {
  static let socket = Route(
    .get, "/v1/ws",
    ServiceEndpoint(
      ofProtocol: "openSocket", "Opens a WebSocket for API calls and event subscriptions.",
      policy: .gateway),
    .handler(WebSocketHandler()))
}

/// The handler that upgrades a connection to an `RPCSession`.
struct WebSocketHandler: ProtocolHandler {
  func reply(to incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    guard let registry = api.topics else {
      throw .overloaded(60, "this node does not serve WebSockets")
    }
    let headers = incoming.request.headers
    let header = "Sec-WebSocket-Protocol"
    let offersSubprotocol = headers[header] != nil
    guard !offersSubprotocol || headers.containsToken(header, RPCSession.name) else {
      throw APIProblem(
        field: header, rule: "unknown", "offers no supported subprotocol; use \(RPCSession.name)")
    }
    let subprotocol = offersSubprotocol ? RPCSession.name : nil
    // Browsers cannot set this header, and send the token in their first message.
    let token = headers["Authorization"] == nil ? nil : try incoming.token()
    let level = try incoming.clientLevel()
    return try api.service.access.identify(
      { () throws(APIProblem) in token ?? [] }, for: token == nil ? .always : .agentOrOperator
    ).map { credentials in
      .upgrade(
        WebSocketUpgrade(subprotocol: subprotocol) { socket in
          RPCSession(at: api, registry, on: socket, credentials, token, level: level)
        })
    }
  }
}
