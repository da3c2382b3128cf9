package import AgentService
internal import ControlCore
internal import ControlService
internal import EventService
package import HTTPServer
internal import HandlerKit
internal import JSONText
internal import Platform
package import Primitives
package import ServiceKit
internal import SwarmBackend
package import WebSockets

/// The callbacks for responding to one request: exactly one response is sent.
package struct Responder {
  /// Reserves a slot for a deferred response. `false` means that the request has already been
  /// rejected as overloaded, and nothing more may be sent.
  package var park: () -> Bool
  /// Sends a complete response.
  package var respond: (HTTPResponse) -> Void
  /// Starts a streaming response with a media type and headers.
  package var stream: (String, [HTTPField]) -> any EventSink
  /// Whether the client has closed its connection; long waits should poll it.
  package let isDisconnected: () -> Bool
  /// Upgrades the connection to a WebSocket or rejects the upgrade, and returns the status sent.
  /// `nil` if WebSockets are not served.
  package let upgrade: ((WebSocketUpgrade) -> Int)?

  package init(
    park: @escaping () -> Bool, respond: @escaping (HTTPResponse) -> Void,
    stream: @escaping (String, [HTTPField]) -> any EventSink,
    isDisconnected: @escaping () -> Bool = { false }, upgrade: ((WebSocketUpgrade) -> Int)? = nil
  ) {
    self.upgrade = upgrade
    self.isDisconnected = isDisconnected
    self.park = park
    self.respond = respond
    self.stream = stream
  }
}

