internal import AgentService
internal import HTTPServer
internal import Records
internal import ServiceKit

extension Route {
  static let mcp = Route(
    .post, "/mcp",
    ServiceEndpoint(
      ofProtocol: "mcp", "Serves the Model Context Protocol (MCP).", policy: .gateway),
    .handler(MCPHandler()))
}

/// The handler for language models and the programs around them: the Model Context Protocol over
/// "Streamable HTTP", in all its versions, without sessions.
///
/// A request is checked in this order:
///
/// ```
/// media types (415, 406) ─ JSON-RPC (-32700, -32600) ─ `_meta` (-32602) ─ header fields (-32020)
///   ─ version (-32022) ─ method (-32601) ─ parameters (-32602) ─ the endpoint's own checks
/// ```
///
/// What an endpoint refuses is the result of a tool and no error of the protocol: a model can act
/// on it, and no client takes it for the end of its session.
struct MCPHandler: ProtocolHandler {
  func reply(to arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    // Where reads need a token, hosts learn that from the status when they connect.
    try api.service.access.identify(arrival.token, for: .open, through: arrival.entry).then { _ in
      serve(arrival, at: api)
    }
  }

  private func serve(_ arrival: IncomingRequest, at api: AgentAPI) -> Deferred<Reply> {
    let headers = arrival.request.headers
    do throws(APIProblem) {
      try MediaTypes.checkContentType(headers)
      try MediaTypes.checkAccept(headers, offered: "application/json")
    } catch {
      // Clients show a refusal in the form of their own protocol only.
      let message = MCPText.refusal(error, MCPText.read(error.json))
      return .now(MCPFault(.invalidRequest, message, status: error.kind.status).reply)
    }
    do throws(MCPFault) {
      switch try MCPMessage(arrival.request.body) {
      case .remark: return .now(.response(HTTPResponse(status: 202)))
      case .request(let id, let method, let parameters):
        let era = MCPEra(of: method, parameters, headers)
        do throws(MCPFault) {
          if era == .stateless { try MCPEra.check(method, parameters, headers) }
          let call = try MCPHandler.call(of: arrival)
          return try MCPExchange(
            api: api, id: id, method: method, parameters: parameters, era: era, call: call,
            takesStream: MCPHandler.takesStream(headers)
          ).reply()
        } catch {
          var fault = error
          fault.id = id
          if era == .handshake { fault.status = 200 }
          throw fault
        }
      }
    } catch {
      var fault = error
      fault.omitsUnknownID = headers["MCP-Protocol-Version"] ?? "" >= "2025-11-25"
      return .now(fault.reply)
    }
  }

  private static func takesStream(_ headers: HTTPHeaders) -> Bool {
    do throws(APIProblem) {
      try MediaTypes.checkAccept(headers, offered: WatchHub.mediaType)
      return true
    } catch {
      return false
    }
  }

  /// What all operations that a request leads to have in common.
  private static func call(of arrival: IncomingRequest) throws(MCPFault) -> OperationCall {
    // An endpoint that needs a token says so; the others are open to whoever shows a broken one.
    var call = OperationCall(token: try? arrival.token())
    call.hasLeft = arrival.hasLeft
    call.entry = arrival.entry
    let headers = arrival.request.headers
    if let text = headers[IncomingRequest.positionHeader] {
      guard !headers.isRepeated(IncomingRequest.positionHeader), let position = SwarmPosition(text)
      else {
        throw MCPFault(
          .invalidParameters,
          "the \(IncomingRequest.positionHeader) header is not a valid consistency token")
      }
      call.position = position
    }
    if let key = headers["Idempotency-Key"] {
      guard !headers.isRepeated("Idempotency-Key"), CallOptions.keyLength.contains(key.utf8.count)
      else {
        throw MCPFault(
          .invalidParameters, "the Idempotency-Key header must have 1 to 200 characters")
      }
      call.idempotencyKey = key
    }
    return call
  }
}
