internal import SwarmBackend
internal import HandlerKit
internal import EventService
internal import ControlCore
package import ServiceKit
package import AgentService
internal import ControlService
package import HTTPServer
internal import JSONText
package import Primitives
package import WebSockets

/// The ways to answer one request: exactly one is used, once.
package struct Responder {
  /// Reserves a place for an answer that comes later; `false` means that the client has been told
  /// to come back, and nothing else may be said.
  package var park: () -> Bool
  /// Answers.
  package var respond: (HTTPResponse) -> Void
  /// Answers with a media type, header fields and a body that is written piece by piece.
  package var stream: (String, [HTTPField]) -> any EventSink
  /// Whether the client has closed its connection; to be asked now and then by what waits long.
  package let hasLeft: () -> Bool
  /// Makes the connection a WebSocket, or refuses that; gives the status that was sent. `nil` where
  /// there are none.
  package let upgrade: ((WebSocketUpgrade) -> Int)?

  package init(
    park: @escaping () -> Bool, respond: @escaping (HTTPResponse) -> Void,
    stream: @escaping (String, [HTTPField]) -> any EventSink,
    hasLeft: @escaping () -> Bool = { false }, upgrade: ((WebSocketUpgrade) -> Int)? = nil
  ) {
    self.upgrade = upgrade
    self.hasLeft = hasLeft
    self.park = park
    self.respond = respond
    self.stream = stream
  }
}

