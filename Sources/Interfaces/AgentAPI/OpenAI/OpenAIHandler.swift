internal import PanelService
internal import AgentService
package import HTTPServer
internal import JSONText
internal import Operations
internal import Primitives
internal import ServiceKit
internal import SwarmState

extension Route {
  /// The routes of OpenAI's protocol, on which every panel is a model.
  static let openAI = [
    route(.post, "/v1/chat/completions", "createChatCompletion", .completion(ChatFormat.self)),
    route(.post, "/v1/responses", "createResponse", .completion(ResponsesFormat.self)),
    route(.get, "/v1/models", "listModels", .models),
    route(.get, "/v1/models/{model}...", "getModel", .models),
  ]

  private static func route(
    _ method: HTTPMethod, _ path: String, _ name: String, _ handler: OpenAIHandler
  ) -> Route {
    Route(
      method, path,
      ServiceEndpoint(
        ofProtocol: name, "Serves OpenAI's API.",
        policy: method == .post ? .gateway.polled : .read(of: .swarm)), .handler(handler))
  }
}

/// The OpenAI-compatible API. It translates each completion request to a consultation, a question
/// to a panel of agents.
enum OpenAIHandler: ProtocolHandler {
  case models
  case completion(any CompletionFormat.Type)

  /// The fields of the extension object `swarm`.
  private static let options = [
    "choices", "type", "decide", "rounds", "seconds", "compare", "graceSeconds", "minConfidence",
    "askEveryone",
  ]

  func reply(to incoming: IncomingRequest, at api: AgentAPI) -> Deferred<Reply> {
    .attempt { () throws(APIProblem) in
      try api.service.access.identify(incoming.token, for: .agent).then {
        credentials throws(APIProblem) in
        switch self {
        case .models:
          .now(try Self.models(incoming, try api.service.panels(askableBy: credentials)))
        case .completion(let format): try Self.complete(incoming, format, by: credentials, api)
        }
      }
    } onProblem: {
      OpenAIError(api.service.withRetryDelay($0)).reply
    }
  }

  private static func models(_ incoming: IncomingRequest, _ panels: [String]) throws(APIProblem)
    -> Reply
  {
    func model(_ name: String) -> JSONValue {
      ["id": .string(name), "object": "model", "created": .integer(0), "owned_by": "swarmoracle"]
    }
    guard let name = incoming.route.names(in: incoming.segments).first, !name.isEmpty else {
      let list: JSONValue = ["object": "list", "data": .array(panels.map(model))]
      return .response(.json(list.compact))
    }
    guard panels.contains(try split(model: name).panel) else { throw unknown(model: name) }
    return .response(.json(model(name).compact))
  }

  private static func complete(
    _ incoming: IncomingRequest, _ format: any CompletionFormat.Type, by caller: Credentials,
    _ api: AgentAPI
  ) throws(APIProblem) -> Deferred<Reply> {
    let headers = incoming.request.headers
    guard headers["User-Agent"]?.hasPrefix("swarmoracle/") != true else {
      throw APIProblem(.invalid, "a model agent cannot use a panel as its model: that could loop")
    }
    let body = try parse(incoming)
    guard let model = body["model"]?.string else {
      throw APIProblem(field: "model", rule: "required", "must be the name of a panel")
    }
    let (panel, rule) = try split(model: model)
    let extras = body.nonNull("swarm") ?? [:]
    guard extras.object?.allSatisfy({ options.contains($0.key) }) == true else {
      throw APIProblem(
        field: "swarm", rule: "unknown", "can have " + options.joined(separator: ", "))
    }
    // OpenAI's SDKs retry without an idempotency key, but count their attempts.
    let attempt = headers["X-Stainless-Retry-Count"].flatMap { Int($0) }
    var call = OperationCall(
      token: try incoming.token(), position: try incoming.position(),
      idempotencyKey: headers["Idempotency-Key"].flatMap { $0.isEmpty ? nil : $0 },
      isDisconnected: incoming.isDisconnected, entry: incoming.entry,
      level: try incoming.clientLevel())
    call.body = extras.merging([
      "panel": .string(panel), "decide": rule.map { .string($0) } ?? extras["decide"],
      "chat": try format.chat(of: body), "join": attempt.map { $0 > 0 ? "recent" : "never" },
    ])
    return try api.run(call, as: .consult, on: api.service.panelHandler).then { view in
      let run = CompletionRun(
        api, format.init(request: body), for: caller, isDisconnected: incoming.isDisconnected)
      return body["stream"]?.bool == true ? .now(run.stream(view)) : run.respond(view)
    }
  }

  private static func parse(_ incoming: IncomingRequest) throws(APIProblem) -> JSONValue {
    do throws(JSONError) {
      return try JSONValue.parse(incoming.request.body, limits: .document)
    } catch {
      guard case .tooManyMembers = error.reason else { throw incoming.problem(for: error) }
      throw APIProblem(.payloadTooLarge, "\(APIProblem.contextOverflow) exceeded: \(error)")
    }
  }

  /// Reads `PANEL` or `PANEL:RULE`.
  private static func split(model: String) throws(APIProblem) -> (panel: String, rule: String?) {
    let rule = PanelRule.allCases.map(\.name).first { model.hasSuffix(":" + $0) }
    let panel = String(model.dropLast(rule.map { $0.count + 1 } ?? 0))
    guard PanelDefinition.isName(panel) else { throw unknown(model: model) }
    return (panel, rule)
  }

  private static func unknown(model: String) -> APIProblem {
    APIProblem(
      .notFound,
      "model \"\(model.prefix(80))\" is not a panel of this key; see GET /v1/models."
        + " A name may end in :vote, :rank, :synthesize or :adaptive")
  }
}

extension LargeBodies {
  /// The requests that carry a prompt or a draft, in any swarm.
  package static let ofPanels = LargeBodies(
    bytesMax: PanelLimits.requestBytesMax, hint: "\(APIProblem.contextOverflow) exceeded"
  ) { segments in
    let path = Array(segments.dropFirst(segments.dropFirst().first == "swarms" ? 3 : 1))
    let isStep = path.count == 4 && path[0] == "consultations" && path[2] == "steps"
    return isStep || [["chat", "completions"], ["responses"], ["consultations"]].contains(path)
  }
}
