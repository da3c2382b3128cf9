internal import Primitives
internal import AgentService
internal import GraphQLText
internal import HTTPServer
internal import JSONText
internal import Records
internal import ServiceKit

extension Route {
  static let graphQL = Route(
    .post, "/graphql",
    ServiceEndpoint(
      ofProtocol: "runGraphQL", "Executes a GraphQL query or mutation.", policy: .gateway),
    .handler(GraphQLHandler()))
  static let graphQLSocket = Route(
    .get, "/graphql",
    ServiceEndpoint(
      ofProtocol: "openGraphQLSocket", "Opens a WebSocket for GraphQL, including subscriptions.",
      policy: .gateway),
    .handler(GraphQLSocketHandler()))
}

/// GraphQL over HTTP.
///
/// For clients that accept the GraphQL media type, the status shows whether the document was
/// executed. Others get 200 with the details in `errors`, since many read nothing else.
struct GraphQLHandler: ProtocolHandler {
  private static let mediaType = "application/graphql-response+json"

  func reply(to incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    let cost = Pacer.cost(ofRequestBytes: incoming.request.body.count)
    return try api.admission.pacer.permit(cost: cost).then { () throws(APIProblem) in
      try serve(incoming, at: api)
    }
  }

  private func serve(_ incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<
    Reply
  > {
    let headers = incoming.request.headers
    let acceptsGraphQLType = MediaTypes.isListed(GraphQLHandler.mediaType, in: headers)
    if !acceptsGraphQLType { try MediaTypes.checkAccept(headers, mediaType: "application/json") }
    let reply = { (body: [UInt8], status: Int) in
      Reply.response(
        .json(
          body, status: status,
          contentType: (acceptsGraphQLType ? GraphQLHandler.mediaType : "application/json")
            + "; charset=utf-8",
          headers: [HTTPField("Cache-Control", "no-store")]))
    }
    do throws(APIProblem) {
      let request = try GraphQLRequest(incoming)
      let caller = GraphQLCaller(
        token: headers["Authorization"] == nil ? nil : try incoming.token(),
        position: try incoming.position(), isDisconnected: incoming.isDisconnected,
        entry: incoming.entry, level: try incoming.clientLevel())
      let plan: GraphQLPlan
      do throws(GraphQLRefusal) {
        plan = try GraphQLPlan(request, for: GraphQLCatalog.shared.schema)
        guard plan.kind != .subscription else {
          throw GraphQLRefusal([
            GraphQLError(
              "Subscriptions require a WebSocket: open this path with the subprotocol"
                + " \(GraphQLSession.subprotocol).")
          ])
        }
      } catch {
        return .now(reply(error.response, acceptsGraphQLType ? 400 : 200))
      }
      return try GraphQLRun.response(to: plan, for: caller, at: api).map { reply($0, 200) }
    } catch {
      let problem = api.service.withRetryDelay(error)
      return .now(reply(GraphQLRefusal([GraphQLError(problem)]).response, problem.kind.status))
    }
  }
}

extension GraphQLRequest {
  /// The maximum JSON depth: the envelope around a variable, plus the depth of other request
  /// bodies.
  private static let nestingMax = 10

  fileprivate init(_ incoming: IncomingRequest) throws(APIProblem) {
    try MediaTypes.checkContentType(incoming.request.headers)
    var limits = JSONLimits.request
    limits.depth = GraphQLRequest.nestingMax
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue.parse(incoming.request.body, limits: limits)
    } catch {
      throw APIProblem(.malformedJSON, "\(error); send one JSON object with a query")
    }
    try self.init(value)
  }

  /// Parses a request object.
  init(_ value: JSONValue) throws(APIProblem) {
    guard let document = value["query"]?.string else {
      throw APIProblem(.malformedJSON, "query is required and must be a string")
    }
    let operation = value["operationName"]
    let variables = value["variables"]
    guard operation == nil || operation?.isNull == true || operation?.string != nil else {
      throw APIProblem(.malformedJSON, "operationName must be a string")
    }
    guard variables == nil || variables?.isNull == true || variables?.object != nil else {
      throw APIProblem(.malformedJSON, "variables must be an object")
    }
    self.init(document, operation: operation?.string, variables: variables)
  }
}

/// The handler that upgrades a connection to a `GraphQLSession`.
struct GraphQLSocketHandler: ProtocolHandler {
  func reply(to incoming: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    let headers = incoming.request.headers
    guard headers["Upgrade"]?.lowercased() == "websocket", !incoming.request.isHead else {
      throw APIProblem(
        .methodNotAllowed, "/graphql accepts POST, and GET only for a WebSocket upgrade",
        headers: [("Allow", "POST")])
    }
    // Clients may also offer older subprotocols, in any order.
    let subprotocols = headers.values("Sec-WebSocket-Protocol").flatMap { $0.split(separator: ",") }
    guard subprotocols.contains(where: { $0.filter { $0 != " " } == GraphQLSession.subprotocol })
    else {
      throw APIProblem(
        field: "Sec-WebSocket-Protocol", rule: "choice",
        "must offer \(GraphQLSession.subprotocol)")
    }
    // Browsers cannot set this header, and send the token in their first message.
    let token = headers["Authorization"] == nil ? nil : try incoming.token()
    let level = try incoming.clientLevel()
    return .now(
      .upgrade(
        WebSocketUpgrade(
          subprotocol: GraphQLSession.subprotocol, timeoutCode: GraphQLSession.timeoutCode
        ) { socket in
          GraphQLSession(on: socket, at: api, token: token, level: level)
        }))
  }
}
