internal import AgentService
internal import HTTPServer
internal import ServiceKit

extension Route {
  static let socket = Route(
    .get, "/v1/ws",
    ServiceEndpoint(
      ofProtocol: "openSocket", "Opens a WebSocket for API calls and event subscriptions.",
      policy: .gateway),
    .handler(WebSocketHandler()))
}

/// The way into conversations of `RPCSession`.
struct WebSocketHandler: ProtocolHandler {
  func reply(to arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    guard let hall = api.rooms else { throw .overloaded(60, "this node does not serve WebSockets") }
    let headers = arrival.request.headers
    let offer = "Sec-WebSocket-Protocol"
    let isNamed = headers[offer] != nil
    guard !isNamed || headers.containsToken(offer, RPCSession.name) else {
      throw APIProblem(
        field: offer, rule: "unknown", "offers no supported subprotocol; use \(RPCSession.name)")
    }
    let subprotocol = isNamed ? RPCSession.name : nil
    // Browsers cannot send one, and do so in their first message.
    let token = headers["Authorization"] == nil ? nil : try arrival.token()
    return try api.service.access.identify(
      { () throws(APIProblem) in token ?? [] }, for: token == nil ? .always : .agentOrOperator
    ).map { credentials in
      .upgrade(
        WebSocketUpgrade(subprotocol: subprotocol) { line in
          RPCSession(at: api, hall, on: line, credentials, token)
        })
    }
  }
}