/// The HTTP front end of the service: it routes requests to endpoints, and encodes results as JSON.
///
/// Every route runs the same checks in the same order, and reports the first failure:
///
/// ```
/// path (404) ─ method (405) ─ position (422, 503) ─ Accept (406) ─ token (401, 403)
///   ─ query (422) ─ media type (415) ─ JSON (400) ─ fields (422) ─ resource (404)
///   ─ capability (403) ─ state (409, 422) ─ write or read (500, 503, 504)
/// ```
///
/// Confined to the loop thread of the node.
package final class AgentAPI {
  package let service: AgentService
  private var metrics = APIMetrics(routes: Route.all.count)
  /// Reused between responses to keep its buffer.
  private var writer = JSONWriter(capacity: 16_384)
  let hub: WatchHub
  /// The open Model Context Protocol (MCP) subscriptions.
  let subscriptions: MCPSubscriptions
  private let origins: OriginPolicy
  private let sockets: SocketServer?
  private var openSockets = ObjectMap<WebSocket>()
  private var parkedCount = 0
  private var swarm: String { service.shared.swarm }
  /// The topics with WebSocket subscribers; `nil` if WebSockets are not served.
  let topics: TopicRegistry?
  /// The number of WebSocket calls in flight.
  var socketCalls = 0
  /// The number of deferred GraphQL requests.
  var graphQLRuns = 0
  /// Admission control for reads with large results.
  let admission: Admission

  /// Exposes a service, with WebSockets if `sockets` is set. `origins` lists the allowed CORS
  /// origins.
  package init(
    _ service: AgentService, origins: [String] = [],
    sockets: SocketServer? = nil,
    topics: TopicRegistry? = nil, budget: ByteBudget = ByteBudget()
  ) {
    self.service = service

    admission = Admission(budget, at: service.backend)
    self.origins = OriginPolicy(allowlist: origins)
    self.sockets = sockets
    self.topics =
      topics
      ?? sockets.map { sockets in
        TopicRegistry(service.events, later: { [unowned service] in service.backend.later($0) }) {
          sockets.makeGroup()
        }
      }
    hub = WatchHub(service)
    subscriptions = MCPSubscriptions(service.backend)
    service.backend.controlPlane.controlObserver = hub
    service.onSuspend = { [weak self] in self?.disconnectSubscribers() }
  }

  /// Closes the connections that carry events, so that their clients resume from their cursors. Key
  /// watches stay open, since they do not depend on the swarm.
  private func disconnectSubscribers() {
    for stream in hub.streams { stream.close() }
    subscriptions.close()
    topics?.detachGroups()
    for socket in openSockets.values { socket.close(1_001, "the swarm is closed at this node") }
  }

  /// Ends all watches and event subscriptions before the node stops.
  package func endStreams() {
    service.shared.isStopping = true
    hub.close()
    subscriptions.close()
    service.events.close()
  }

  /// Handles a request from the HTTP server.
  package func handle(_ request: HTTPRequest, _ responder: HTTPResponder) {
    handle(request, makeResponder(request, responder))
  }

  func makeResponder(_ request: HTTPRequest, _ responder: HTTPResponder) -> Responder {
    Responder(
      park: responder.park, respond: responder.respond,
      stream: { responder.stream(contentType: $0, headers: $1) },
      isDisconnected: { responder.isClientDisconnected },
      upgrade: sockets.map { sockets in
        { [self] in upgrade(request, responder, $0, sockets) }
      })
  }

  /// Upgrades a request's connection to a WebSocket; returns the status that is sent.
  private func upgrade(
    _ request: HTTPRequest, _ responder: HTTPResponder, _ upgrade: WebSocketUpgrade,
    _ sockets: SocketServer
  ) -> Int {
    guard sockets.reserve() else {
      // WebSockets are long-lived, hence the long retry delay.
      let refusal = response(of: .overloaded(60, "too many WebSockets are open"))
      responder.respond(refusal)
      return refusal.status
    }
    return responder.upgrade(request, subprotocol: upgrade.subprotocol) { connection in
      guard let connection else { return sockets.release() }
      let socket = sockets.open(
        connection.descriptor, buffered: connection.buffered, timeoutCode: upgrade.timeoutCode,
        onClosed: connection.onClosed)
      let session = upgrade.begin(socket)
      socket.onText = { session.received($0) }
      let key = ObjectIdentifier(socket)
      self.openSockets[key] = socket
      socket.onEnded = { [weak self] in
        self?.openSockets[key] = nil
        session.ended()
      }
    }
  }

  /// Handles a request, and responds immediately or later on the same thread.
  ///
  /// This is the only place that responds to a routed request or parks it.
  package func handle(_ request: HTTPRequest, _ responder: Responder) {
    let start = service.backend.now
    let responder = traced(responder.adding(origins.fields(for: request.headers)), request)
    var route = APIMetrics.noRoute
    if let preflight = origins.response(toPreflight: request) {
      return send(.response(preflight), route, since: start, responder)
    }
    do throws(APIProblem) {
      let segments = path(of: request)
      route = try Route.table.find(request.method, segments)
      let incoming = IncomingRequest(
        request: request, segments: segments, route: Route.all[route], start: start,
        isDisconnected: responder.isDisconnected)
      switch try reply(to: incoming) {
      case .now(let reply): send(reply, route, since: start, responder)
      case .later(let begin):
        guard responder.park() else { return }
        parkedCount += 1
        begin { [self] result in
          parkedCount -= 1
          switch result {
          case .success(let reply): send(reply, route, since: start, responder)
          case .failure(let problem):
            send(.response(response(of: problem)), route, since: start, responder)
          }
        }
      }
    } catch {
      send(.response(response(of: error)), route, since: start, responder)
    }
  }

  /// Reports the response if the request has a valid `traceparent` (W3C Trace Context).
  private func traced(_ responder: Responder, _ request: HTTPRequest) -> Responder {
    guard let parts = request.headers["traceparent"]?.split(separator: "-"),
      parts.prefix(4).map(\.utf8.count) == [2, 32, 16, 2],
      let trace = Hexadecimal.bytes(String(parts[1])), trace.contains(where: { $0 != 0 })
    else { return responder }
    // A request without a route is rejected, and reported without a name.
    let route = (try? Route.table.find(request.method, path(of: request))).map { Route.all[$0] }
    var wrapped = responder
    wrapped.respond = { [service, start = service.backend.now] in
      service.onTraced(
        Hexadecimal.text(trace), route?.endpoint.name ?? "", $0.status,
        service.backend.now.since(start).nanoseconds / 1_000_000)
      responder.respond($0)
    }
    return wrapped
  }

  private func path(of request: HTTPRequest) -> [String] {
    request.segments.count > 3 && request.segments[2] == swarm
      ? Route.table.localPath(request.segments) : request.segments
  }

  /// Rejects a request before it reaches a route.
  package func reject(_ request: HTTPRequest, _ problem: APIProblem, _ responder: Responder) {
    send(
      .response(response(of: problem)), APIMetrics.noRoute, since: service.backend.now,
      responder.adding(origins.fields(for: request.headers)))
  }

  /// The connections that wait for a response or carry events.
  package var connectionCount: Int {
    parkedCount + hub.streams.count + hub.watchCount + openSockets.count
  }

  // MARK: Request processing

  private func reply(to incoming: IncomingRequest) throws(APIProblem) -> Deferred<Reply> {
    if case .handler(let handler) = incoming.route.source {
      return try checkOrigin(of: incoming).then { [self] () throws(APIProblem) in
        try handler.reply(to: incoming, at: self)
      }
    }
    return try admit(incoming).then { [self] context, values throws(APIProblem) in
      try serve(incoming, context, values)
    }
  }

  /// Rejects disallowed origins. A browser cannot add a bearer token to a WebSocket handshake, so
  /// one with a valid token is from a non-browser client, regardless of its `Origin`.
  private func checkOrigin(of incoming: IncomingRequest) throws(APIProblem) -> Deferred<Void> {
    let headers = incoming.request.headers
    do throws(APIProblem) { return .now(try origins.check(headers)) } catch {
      guard incoming.request.method == .get, headers["Upgrade"]?.lowercased() == "websocket",
        headers["Authorization"] != nil
      else { throw error }
      return try service.access.identify(
        incoming.token, for: .open, through: EntryPolicy(forcedSettings: [.reads])
      ).map { _ in }
    }
  }

  /// Runs the checks that all JSON routes share.
  func admit(_ incoming: IncomingRequest) throws(APIProblem) -> Deferred<
    (RequestContext, FieldValues)
  > {
    let position = try incoming.position()
    return try service.reach(position, withinMilliseconds: incoming.positionTimeout).then {
      [self] () throws(APIProblem) in
      try MediaTypes.checkAccept(incoming.request.headers, mediaType: incoming.route.mediaType)
      let access =
        incoming.route === Route.metrics && service.backend.swarmID != nil
        ? .operator_ : incoming.access
      return try service.access.identify(incoming.token, for: access, through: incoming.entry).then
      {
        credentials throws(APIProblem) in
        .now(try incoming.read(by: credentials, seeing: position))
      }
    }
  }

  private func serve(
    _ incoming: IncomingRequest, _ context: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Reply> {
    if incoming.route.endpoint.binding == nil {
      try service.pipeline.check(incoming.route.endpoint, context, values)
    }
    switch incoming.route.source {
    case .endpoint:
      var context = context
      if incoming.route.endpoint.acceptsIdempotencyKey {
        context.timing = WriteTiming(since: context.start)
      }
      return try run(incoming.route.endpoint, context, values).map {
        [self, timing = context.timing] output in
        .response(response(of: output, incoming.route, timing))
      }
    case .metrics: return .now(.response(metricsResponse))
    case .description(let dialect):
      let document = dialect == .openAPI30 ? OpenAPIDocument.bytes30 : OpenAPIDocument.bytes31
      return .now(.response(.json(document)))
    case .watch:
      let watchRequest = try WatchRequest(values, incoming.request.headers)
      guard hub.admit() else {
        // Watches are long-lived, hence the long retry delay.
        throw .overloaded(60, "too many watches are open")
      }
      if incoming.request.isHead {
        return .now(.response(HTTPResponse(status: 200, contentType: WatchHub.mediaType)))
      }
      return .now(
        .stream(contentType: WatchHub.mediaType) { [self] sink in
          hub.watch(
            watchRequest.filter,
            after: watchRequest.after ?? service.backend.controlPlane.controlRevision,
            by: context.credentials, on: sink)
        })
    case .events(let selector): return .now(try streamEvents(selector, incoming, context, values))
    case .handler: preconditionFailure("\(incoming.route.endpoint.name) is served by a handler")
    }
  }

  /// The metrics. Outside `main` each has the label `swarm`.
  var metricsResponse: HTTPResponse {
    var text = MetricsText(labels: service.backend.swarmID == nil ? [] : [("swarm", swarm)])
    metrics.write(into: &text, names: Route.all.map(\.endpoint.name))
    text.write(hub)
    text.write(admission)
    if let sockets { text.write(sockets) }
    text.family("aragora_ws_connections", .gauge, "Open WebSocket connections.")
    text.sample(UInt64(sockets?.count ?? 0))
    if let topics { text.write(topics) }
    service.writeMetrics(into: &text)
    return HTTPResponse(status: 200, contentType: Route.metrics.mediaType, body: text.bytes)
  }

  /// Runs an endpoint once the byte budget has capacity for its result.
  func run(
    _ endpoint: ServiceEndpoint, _ context: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Output> {
    var limit: Int64?
    if case .integer(let number)? = values["limit"] { limit = number }
    let bytes = endpoint.resultBytes(limit: limit)
    guard bytes > ByteBudget.smallBytes else {
      return try service.pipeline.run(endpoint, context, values)
    }
    return try admission.run(reserving: bytes) { [service] () throws(APIProblem) in
      // The credentials may have become invalid during the wait.
      if let refusal = service.access.refusal(of: context.credentials) { throw refusal }
      return try service.pipeline.run(endpoint, context, values)
    }
  }

  private func response(of output: Output, _ route: Route, _ timing: WriteTiming?) -> HTTPResponse {
    writer.reset()
    output.write(&writer)
    writer.endLine()
    var headers: [HTTPField] = []
    if let name = output.createdID, let location = route.endpoint.binding?.location {
      headers.append(HTTPField("Location", service.shared.path(location + name)))
    }
    if let timing {
      headers.append(HTTPField("Server-Timing", timing.finish(at: service.backend.now)))
    }
    if route.endpoint.isSecret { headers.append(HTTPField("Cache-Control", "no-store")) }
    return .json(
      writer.bytes, status: output.isNew ? route.statuses[0] : route.statuses.last ?? 200,
      headers: headers)
  }

  private func response(of problem: APIProblem) -> HTTPResponse {
    Self.response(of: service.withRetryDelay(problem))
  }

  /// Renders a problem.
  package static func response(of problem: APIProblem) -> HTTPResponse {
    var headers = problem.headers.map { HTTPField($0.name, $0.value) }
    if problem.kind == .unauthenticated, headers.isEmpty {
      headers = [IncomingRequest.challenge(error: "invalid_token")]
    }
    if let seconds = problem.retryAfterSeconds {
      headers.append(HTTPField("Retry-After", "\(seconds)"))
    }
    var writer = JSONWriter()
    problem.write(to: &writer)
    return .json(
      writer.bytes, status: problem.kind.status, contentType: "application/problem+json",
      headers: headers)
  }

  private func send(_ reply: Reply, _ route: Int, since start: Instant, _ responder: Responder) {
    switch reply {
    case .response(let response):
      count(route, status: response.status, since: start)
      responder.respond(response)
    case .stream(let contentType, let begin):
      count(route, status: 200, since: start)
      // Without the second field nginx buffers a stream.
      let fields = [HTTPField("Cache-Control", "no-store"), HTTPField("X-Accel-Buffering", "no")]
      begin(responder.stream(contentType, fields))
    case .upgrade(let upgrade):
      guard let begin = responder.upgrade else {
        let refusal = response(of: .overloaded(60, "this node does not serve WebSockets"))
        return send(.response(refusal), route, since: start, responder)
      }
      count(route, status: begin(upgrade), since: start)
    }
  }

  /// Records a response in the metrics and the request history.
  func count(_ route: Int, status: Int, since start: Instant) {
    let now = service.backend.now
    let microseconds = now.since(start).nanoseconds / 1_000
    metrics.count(route: route, status: status, microseconds: microseconds)
    guard route != APIMetrics.noRoute, Route.isCharted[route] else { return }
    service.backend.history.countRequest(status: status, microseconds: microseconds, at: now)
  }
}
