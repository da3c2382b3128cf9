internal import EventService
internal import AgentService
internal import GraphQLText
internal import JSONText
internal import Primitives
package import Records
internal import ServiceKit

/// A session of the subprotocol `graphql-transport-ws`: queries, mutations and subscriptions, each
/// with a client-chosen ID.
package final class GraphQLSession: WebSocketSession {
  package static let subprotocol = "graphql-transport-ws"
  /// The close code for a client that does not initialize in time.
  static let timeoutCode: UInt16 = 4408
  /// The maximum number of operations in flight per client.
  package static let operationsMax = 16
  /// The time limit for `connection_init`.
  private static let initTimeout = TimeSpan.seconds(10)
  private static let idBytesMax = 64
  /// The number of unread bytes above which subscriptions pause.
  private static let pendingBytesMax = 65_536

  private enum State {
    case awaitingInit
    case authenticating
    case ready(Credentials)
    case closed
  }

  private struct Operation {
    /// A serial number that distinguishes it from an earlier operation with the same ID.
    let number: Int
    /// `nil` unless the operation is a subscription.
    let subscriber: GraphQLSubscriber?
  }

  private unowned let api: AgentAPI
  private let socket: any MessageSocket
  private let backlog: SocketBacklog
  private var token: [UInt8]?
  private let level: WriteLevel?
  private var state = State.awaitingInit
  private var operations: [String: Operation] = [:]
  private var lastNumber = 0
  private var initWait: WaitID<Bool>?

  /// Starts a session, with the token and the consistency level from the handshake, if any.
  package init(
    on socket: any MessageSocket, at api: AgentAPI, token: [UInt8]? = nil, level: WriteLevel? = nil
  ) {
    self.socket = socket
    self.api = api
    self.token = token
    self.level = level
    backlog = SocketBacklog(of: socket, api.admission.budget)
    socket.onDrained = { [weak self] in
      self?.backlog.drained()
      for operation in (self?.operations ?? [:]).values {
        operation.subscriber?.subscription?.resume()
      }
    }
    let backend = api.service.backend
    initWait = backend.requestWaits.begin(
      .token, until: backend.now + GraphQLSession.initTimeout, onTimeout: false
    ) { [weak self] didInitialize in
      if !didInitialize {
        self?.close(GraphQLSession.timeoutCode, "Connection initialisation timeout")
      }
    }
  }

  package func ended() {
    state = .closed
    cancelInitTimeout()
    for operation in operations.values { operation.subscriber?.subscription?.cancel() }
    operations = [:]
    backlog.ended()
    api.hub.setAuthCheck(of: self, nil)
  }

  private func close(_ code: UInt16, _ reason: String) {
    if case .closed = state { return }
    ended()
    socket.close(code, reason)
  }

  private func cancelInitTimeout() {
    guard let initWait else { return }
    self.initWait = nil
    api.service.backend.requestWaits.end(initWait, with: true)
  }

  // MARK: Incoming messages

  package func received(_ text: [UInt8]) {
    if case .closed = state { return }
    var limits = JSONLimits.request
    // The depth of a request, plus its message envelope.
    limits.depth = 11
    guard let message = try? JSONValue.parse(text, limits: limits),
      let type = message["type"]?.string
    else { return closeInvalid() }
    switch type {
    case "connection_init": begin(message["payload"])
    case "ping": send("pong", payload: message["payload"]?.compact)
    case "pong": break
    case "subscribe": subscribe(message)
    case "complete":
      let operation = message["id"]?.string.flatMap { operations.removeValue(forKey: $0) }
      operation?.subscriber?.subscription?.cancel()
    default: closeInvalid()
    }
  }

  private func closeInvalid() { close(4400, "Invalid message") }

  private func begin(_ payload: JSONValue?) {
    guard case .awaitingInit = state else { return close(4429, "Too many initialisation requests") }
    state = .authenticating
    cancelInitTimeout()
    let words = GraphQLSession.authorization(in: payload)?.split(separator: " ") ?? []
    if !words.isEmpty {
      guard words.count == 2, words[0].lowercased() == "bearer" else { return forbid() }
      token = Array(words[1].utf8)
    }
    let token = token
    do throws(APIProblem) {
      let credentials = try api.service.access.identify(
        { () throws(APIProblem) in token ?? [] }, for: token == nil ? .always : .agentOrOperator)
      switch credentials {
      case .now(let credentials): acknowledge(credentials)
      case .later(let wait):
        wait { [weak self] result in
          switch result {
          case .success(let credentials): self?.acknowledge(credentials)
          case .failure: self?.forbid()
          }
        }
      }
    } catch {
      forbid()
    }
  }

  /// Clients spell the field in any case, and some nest it in `headers`.
  private static func authorization(in payload: JSONValue?) -> String? {
    let fields = (payload?.object ?? []) + (payload?["headers"]?.object ?? [])
    return fields.first { $0.key.lowercased() == "authorization" }?.value.string
  }

  private func forbid() { close(4403, "Forbidden") }

  private func acknowledge(_ credentials: Credentials) {
    guard case .authenticating = state else { return }
    state = .ready(credentials)
    send("connection_ack")
  }

  // MARK: Operations

  private func subscribe(_ message: JSONValue) {
    guard case .ready(let credentials) = state else { return close(4401, "Unauthorized") }
    guard let id = message["id"]?.string, (1...GraphQLSession.idBytesMax).contains(id.utf8.count),
      let payload = message["payload"]
    else { return closeInvalid() }
    guard operations[id] == nil else {
      return close(4409, "Subscriber for \(id) already exists")
    }
    do throws(APIProblem) {
      guard operations.count < GraphQLSession.operationsMax else {
        throw .overloaded(1, "\(GraphQLSession.operationsMax) operations are already in progress")
      }
      let request = try GraphQLRequest(payload)
      // Rejects instead of deferring, which would need a queue that the client could fill.
      let cost = Pacer.cost(ofRequestBytes: payload["query"]?.string?.utf8.count ?? 0)
      guard api.admission.pacer.tryCharge(cost, slices: 6) else {
        throw .overloaded(1, "too many GraphQL requests arrived at once")
      }
      let plan: GraphQLPlan
      do throws(GraphQLRefusal) {
        plan = try GraphQLPlan(request, for: GraphQLCatalog.shared.schema)
      } catch {
        return reject(id, error)
      }
      if plan.kind == .subscription {
        try subscribeToEvents(id, plan, credentials)
      } else {
        run(id, plan)
      }
    } catch {
      operations[id] = nil
      reject(id, GraphQLRefusal([GraphQLError(api.service.withRetryDelay(error))]))
    }
  }

  private func subscribeToEvents(
    _ id: String, _ plan: GraphQLPlan, _ credentials: Credentials
  ) throws(APIProblem) {
    let (topics, cursor) = try GraphQLEvents.target(of: plan)
    if let refusal = api.service.access.refusal(of: credentials) { throw refusal }
    api.hub.setAuthCheck(of: self) { [weak self] in self?.check(credentials) }
    let subscriber = GraphQLSubscriber(plan) { [weak self] response in
      guard let self, check(credentials) else { return false }
      send("next", id, payload: response)
      return socket.pendingBytes <= GraphQLSession.pendingBytesMax
    }
    subscriber.subscription = try api.service.events.subscribe(
      topics, after: cursor, by: credentials, subscriber)
    operations[id] = Operation(number: 0, subscriber: subscriber)
  }

  /// Closes the session if its credentials are no longer valid; returns whether it stays open.
  @discardableResult
  private func check(_ credentials: Credentials) -> Bool {
    guard api.service.access.refusal(of: credentials) != nil else { return true }
    forbid()
    return false
  }

  private func run(_ id: String, _ plan: GraphQLPlan) {
    lastNumber += 1
    let number = lastNumber
    operations[id] = Operation(number: number, subscriber: nil)
    let caller = GraphQLCaller(
      token: token, isDisconnected: { [weak self] in self?.operations[id]?.number != number },
      level: level)
    backlog.start { [weak self, api] in
      guard !caller.isDisconnected() else { return }
      Deferred<[UInt8]>.run { [weak self] in
        self?.finish(id, number, $0)
      } _: { () throws(APIProblem) in
        try GraphQLRun.response(to: plan, for: caller, at: api)
      }
    }
  }

  private func finish(_ id: String, _ number: Int, _ result: Result<[UInt8], APIProblem>) {
    // The client may have canceled the operation and reused its ID.
    guard operations[id]?.number == number else { return }
    operations[id] = nil
    switch result {
    case .success(let response):
      send("next", id, payload: response)
      send("complete", id)
    case .failure(let problem): reject(id, GraphQLRefusal([GraphQLError(problem)]))
    }
  }

  // MARK: Outgoing messages

  private func reject(_ id: String, _ refusal: GraphQLRefusal) {
    var writer = JSONWriter()
    refusal.write(to: &writer)
    send("error", id, payload: writer.bytes)
  }

  private func send(_ type: String, _ id: String? = nil, payload: [UInt8]? = nil) {
    var writer = JSONWriter(capacity: 64 + (payload?.count ?? 0))
    writer.beginObject()
    if let id {
      writer.key("id")
      writer.string(id)
    }
    writer.key("type")
    writer.string(type)
    if let payload {
      writer.key("payload")
      writer.raw(payload)
    }
    writer.endObject()
    backlog.send(writer.bytes)
  }
}
