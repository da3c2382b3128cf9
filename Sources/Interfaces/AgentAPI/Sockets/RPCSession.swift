internal import EventService
internal import AgentService
internal import JSONText
internal import Records
internal import ServiceKit
internal import SwarmState

/// A session of the subprotocol `swarmoracle.v1`: one JSON object per message.
///
/// A client authenticates, calls any endpoint that has a JSON route, and subscribes to topics. Each
/// request gets one response with its `id`; calls may complete out of order.
final class RPCSession: WebSocketSession {
  /// The subprotocol name.
  static let name = "swarmoracle.v1"
  /// The maximum number of topics per client.
  static let topicsMax = 64
  /// The maximum number of calls in flight, per client and in total.
  static let callsMax = 16
  static let totalCallsMax = 4_096
  private static let idBytesMax = 64

  /// WebSocket close codes. Those from 4500 on are not retryable.
  enum CloseCode {
    static let slow: UInt16 = 4008
    static let timeout: UInt16 = 4501
    static let tokenInvalid: UInt16 = 4503
  }

  private unowned let api: AgentAPI
  private let registry: TopicRegistry
  private let socket: any MessageSocket
  private let backlog: SocketBacklog
  private var credentials: Credentials
  private var token: [UInt8]?
  /// The consistency level from the handshake, if any.
  private let level: WriteLevel?
  private var subscriptions: [Topic: TopicSubscription] = [:]
  private var callCount = 0
  private var isClosed = false

  init(
    at api: AgentAPI, _ registry: TopicRegistry, on socket: any MessageSocket,
    _ credentials: Credentials, _ token: [UInt8]?, level: WriteLevel? = nil
  ) {
    self.api = api
    self.registry = registry
    self.socket = socket
    self.credentials = credentials
    self.token = token
    self.level = level
    backlog = SocketBacklog(of: socket, api.admission.budget)
    socket.onDrained = { [weak self] in
      guard let self else { return }
      backlog.drained()
      for subscription in subscriptions.values { subscription.resume() }
    }
  }

  func ended() {
    isClosed = true
    for subscription in subscriptions.values { subscription.leave() }
    subscriptions = [:]
    backlog.ended()
    api.hub.setAuthCheck(of: self, nil)
  }

  // MARK: Incoming messages

  func received(_ text: [UInt8]) {
    var id: JSONValue?
    do throws(APIProblem) {
      let message = try RPCSession.read(text)
      id = try RPCSession.id(of: message)
      try dispatch(message, id)
    } catch {
      reject(id, error)
    }
  }

  private static func read(_ text: [UInt8]) throws(APIProblem) -> JSONValue {
    do throws(JSONError) {
      let message = try JSONValue.parse(text, limits: .request)
      if case .object = message { return message }
    } catch {
      throw APIProblem(.malformedJSON, "\(error); send one JSON object in each message")
    }
    throw APIProblem(.malformedJSON, "a message must be one JSON object")
  }

  /// Returns the request's ID, which the response echoes.
  private static func id(of message: JSONValue) throws(APIProblem) -> JSONValue? {
    switch message["id"] {
    case nil, .null?: return nil
    case .integer(let number)?: return .integer(number)
    case .string(let text)? where text.utf8.count <= idBytesMax: return .string(text)
    case .string?, .bool?, .decimal?, .array?, .object?:
      throw APIProblem(
        field: "id", rule: "type", "must be an integer or a string of up to 64 bytes")
    }
  }

  private func dispatch(_ message: JSONValue, _ id: JSONValue?) throws(APIProblem) {
    let type = try RPCSession.text("type", of: message)
    switch type {
    case "auth": try authenticate(try RPCSession.text("token", of: message), id)
    case "join": try join(message, id)
    case "leave":
      let topic = try RPCSession.topic(of: message)
      subscriptions.removeValue(forKey: topic)?.leave()
      respond("left", id) { $0.text("room", topic.name) }
    case "call": try call(message, id)
    default:
      throw APIProblem(.invalid, "type '\(type.prefix(40))' is not one of auth, join, leave, call")
    }
  }

