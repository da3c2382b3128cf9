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

/// The handler for LLM hosts: the Model Context Protocol over "Streamable HTTP", in all its
/// versions, without sessions.
///
/// A request is checked in this order:
///
/// ```
/// media types (415, 406) ─ JSON-RPC (-32700, -32600) ─ `_meta` (-32602) ─ header fields (-32020)
///   ─ version (-32022) ─ method (-32601) ─ parameters (-32602) ─ the endpoint's own checks
/// ```
///
/// An endpoint's problem becomes a tool result, not a protocol error, so the model can act on it
/// and the client does not end its session.
struct MCPHandler: ProtocolHandler {
  func reply(to incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    // If reads require a token, hosts learn that from the HTTP status when they connect.
    try api.service.access.identify(incoming.token, for: .open, through: incoming.entry).then { _ in
      serve(incoming, at: api)
    }
  }

  private func serve(_ incoming: IncomingRequest, at api: AgentAPI) -> Deferred<Reply> {
    let headers = incoming.request.headers
    do throws(APIProblem) {
      try MediaTypes.checkContentType(headers)
      try MediaTypes.checkAccept(headers, mediaType: "application/json")
    } catch {
      // Clients display only errors in their own protocol's format.
      let message = MCPText.refusal(error, MCPText.read(error.json))
      return .now(MCPError(.invalidRequest, message, status: error.kind.status).reply)
    }
    do throws(MCPError) {
      switch try MCPMessage(incoming.request.body) {
      case .notification: return .now(.response(HTTPResponse(status: 202)))
      case .request(let id, let method, let parameters):
        let era = MCPEra(of: method, parameters, headers)
        do throws(MCPError) {
          if era == .stateless { try MCPEra.check(method, parameters, headers) }
          let call = try MCPHandler.call(of: incoming)
          return try MCPExchange(
            api: api, id: id, method: method, parameters: parameters, era: era, call: call,
            acceptsStream: MCPHandler.acceptsStream(headers)
          ).reply()
        } catch {
          var failure = error
          failure.id = id
          if era == .handshake { failure.status = 200 }
          throw failure
        }
      }
    } catch {
      var failure = error
      let version = headers["MCP-Protocol-Version"] ?? ""
      failure.omitsUnknownID = version >= "2025-11-25"
      return .now(failure.reply)
    }
  }

  private static func acceptsStream(_ headers: HTTPHeaders) -> Bool {
    do throws(APIProblem) {
      try MediaTypes.checkAccept(headers, mediaType: WatchHub.mediaType)
      return true
    } catch {
      return false
    }
  }

  /// Returns the template for a request's endpoint calls.
  private static func call(of incoming: IncomingRequest) throws(MCPError) -> OperationCall {
    // A malformed token counts as absent: only endpoints that require a token fail.
    var call = OperationCall(token: try? incoming.token())
    call.isDisconnected = incoming.isDisconnected
    call.entry = incoming.entry
    do throws(APIProblem) { call.level = try incoming.clientLevel() } catch {
      throw MCPError(.invalidParameters, error.detail)
    }
    let headers = incoming.request.headers
    if let text = headers[IncomingRequest.positionHeader] {
      guard !headers.isRepeated(IncomingRequest.positionHeader), let position = SwarmPosition(text)
      else {
        throw MCPError(
          .invalidParameters,
          "the \(IncomingRequest.positionHeader) header is not a valid consistency token")
      }
      call.position = position
      call.dropsPosition = incoming.dropsPosition
    }
    if let key = headers["Idempotency-Key"] {
      guard !headers.isRepeated("Idempotency-Key"), CallOptions.keyLength.contains(key.utf8.count)
      else {
        throw MCPError(
          .invalidParameters, "the Idempotency-Key header must have 1 to 200 characters")
      }
      call.idempotencyKey = key
    }
    return call
  }
}