/// The HTTP front end of the service: it routes requests to endpoints, and encodes results as JSON.
///
/// A request passes the same checks in the same order whatever its route, so that a refusal says
/// the first thing that is wrong:
///
/// ```
/// path (404) ─ method (405) ─ position (422, 503) ─ Accept (406) ─ token (401, 403)
///   ─ query (422) ─ media type (415) ─ JSON (400) ─ members (422) ─ what is there (404)
///   ─ capability (403) ─ state (409, 422) ─ write or read (500, 503, 504)
/// ```
///
/// Confined to the loop thread of the node.
package final class AgentAPI {
  /// The service behind the API.
  package let service: AgentService
  private var metrics = APIMetrics(routes: Route.all.count)
  /// Kept between responses for its memory.
  private var writer = JSONWriter(capacity: 16_384)
  let hub: WatchHub
  /// The clients of the Model Context Protocol that listen.
  let subscriptions: MCPSubscriptions
  private let origins: PageOrigins
  private let sockets: SocketServer?
  private var openSockets: [ObjectIdentifier: WebSocket] = [:]
  private var parkedCount = 0
  private var swarm: String { service.shared.swarm }
  /// The rooms that are followed over WebSockets; `nil` where there are none.
  let rooms: RoomRegistry?
  /// Calls over WebSockets that are under way.
  var socketCalls = 0
  /// GraphQL requests that wait for something.
  var graphQLRuns = 0
  /// Lets reads with large results start.
  let admission: Admission

  /// Exposes a service, with WebSockets if there is somebody to serve them; pages of some
  /// other origins may use it.
  package init(
    _ service: AgentService, origins: [String] = [],
    sockets: SocketServer? = nil,
    rooms: RoomRegistry? = nil, budget: ByteBudget = ByteBudget()
  ) {
    self.service = service

    admission = Admission(budget, at: service.backend)
    self.origins = PageOrigins(allowed: origins)
    self.sockets = sockets
    self.rooms =
      rooms
      ?? sockets.map { sockets in
        RoomRegistry(service.events, later: { [unowned service] in service.backend.later($0) }) {
          sockets.makeGroup()
        }
      }
    hub = WatchHub(service)
    subscriptions = MCPSubscriptions(service.backend)
    service.backend.controlPlane.controlWatch = hub
    service.onSuspend = { [weak self] in self?.disconnectSubscribers() }
  }

  /// Closes the connections that carry events, so that their clients resume from their cursors.
  /// Watches of keys stay, since they need no swarm.
  private func disconnectSubscribers() {
    for stream in hub.streams { stream.close() }
    subscriptions.close()
    rooms?.detachAudiences()
    for socket in openSockets.values { socket.close(1_001, "the swarm is closed at this node") }
  }

  /// Ends what would go on for ever, because the node is about to stop: watches and whatever
  /// follows events.
  package func endStreams() {
    service.shared.isStopping = true
    hub.close()
    subscriptions.close()
    service.events.close()
  }

  /// Takes a request from the HTTP server.
  package func handle(_ request: HTTPRequest, _ responder: HTTPResponder) {
    handle(request, answers(request, responder))
  }

  func answers(_ request: HTTPRequest, _ responder: HTTPResponder) -> Responder {
    Responder(
      park: responder.park, respond: responder.respond,
      stream: { responder.stream(contentType: $0, headers: $1) },
      hasLeft: { responder.isClientDisconnected },
      upgrade: sockets.map { sockets in
        { [self] in upgrade(request, responder, $0, sockets) }
      })
  }

  /// Makes a request's connection a WebSocket; returns the status that is sent.
  private func upgrade(
    _ request: HTTPRequest, _ responder: HTTPResponder, _ upgrade: WebSocketUpgrade,
    _ sockets: SocketServer
  ) -> Int {
    guard sockets.reserve() else {
      // They are made to stay open.
      let refusal = response(of: .overloaded(60, "too many WebSockets are open"))
      responder.respond(refusal)
      return refusal.status
    }
    return responder.upgrade(request, subprotocol: upgrade.subprotocol) { connection in
      guard let connection else { return sockets.release() }
      let socket = sockets.open(
        connection.descriptor, buffered: connection.buffered, timeoutCode: upgrade.silenceCode,
        onClosed: connection.onClosed)
      let talk = upgrade.begin(socket)
      socket.onText = { talk.received($0) }
      let key = ObjectIdentifier(socket)
      self.openSockets[key] = socket
      socket.onEnded = { [weak self] in
        self?.openSockets[key] = nil
        talk.ended()
      }
    }
  }

  /// Takes a request and answers it in one of the ways given, at once or later, on the same thread.
  ///
  /// This is the only place that answers, and the only one in which a request begins to wait.
  package func handle(_ request: HTTPRequest, _ answers: Responder) {
    let start = service.backend.now
    let answers = traced(answers.adding(origins.fields(for: request.headers)), request)
    var route = APIMetrics.noRoute
    if let answer = origins.answer(toPreflight: request) {
      return send(.response(answer), route, since: start, answers)
    }
    do throws(APIProblem) {
      let segments = path(of: request)
      route = try Route.table.find(request.method, segments)
      let arrival = IncomingRequest(
        request: request, segments: segments, route: Route.all[route], start: start,
        hasLeft: answers.hasLeft)
      switch try reply(to: arrival) {
      case .now(let reply): send(reply, route, since: start, answers)
      case .later(let begin):
        guard answers.park() else { return }
        parkedCount += 1
        begin { [self] result in
          parkedCount -= 1
          switch result {
          case .success(let reply): send(reply, route, since: start, answers)
          case .failure(let problem):
            send(.response(response(of: problem)), route, since: start, answers)
          }
        }
      }
    } catch {
      send(.response(response(of: error)), route, since: start, answers)
    }
  }

  /// Reports the response if the request has a valid `traceparent` (W3C Trace Context).
  private func traced(_ answers: Responder, _ request: HTTPRequest) -> Responder {
    guard let parts = request.headers["traceparent"]?.split(separator: "-"),
      parts.prefix(4).map(\.utf8.count) == [2, 32, 16, 2],
      let trace = Hexadecimal.bytes(String(parts[1])), trace.contains(where: { $0 != 0 })
    else { return answers }
    // A request without a route is refused, and reported without a name.
    let route = (try? Route.table.find(request.method, path(of: request))).map { Route.all[$0] }
    var ways = answers
    ways.respond = { [service, start = service.backend.now] in
      service.onTraced(
        Hexadecimal.text(trace), route?.endpoint.name ?? "", $0.status,
        service.backend.now.since(start).nanoseconds / 1_000_000)
      answers.respond($0)
    }
    return ways
  }

  private func path(of request: HTTPRequest) -> [String] {
    request.segments.count > 3 && request.segments[2] == swarm
      ? Route.table.localPath(request.segments) : request.segments
  }

  /// Refuses a request that has reached no route.
  package func refuse(_ request: HTTPRequest, _ problem: APIProblem, _ answers: Responder) {
    send(
      .response(response(of: problem)), APIMetrics.noRoute, since: service.backend.now,
      answers.adding(origins.fields(for: request.headers)))
  }

  /// The connections that wait for a response or carry events.
  package var connectionCount: Int {
    parkedCount + hub.streams.count + hub.watchCount + openSockets.count
  }

  // MARK: From the request to the answer

  private func reply(to arrival: IncomingRequest) throws(APIProblem) -> Deferred<Reply> {
    if case .handler(let handler) = arrival.route.source {
      return try checkOrigin(of: arrival).then { [self] () throws(APIProblem) in
        try handler.reply(to: arrival, at: self)
      }
    }
    return try admit(arrival).then { [self] call, values throws(APIProblem) in
      try serve(arrival, call, values)
    }
  }

  /// Rejects foreign pages. A browser cannot add a bearer token to a WebSocket handshake, so one
  /// that has a valid token comes from a program, whatever its library sends as `Origin`.
  private func checkOrigin(of arrival: IncomingRequest) throws(APIProblem) -> Deferred<Void> {
    let headers = arrival.request.headers
    do throws(APIProblem) { return .now(try origins.check(headers)) } catch {
      guard arrival.request.method == .get, headers["Upgrade"]?.lowercased() == "websocket",
        headers["Authorization"] != nil
      else { throw error }
      return try service.access.identify(
        arrival.token, for: .open, through: EntryPolicy(closed: [.reads])
      ).map { _ in }
    }
  }

  /// Passes a request through the checks that all routes for JSON share.
  func admit(_ arrival: IncomingRequest) throws(APIProblem) -> Deferred<
    (RequestContext, FieldValues)
  > {
    let position = try arrival.position()
    return try service.reach(position, withinMilliseconds: arrival.patience).then {
      [self] () throws(APIProblem) in
      try MediaTypes.checkAccept(arrival.request.headers, offered: arrival.route.mediaType)
      let access =
        arrival.route === Route.metrics && service.backend.swarmID != nil
        ? .operator_ : arrival.access
      return try service.access.identify(arrival.token, for: access, through: arrival.entry).then {
        credentials throws(APIProblem) in
        .now(try arrival.read(by: credentials, seeing: position))
      }
    }
  }

  private func serve(
    _ arrival: IncomingRequest, _ call: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Reply> {
    if arrival.route.endpoint.binding == nil {
      try service.pipeline.check(arrival.route.endpoint, call, values)
    }
    switch arrival.route.source {
    case .endpoint:
      var call = call
      if arrival.route.endpoint.takesKey { call.timing = WriteTiming(since: call.start) }
      return try run(arrival.route.endpoint, call, values).map {
        [self, timing = call.timing] output in
        .response(response(of: output, arrival.route, timing))
      }
    case .metrics: return .now(.response(metricsResponse))
    case .description(let dialect):
      let document = dialect == .openAPI30 ? OpenAPIDocument.bytes30 : OpenAPIDocument.bytes31
      return .now(.response(.json(document)))
    case .watch:
      let watching = try Watching(values, arrival.request.headers)
      guard hub.admit() else {
        // They are made to stay open.
        throw .overloaded(60, "too many watches are open")
      }
      if arrival.request.isHead {
        return .now(.response(HTTPResponse(status: 200, contentType: WatchHub.mediaType)))
      }
      return .now(
        .stream(contentType: WatchHub.mediaType) { [self] sink in
          hub.watch(
            watching.filter, after: watching.after ?? service.backend.controlPlane.controlRevision,
            by: call.credentials, on: sink)
        })
    case .events(let asked): return .now(try follow(asked, arrival, call, values))
    case .handler: preconditionFailure("\(arrival.route.endpoint.name) is served by a handler")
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
    if let rooms { text.write(rooms) }
    service.writeMetrics(into: &text)
    return HTTPResponse(status: 200, contentType: Route.metrics.mediaType, body: text.bytes)
  }

  /// Runs an endpoint once the byte budget has room for its result.
  func run(
    _ endpoint: ServiceEndpoint, _ call: RequestContext, _ values: FieldValues
  ) throws(APIProblem) -> Deferred<Output> {
    var limit: Int64?
    if case .integer(let number)? = values["limit"] { limit = number }
    let bytes = endpoint.resultBytes(limit: limit)
    guard bytes > ByteBudget.smallBytes else {
      return try service.pipeline.run(endpoint, call, values)
    }
    return try admission.run(reserving: bytes) { [service] () throws(APIProblem) in
      // It may have waited.
      if let refusal = service.access.refusal(of: call.credentials) { throw refusal }
      return try service.pipeline.run(endpoint, call, values)
    }
  }

  private func response(of output: Output, _ route: Route, _ timing: WriteTiming?) -> HTTPResponse {
    writer.reset()
    output.write(&writer)
    writer.endLine()
    var headers: [HTTPField] = []
    if let name = output.newName, let location = route.endpoint.binding?.location {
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
    let problem = service.dated(problem)
    var headers = problem.headers.map { HTTPField($0.name, $0.value) }
    if problem.kind == .unauthenticated, headers.isEmpty {
      headers = [IncomingRequest.challenge(error: "invalid_token")]
    }
    if let seconds = problem.pauseSeconds {
      headers.append(HTTPField("Retry-After", "\(seconds)"))
    }
    var writer = JSONWriter()
    problem.write(to: &writer)
    return .json(
      writer.bytes, status: problem.kind.status, contentType: "application/problem+json",
      headers: headers)
  }

  private func send(_ reply: Reply, _ route: Int, since start: Instant, _ answers: Responder) {
    switch reply {
    case .response(let response):
      count(route, status: response.status, since: start)
      answers.respond(response)
    case .stream(let contentType, let begin):
      count(route, status: 200, since: start)
      // Without the second field nginx buffers a stream.
      let fields = [HTTPField("Cache-Control", "no-store"), HTTPField("X-Accel-Buffering", "no")]
      begin(answers.stream(contentType, fields))
    case .upgrade(let upgrade):
      guard let begin = answers.upgrade else {
        let refusal = response(of: .overloaded(60, "this node does not serve WebSockets"))
        return send(.response(refusal), route, since: start, answers)
      }
      count(route, status: begin(upgrade), since: start)
    }
  }

  /// Counts an answer.
  func count(_ route: Int, status: Int, since start: Instant) {
    let now = service.backend.now
    let microseconds = now.since(start).nanoseconds / 1_000
    metrics.count(route: route, status: status, microseconds: microseconds)
    guard route != APIMetrics.noRoute, Route.isCharted[route] else { return }
    service.backend.history.countRequest(status: status, microseconds: microseconds, at: now)
  }
}
