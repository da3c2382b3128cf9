internal import Primitives
internal import AgentService
internal import GraphQLText
internal import HTTPServer
internal import JSONText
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
/// Clients that ask for the media type of GraphQL get a status that says whether anything was
/// carried out. To others that is always 200, and what is wrong stands in `errors`: many read
/// nothing else.
struct GraphQLHandler: ProtocolHandler {
  private static let mediaType = "application/graphql-response+json"

  func reply(to arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    let cost = Pacer.cost(ofRequestBytes: arrival.request.body.count)
    return try api.admission.pacer.permit(cost: cost).then { () throws(APIProblem) in
      try serve(arrival, at: api)
    }
  }

  private func serve(_ arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<
    Reply
  > {
    let headers = arrival.request.headers
    let isNamed = MediaTypes.names(GraphQLHandler.mediaType, in: headers)
    if !isNamed { try MediaTypes.checkAccept(headers, offered: "application/json") }
    let reply = { (body: [UInt8], status: Int) in
      Reply.response(
        .json(
          body, status: status,
          contentType: (isNamed ? GraphQLHandler.mediaType : "application/json")
            + "; charset=utf-8",
          headers: [HTTPField("Cache-Control", "no-store")]))
    }
    do throws(APIProblem) {
      let request = try GraphQLRequest(arrival)
      let caller = GraphQLCaller(
        token: headers["Authorization"] == nil ? nil : try arrival.token(),
        position: try arrival.position(), hasLeft: arrival.hasLeft, entry: arrival.entry)
      let plan: GraphQLPlan
      do throws(GraphQLRefusal) {
        plan = try GraphQLPlan(request, for: GraphQLCatalogue.shared.schema)
        guard plan.kind != .subscription else {
          throw GraphQLRefusal([
            GraphQLError(
              "Subscriptions require a WebSocket: open this path with the subprotocol"
                + " \(GraphQLSession.subprotocol).")
          ])
        }
      } catch {
        return .now(reply(error.response, isNamed ? 400 : 200))
      }
      return try GraphQLRun.answer(to: plan, for: caller, at: api).map { reply($0, 200) }
    } catch {
      let problem = api.service.dated(error)
      return .now(reply(GraphQLRefusal([GraphQLError(problem)]).response, problem.kind.status))
    }
  }
}

extension GraphQLRequest {
  /// Objects and lists within one another around a value of a variable, and as many in it as in the
  /// bodies of other requests.
  private static let nestingMax = 10

  fileprivate init(_ arrival: IncomingRequest) throws(APIProblem) {
    try MediaTypes.checkContentType(arrival.request.headers)
    var limits = JSONLimits.request
    limits.depth = GraphQLRequest.nestingMax
    let value: JSONValue
    do throws(JSONError) {
      value = try JSONValue.parse(arrival.request.body, limits: limits)
    } catch {
      throw APIProblem(.malformedJSON, "\(error); send one JSON object with a query")
    }
    try self.init(value)
  }

  /// Reads the object that a request is.
  init(_ value: JSONValue) throws(APIProblem) {
    guard let document = value["query"]?.string else {
      throw APIProblem(.malformedJSON, "query is required and must be a string")
    }
    let (operation, variables) = (value["operationName"], value["variables"])
    guard operation == nil || operation?.isNull == true || operation?.string != nil else {
      throw APIProblem(.malformedJSON, "operationName must be a string")
    }
    guard variables == nil || variables?.isNull == true || variables?.object != nil else {
      throw APIProblem(.malformedJSON, "variables must be an object")
    }
    self.init(document, operation: operation?.string, variables: variables)
  }
}

/// The way into conversations of `GraphQLSession`.
struct GraphQLSocketHandler: ProtocolHandler {
  func reply(to arrival: IncomingRequest, at api: AgentAPI) throws(APIProblem) -> Deferred<Reply> {
    let headers = arrival.request.headers
    guard headers["Upgrade"]?.lowercased() == "websocket", !arrival.request.isHead else {
      throw APIProblem(
        .methodNotAllowed, "/graphql accepts POST, and GET only for a WebSocket upgrade",
        headers: [("Allow", "POST")])
    }
    // Clients may offer older protocols beside it, also before it.
    let offered = headers.values("Sec-WebSocket-Protocol").flatMap { $0.split(separator: ",") }
    guard offered.contains(where: { $0.filter { $0 != " " } == GraphQLSession.subprotocol }) else {
      throw APIProblem(
        field: "Sec-WebSocket-Protocol", rule: "choice",
        "must offer \(GraphQLSession.subprotocol)")
    }
    // Browsers cannot send one, and do so in their first message.
    let token = headers["Authorization"] == nil ? nil : try arrival.token()
    return .now(
      .upgrade(
        WebSocketUpgrade(
          subprotocol: GraphQLSession.subprotocol, silenceCode: GraphQLSession.silenceCode
        ) { line in
          GraphQLSession(on: line, at: api, token: token)
        }))
  }
}