  private static func text(_ key: String, of message: JSONValue) throws(APIProblem) -> String {
    switch message[key] {
    case .string(let text)?: return text
    case nil: throw APIProblem(field: key, rule: "required", "is required")
    default: throw APIProblem(field: key, rule: "type", "must be a string")
    }
  }

  private static func topic(of message: JSONValue) throws(APIProblem) -> Topic {
    guard let topic = Topic(try text("room", of: message)) else {
      throw APIProblem(
        field: "room", rule: "unknown",
        "must be one of questions, question:ID, agent:ID, leaderboard, ledger, cluster")
    }
    return topic
  }

  // MARK: Authentication

  private func authenticate(_ text: String, _ id: JSONValue?) throws(APIProblem) {
    let token = Array(text.utf8)
    guard !token.isEmpty else { throw APIProblem(.unauthenticated, "the token is empty") }
    // Pipelined calls use the new token immediately. On failure, the previous one is restored.
    let previous = self.token
    self.token = token
    identify(token) { [self] result in
      switch result {
      case .success(let credentials):
        self.credentials = credentials
        respond("authenticated", id) { writer in
          writer.key("agent")
          writer.value(.text(credentials.agent.map { "\($0.agent)" }))
          writer.key("expiresAt")
          if let session = credentials.session {
            writer.timestamp(session.expiresSeconds * 1_000)
          } else {
            writer.null()
          }
        }
      case .failure(let problem):
        if self.token == token { self.token = previous }
        reject(id, problem)
      }
    }
  }

  private func identify(
    _ token: [UInt8], _ done: @escaping (Result<Credentials, APIProblem>) -> Void
  ) {
    do throws(APIProblem) {
      try RPCSession.finish(
        api.service.access.identify({ () throws(APIProblem) in token }, for: .agentOrOperator), done
      )
    } catch {
      done(.failure(error))
    }
  }

  /// Closes the session if its token is no longer valid.
  private func checkToken() {
    guard let token else { return }
    identify(token) { [self] result in
      guard case .failure = result, self.token == token else { return }
      socket.close(CloseCode.tokenInvalid, "the token has expired or was revoked")
    }
  }

  /// Closes the session if a subscription is no longer authorized; returns whether it stays open.
  /// An `auth` with a new token keeps the topics that the new token could join.
  @discardableResult
  private func checkSubscriptions() -> Bool {
    let service = api.service
    let isValid = service.access.refusal(of: credentials) == nil
    let isAllowed = subscriptions.allSatisfy { topic, subscription in
      guard case .agent = topic, !credentials.covers(subscription.credentials) else {
        return isValid
      }
      return service.access.refusal(of: subscription.credentials) == nil
    }
    if !isAllowed { socket.close(CloseCode.tokenInvalid, "the token has expired or was revoked") }
    return isAllowed
  }

  // MARK: Subscriptions and calls

  private func join(_ message: JSONValue, _ id: JSONValue?) throws(APIProblem) {
    let topic = try RPCSession.topic(of: message)
    guard subscriptions[topic] == nil else {
      throw APIProblem(field: "room", rule: "repeated", "is already joined; leave it first")
    }
    guard subscriptions.count < RPCSession.topicsMax else {
      throw APIProblem(
        field: "room", rule: "limit",
        "exceeds the limit of \(RPCSession.topicsMax) topics per socket"
      )
    }
    var after: SwarmPosition?
    if let value = message["after"], !value.isNull {
      guard let cursor = value.string.flatMap({ SwarmPosition($0) }) else {
        throw APIProblem(
          field: "after", rule: "format",
          "is not a valid cursor; send the last one that you received, unchanged")
      }
      after = cursor
    }
    if let refusal = api.service.access.refusal(of: credentials) { throw refusal }
    let subscription = try registry.join(topic, after: after, by: credentials, on: socket) {
      cursor in
      respond("joined", id) {
        $0.text("room", topic.name)
        $0.text("cursor", cursor.description)
      }
    }
    subscription.isAllowed = { [weak self] in self?.checkSubscriptions() ?? false }
    api.hub.setAuthCheck(of: self) { [weak self] in self?.checkSubscriptions() }
    subscriptions[topic] = subscription
  }

