internal import EventService
internal import AgentService
internal import GraphQLText
internal import JSONText
internal import Primitives
internal import ServiceKit

/// A conversation in the subprotocol `graphql-transport-ws`: queries, mutations and the
/// subscription, each under a name that the client gives it.
package final class GraphQLSession: WebSocketSession {
  /// The name of the protocol, in the handshake.
  package static let subprotocol = "graphql-transport-ws"
  /// The code with which a client is sent away that does not begin.
  static let silenceCode: UInt16 = 4408
  /// Operations of one client that may be under way.
  package static let operationsMax = 16
  /// How long a client may take to begin.
  private static let greetingSpan = TimeSpan.seconds(10)
  /// Bytes of a name.
  private static let nameMax = 64
  /// Bytes that a client may have yet to read before its subscriptions wait.
  private static let pendingMax = 65_536

  private enum State {
    case silent
    case greeting
    case ready(Credentials)
    case over
  }

  private struct Operation {
    /// Tells it apart from an earlier one with its name.
    let number: Int
    /// Who follows events for it.
    let follower: GraphQLFollower?
  }

  private unowned let api: AgentAPI
  private let line: any SocketLine
  private let backlog: SocketBacklog
  private var token: [UInt8]?
  private var state = State.silent
  private var operations: [String: Operation] = [:]
  private var lastNumber = 0
  private var greeting: WaitID<Bool>?

  /// Begins a conversation; a token may have come before it.
  package init(on line: any SocketLine, at api: AgentAPI, token: [UInt8]? = nil) {
    self.line = line
    self.api = api
    self.token = token
    backlog = SocketBacklog(of: line, api.admission.budget)
    line.onDrained = { [weak self] in
      self?.backlog.drained()
      for operation in (self?.operations ?? [:]).values {
        operation.follower?.subscription?.resume()
      }
    }
    let backend = api.service.backend
    greeting = backend.requestWaits.begin(
      .token, until: backend.now + GraphQLSession.greetingSpan, late: false
    ) { [weak self] hasBegun in
      if !hasBegun { self?.close(GraphQLSession.silenceCode, "Connection initialisation timeout") }
    }
  }

  package func ended() {
    state = .over
    endGreeting()
    for operation in operations.values { operation.follower?.subscription?.cancel() }
    operations = [:]
    backlog.ended()
    api.hub.setGuard(of: self, nil)
  }

  private func close(_ code: UInt16, _ reason: String) {
    if case .over = state { return }
    ended()
    line.close(code, reason)
  }

  private func endGreeting() {
    guard let greeting else { return }
    self.greeting = nil
    api.service.backend.requestWaits.end(greeting, with: true)
  }

  // MARK: What the client says

  package func received(_ text: [UInt8]) {
    if case .over = state { return }
    var limits = JSONLimits.request
    // A request within its message.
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
      operation?.follower?.subscription?.cancel()
    default: closeInvalid()
    }
  }

  private func closeInvalid() { close(4400, "Invalid message") }

  private func begin(_ payload: JSONValue?) {
    guard case .silent = state else { return close(4429, "Too many initialisation requests") }
    state = .greeting
    endGreeting()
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
    let members = (payload?.object ?? []) + (payload?["headers"]?.object ?? [])
    return members.first { $0.key.lowercased() == "authorization" }?.value.string
  }

  private func forbid() { close(4403, "Forbidden") }

  private func acknowledge(_ credentials: Credentials) {
    guard case .greeting = state else { return }
    state = .ready(credentials)
    send("connection_ack")
  }

  // MARK: Operations

  private func subscribe(_ message: JSONValue) {
    guard case .ready(let credentials) = state else { return close(4401, "Unauthorized") }
    guard let name = message["id"]?.string, (1...GraphQLSession.nameMax).contains(name.utf8.count),
      let payload = message["payload"]
    else { return closeInvalid() }
    guard operations[name] == nil else {
      return close(4409, "Subscriber for \(name) already exists")
    }
    do throws(APIProblem) {
      guard operations.count < GraphQLSession.operationsMax else {
        throw .overloaded(1, "\(GraphQLSession.operationsMax) operations are already in progress")
      }
      let request = try GraphQLRequest(payload)
      // Messages cannot wait without a queue that their sender could fill.
      let cost = Pacer.cost(ofRequestBytes: payload["query"]?.string?.utf8.count ?? 0)
      guard api.admission.pacer.take(cost, slices: 6) else {
        throw .overloaded(1, "too many GraphQL requests arrived at once")
      }
      let plan: GraphQLPlan
      do throws(GraphQLRefusal) {
        plan = try GraphQLPlan(request, for: GraphQLCatalogue.shared.schema)
      } catch {
        return refuse(name, error)
      }
      if plan.kind == .subscription {
        try follow(name, plan, credentials)
      } else {
        run(name, plan)
      }
    } catch {
      operations[name] = nil
      refuse(name, GraphQLRefusal([GraphQLError(api.service.dated(error))]))
    }
  }

  private func follow(
    _ name: String, _ plan: GraphQLPlan, _ credentials: Credentials
  ) throws(APIProblem) {
    let (rooms, cursor) = try GraphQLEvents.target(of: plan)
    if let refusal = api.service.access.refusal(of: credentials) { throw refusal }
    api.hub.setGuard(of: self) { [weak self] in self?.check(credentials) }
    let follower = GraphQLFollower(plan) { [weak self] answer in
      guard let self, check(credentials) else { return false }
      send("next", name, payload: answer)
      return line.pendingBytes <= GraphQLSession.pendingMax
    }
    follower.subscription = try api.service.events.follow(
      rooms, after: cursor, by: credentials, follower)
    operations[name] = Operation(number: 0, follower: follower)
  }

  /// Ends the conversation if its credentials are no longer valid; returns whether it goes on.
  @discardableResult
  private func check(_ credentials: Credentials) -> Bool {
    guard api.service.access.refusal(of: credentials) != nil else { return true }
    forbid()
    return false
  }

  private func run(_ name: String, _ plan: GraphQLPlan) {
    lastNumber += 1
    let number = lastNumber
    operations[name] = Operation(number: number, follower: nil)
    let caller = GraphQLCaller(
      token: token, hasLeft: { [weak self] in self?.operations[name]?.number != number })
    backlog.start { [weak self, api] in
      guard !caller.hasLeft() else { return }
      Deferred<[UInt8]>.run { [weak self] in
        self?.finish(name, number, $0)
      } _: { () throws(APIProblem) in
        try GraphQLRun.answer(to: plan, for: caller, at: api)
      }
    }
  }

  private func finish(_ name: String, _ number: Int, _ result: Result<[UInt8], APIProblem>) {
    // The client may have taken it back, and used its name again.
    guard operations[name]?.number == number else { return }
    operations[name] = nil
    switch result {
    case .success(let answer):
      send("next", name, payload: answer)
      send("complete", name)
    case .failure(let problem): refuse(name, GraphQLRefusal([GraphQLError(problem)]))
    }
  }

  // MARK: What the node says

  private func refuse(_ name: String, _ refusal: GraphQLRefusal) {
    var writer = JSONWriter()
    refusal.write(to: &writer)
    send("error", name, payload: writer.bytes)
  }

  private func send(_ type: String, _ name: String? = nil, payload: [UInt8]? = nil) {
    var writer = JSONWriter(capacity: 64 + (payload?.count ?? 0))
    writer.beginObject()
    if let name {
      writer.key("id")
      writer.string(name)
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
