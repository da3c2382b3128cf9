internal import HandlerKit
internal import AgentService
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

/// A request for an endpoint that a handler has read from a message of its own, and not from a
/// path.
struct OperationCall {
  /// The endpoint's name.
  var operation = ""
  /// What stands in the path and in the query of its route, by name.
  var parameters: [JSONMember] = []
  /// The object that comes with the request; `nil` for none.
  var body: JSONValue?
  /// The bearer token; `nil` for none.
  var token: [UInt8]?
  /// What the client has seen or written elsewhere.
  var position = SwarmPosition()
  /// The client's name for this request, the same in every retry of it.
  var idempotencyKey: String?
  /// Whether the client has gone away.
  var hasLeft: () -> Bool = { false }
  /// Whether its caller has reserved the bytes of the result.
  var isReserved = false
  /// The restrictions of the node that forwarded it.
  var entry = EntryPolicy()
}

/// What a call came to: just what the endpoint's route would answer.
struct OperationResult {
  /// The status of success.
  let status: Int
  /// The result.
  let output: Output
}

extension AgentAPI {
  /// Runs an endpoint that has a route for JSON. A refusal is a result, too: each handler tells it
  /// in its own way.
  func run(_ call: OperationCall) -> Deferred<Result<OperationResult, APIProblem>> {
    let start = service.backend.now
    guard let place = Route.places[call.operation] else {
      let problem = APIProblem(
        .notFound, "unknown operation \"\(call.operation.prefix(80))\"; see /openapi.json")
      return .now(.failure(problem))
    }
    let end = { [self] (result: Result<Output, APIProblem>) in
      let result = result.map { output in
        let statuses = Route.all[place].statuses
        return OperationResult(
          status: output.isNew ? statuses[0] : statuses.last ?? 200, output: output)
      }.mapError { service.dated($0) }
      count(place, status: result.status, since: start)
      return result
    }
    do throws(APIProblem) {
      switch try begin(call, Route.all[place], start) {
      case .now(let output): return .now(end(.success(output)))
      case .later(let wait): return .later { done in wait { done(.success(end($0))) } }
      }
    } catch {
      return .now(end(.failure(error)))
    }
  }

  private func begin(
    _ call: OperationCall, _ route: Route, _ start: Instant
  ) throws(APIProblem) -> Deferred<Output> {
    try admit(call, route, start).then { [self] request, values throws(APIProblem) in
      call.isReserved
        ? try service.pipeline.run(route.endpoint, request, values)
        : try run(route.endpoint, request, values)
    }
  }

  /// Validates and authenticates a client's call of an endpoint, and runs it for its typed result.
  func run<Handler: SwarmHandler, Input, Value>(
    _ call: OperationCall, as endpoint: TypedEndpoint<Handler, Input, Value>,
    on handler: @escaping (RequestContext) -> Handler
  ) throws(APIProblem) -> Deferred<Value> {
    guard let place = Route.places[endpoint.erased.name] else {
      preconditionFailure("\(endpoint.erased.name) has no route")
    }
    let start = service.backend.now
    return try Deferred.attempt { () throws(APIProblem) in
      try admit(call, Route.all[place], start).then {
        [service] request, values throws(APIProblem) in
        try service.pipeline.call(endpoint, Input(values), on: handler(request))
      }
    }.map { [self] result throws(APIProblem) in
      let status = if case .failure(let problem) = result { problem.kind.status } else { 200 }
      count(place, status: status, since: start)
      return try result.mapError(service.dated).get()
    }
  }

  private func admit(_ call: OperationCall, _ route: Route, _ start: Instant) throws(APIProblem)
    -> Deferred<(RequestContext, FieldValues)>
  {
    let endpoint = route.endpoint
    let (names, query) = try call.names(of: route)
    let values = try endpoint.query.read(.object(query)).get()
    var options = CallOptions(of: values)
    options.idempotencyKey = call.idempotencyKey
    let access = endpoint.access(hasToken: call.token != nil) { values[$0] != nil }
    let patience = route.patience(milliseconds: options.timeoutMilliseconds)
    return try service.reach(call.position, withinMilliseconds: patience).then {
      [self] () throws(APIProblem) in
      try service.access.identify(
        { () throws(APIProblem) in try call.givenToken() }, for: access, through: call.entry
      )
      .map { credentials throws(APIProblem) in
        let body = try call.read(endpoint.body)
        var request = RequestContext(
          by: credentials, seeing: call.position, options, about: names,
          bytes: call.body?.compact ?? [], since: start, hasLeft: call.hasLeft)
        request.readOnlyEntry = call.entry.readOnlyNode
        return (request, body ?? values)
      }
    }
  }
}

extension OperationCall {
  /// Tells what the route's path names from the parameters of its query.
  fileprivate func names(
    of route: Route
  ) throws(APIProblem) -> (names: [String], query: [JSONMember]) {
    var query = parameters
    var names: [String] = []
    for part in route.path {
      let name: String
      switch part {
      case .literal: continue
      case .name(let text), .names(let text), .rest(let text): name = text
      }
      guard let index = query.firstIndex(where: { $0.key == name }) else {
        throw APIProblem(field: name, rule: "required", "is required")
      }
      switch query.remove(at: index).value {
      case .string(let text): names.append(text)
      case .integer(let number): names.append("\(number)")
      case .array(let parts):
        guard case .names = part, !parts.isEmpty else { fallthrough }
        for part in parts {
          names.append(part.string ?? String(decoding: part.compact, as: UTF8.self))
        }
      case .null, .bool, .decimal, .object:
        throw APIProblem(field: name, rule: "type", "must be a string")
      }
    }
    return (names, query)
  }

  fileprivate func read(_ rule: ObjectRule?) throws(APIProblem) -> FieldValues? {
    guard let rule else {
      guard body == nil || body?.isNull == true || body == [:] else {
        throw APIProblem(
          field: "body", rule: "unknown", "is not accepted by this endpoint; omit it")
      }
      return nil
    }
    return try rule.read(body ?? .object([])).get()
  }

  /// The token, where the endpoint takes one.
  func givenToken() throws(APIProblem) -> [UInt8] {
    guard let token else {
      throw APIProblem(
        .unauthenticated, "authentication required; send the API key from registration")
    }
    return token
  }
}

extension Result where Success == OperationResult, Failure == APIProblem {
  /// The status with which the route for JSON would answer.
  var status: Int {
    switch self {
    case .success(let result): result.status
    case .failure(let problem): problem.kind.status
    }
  }
}