  private func call(_ message: JSONValue, _ id: JSONValue?) throws(APIProblem) {
    guard callCount < RPCSession.callsMax else {
      throw .overloaded(1, "\(callCount) calls are in progress on this socket")
    }
    guard api.socketCalls < RPCSession.totalCallsMax else {
      throw .overloaded(1, "\(api.socketCalls) calls are in progress")
    }
    let call = try operationCall(message)
    callCount += 1
    api.socketCalls += 1
    backlog.start { [self] in
      guard !isClosed else { return end(nil, id) }
      // The wait itself never fails: a refusal is its result.
      RPCSession.finish(api.run(call)) { [self] in end(try? $0.get(), id) }
    }
  }

  /// Ends a call, and responds unless the client has disconnected.
  private func end(_ result: Result<OperationResult, APIProblem>?, _ id: JSONValue?) {
    callCount -= 1
    api.socketCalls -= 1
    guard let result, !isClosed else { return }
    respond("result", id) { $0.outcome(result) }
    if case .failure(let problem) = result, problem.kind == .unauthenticated { checkToken() }
  }

  private func operationCall(_ message: JSONValue) throws(APIProblem) -> OperationCall {
    var call = OperationCall(operation: try RPCSession.text("operation", of: message))
    switch message["parameters"] {
    case nil, .null?: break
    case .object(let fields)?: call.parameters = fields
    default: throw APIProblem(field: "parameters", rule: "type", "must be an object")
    }
    if let body = message["body"], !body.isNull { call.body = body }
    if message["position"] != nil {
      guard let position = SwarmPosition(try RPCSession.text("position", of: message)) else {
        throw APIProblem(
          field: "position", rule: "format",
          "is not a valid consistency token; send the last position that you received, unchanged")
      }
      call.position = position
    }
    if message["idempotencyKey"] != nil {
      let key = try RPCSession.text("idempotencyKey", of: message)
      guard CallOptions.keyLength.contains(key.utf8.count),
        key.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
      else {
        throw APIProblem(
          field: "idempotencyKey", rule: "format", "must be 1 to 200 visible ASCII characters")
      }
      call.idempotencyKey = key
    }
    call.token = token
    call.level = level
    call.isDisconnected = { [weak self] in self?.isClosed ?? true }
    return call
  }

  private static func finish<Value>(
    _ deferred: Deferred<Value>, _ done: @escaping (Result<Value, APIProblem>) -> Void
  ) {
    switch deferred {
    case .now(let value): done(.success(value))
    case .later(let begin): begin(done)
    }
  }

  // MARK: Outgoing messages

  private func reject(_ id: JSONValue?, _ problem: APIProblem) {
    respond("error", id) { $0.outcome(.failure(api.service.withRetryDelay(problem))) }
  }

  private func respond(
    _ type: String, _ id: JSONValue?, _ write: (inout JSONWriter) -> Void
  ) {
    guard !isClosed else { return }
    var writer = JSONWriter(capacity: 512)
    writer.beginObject()
    writer.text("type", type)
    if let id {
      writer.key("id")
      writer.value(id)
    }
    write(&writer)
    writer.endObject()
    backlog.send(writer.bytes)
  }
}

extension JSONWriter {
  fileprivate mutating func text(_ key: String, _ text: String) {
    self.key(key)
    string(text)
  }

  /// Writes the status and body that the JSON route would return.
  fileprivate mutating func outcome(_ result: Result<OperationResult, APIProblem>) {
    key("status")
    integer(result.status)
    if case .failure(let problem) = result, let seconds = problem.retryAfterSeconds {
      key("retryAfter")
      integer(seconds)
    }
    key("body")
    switch result {
    case .success(let success): success.output.write(&self)
    case .failure(let problem): problem.write(to: &self)
    }
  }
}
