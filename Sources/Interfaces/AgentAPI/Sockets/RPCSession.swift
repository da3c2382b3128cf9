internal import EventService
internal import AgentService
internal import JSONText
internal import Records
internal import ServiceKit
internal import SwarmState

/// A conversation in `swarmoracle.v1`: one JSON object in each message.
///
/// A client says who it is, calls any endpoint that has a route for JSON, and joins rooms. Whatever
/// it asks is answered once, with its `id`; calls are answered as they are done.
final class RPCSession: WebSocketSession {
  /// The name of the protocol, in the handshake.
  static let name = "swarmoracle.v1"
  /// Rooms that one client may be in.
  static let roomsMax = 64
  /// Calls of one client that may be under way, and of all together.
  static let callsMax = 16
  static let callsMaxOfAll = 4_096
  private static let idBytesMax = 64

  /// Codes with which a conversation ends. From 4500 on it is of no use to repeat what was done.
  enum Code {
    static let slow: UInt16 = 4008
    static let silent: UInt16 = 4501
    static let tokenOver: UInt16 = 4503
  }

  private unowned let api: AgentAPI
  private let hall: RoomRegistry
  private let line: any SocketLine
  private let backlog: SocketBacklog
  private var credentials: Credentials
  private var token: [UInt8]?
  private var seats: [Room: RoomSubscription] = [:]
  private var callCount = 0
  private var isOver = false

  init(
    at api: AgentAPI, _ hall: RoomRegistry, on line: any SocketLine, _ credentials: Credentials,
    _ token: [UInt8]?
  ) {
    self.api = api
    self.hall = hall
    self.line = line
    self.credentials = credentials
    self.token = token
    backlog = SocketBacklog(of: line, api.admission.budget)
    line.onDrained = { [weak self] in
      guard let self else { return }
      backlog.drained()
      for seat in seats.values { seat.resume() }
    }
  }

  func ended() {
    isOver = true
    for seat in seats.values { seat.leave() }
    seats = [:]
    backlog.ended()
    api.hub.setGuard(of: self, nil)
  }

  // MARK: What the client says

  func received(_ text: [UInt8]) {
    var id: JSONValue?
    do throws(APIProblem) {
      let message = try RPCSession.read(text)
      id = try RPCSession.id(of: message)
      try obey(message, id)
    } catch {
      refuse(id, error)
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

  /// The client's name for its question, which comes back as it was.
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

  private func obey(_ message: JSONValue, _ id: JSONValue?) throws(APIProblem) {
    let type = try RPCSession.text("type", of: message)
    switch type {
    case "auth": try authenticate(try RPCSession.text("token", of: message), id)
    case "join": try join(message, id)
    case "leave":
      let room = try RPCSession.room(of: message)
      seats.removeValue(forKey: room)?.leave()
      answer("left", id) { $0.text("room", room.name) }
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

  private static func room(of message: JSONValue) throws(APIProblem) -> Room {
    guard let room = Room(try text("room", of: message)) else {
      throw APIProblem(
        field: "room", rule: "unknown",
        "must be one of questions, question:ID, agent:ID, leaderboard, ledger, cluster")
    }
    return room
  }

  // MARK: Who it is

  private func authenticate(_ text: String, _ id: JSONValue?) throws(APIProblem) {
    let token = Array(text.utf8)
    guard !token.isEmpty else { throw APIProblem(.unauthenticated, "the token is empty") }
    // What follows at once comes from the same client. Who is refused is who it was before.
    let former = self.token
    self.token = token
    identify(token) { [self] result in
      switch result {
      case .success(let credentials):
        self.credentials = credentials
        answer("authenticated", id) { writer in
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
        if self.token == token { self.token = former }
        refuse(id, problem)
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

  /// Ends the conversation if its token is good for nothing any more.
  private func checkToken() {
    guard let token else { return }
    identify(token) { [self] result in
      guard case .failure = result, self.token == token else { return }
      line.close(Code.tokenOver, "the token has expired or was revoked")
    }
  }

  /// Ends the conversation if the client is in a room and may no longer be; returns whether it goes
  /// on. An `auth` with a new token keeps the rooms that the new token could join.
  @discardableResult
  private func checkSeats() -> Bool {
    let service = api.service
    let isValid = service.access.refusal(of: credentials) == nil
    let isAllowed = seats.allSatisfy { room, seat in
      guard case .agent = room, seat.credentials.agent?.agent != credentials.agent?.agent else {
        return isValid
      }
      return service.access.refusal(of: seat.credentials) == nil
    }
    if !isAllowed { line.close(Code.tokenOver, "the token has expired or was revoked") }
    return isAllowed
  }

  // MARK: What it wants

  private func join(_ message: JSONValue, _ id: JSONValue?) throws(APIProblem) {
    let room = try RPCSession.room(of: message)
    guard seats[room] == nil else {
      throw APIProblem(field: "room", rule: "repeated", "is already joined; leave it first")
    }
    guard seats.count < RPCSession.roomsMax else {
      throw APIProblem(
        field: "room", rule: "limit",
        "exceeds the limit of \(RPCSession.roomsMax) topics per socket"
      )
    }
    var after: SwarmPosition?
    if let given = message["after"], !given.isNull {
      guard let cursor = given.string.flatMap({ SwarmPosition($0) }) else {
        throw APIProblem(
          field: "after", rule: "format",
          "is not a valid cursor; send the last one that you received, unchanged")
      }
      after = cursor
    }
    if let refusal = api.service.access.refusal(of: credentials) { throw refusal }
    let seat = try hall.join(room, after: after, by: credentials, on: line) { cursor in
      answer("joined", id) {
        $0.text("room", room.name)
        $0.text("cursor", cursor.description)
      }
    }
    seat.isAllowed = { [weak self] in self?.checkSeats() ?? false }
    api.hub.setGuard(of: self) { [weak self] in self?.checkSeats() }
    seats[room] = seat
  }

  private func call(_ message: JSONValue, _ id: JSONValue?) throws(APIProblem) {
    guard callCount < RPCSession.callsMax else {
      throw .overloaded(1, "\(callCount) calls are in progress on this socket")
    }
    guard api.socketCalls < RPCSession.callsMaxOfAll else {
      throw .overloaded(1, "\(api.socketCalls) calls are in progress")
    }
    let call = try operationCall(message)
    callCount += 1
    api.socketCalls += 1
    backlog.start { [self] in
      guard !isOver else { return end(nil, id) }
      // The wait itself never fails: a refusal is its result.
      RPCSession.finish(api.run(call)) { [self] in end(try? $0.get(), id) }
    }
  }

  /// Ends a call, and answers it unless the client has left.
  private func end(_ result: Result<OperationResult, APIProblem>?, _ id: JSONValue?) {
    callCount -= 1
    api.socketCalls -= 1
    guard let result, !isOver else { return }
    answer("result", id) { $0.outcome(result) }
    if case .failure(let problem) = result, problem.kind == .unauthenticated { checkToken() }
  }

  private func operationCall(_ message: JSONValue) throws(APIProblem) -> OperationCall {
    var call = OperationCall(operation: try RPCSession.text("operation", of: message))
    switch message["parameters"] {
    case nil, .null?: break
    case .object(let members)?: call.parameters = members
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
    call.hasLeft = { [weak self] in self?.isOver ?? true }
    return call
  }

  private static func finish<Value>(
    _ eventual: Deferred<Value>, _ done: @escaping (Result<Value, APIProblem>) -> Void
  ) {
    switch eventual {
    case .now(let value): done(.success(value))
    case .later(let begin): begin(done)
    }
  }

  // MARK: What it is told

  private func refuse(_ id: JSONValue?, _ problem: APIProblem) {
    answer("error", id) { $0.outcome(.failure(api.service.dated(problem))) }
  }

  private func answer(
    _ type: String, _ id: JSONValue?, _ write: (inout JSONWriter) -> Void
  ) {
    guard !isOver else { return }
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

  /// Writes what a route would answer: status and body.
  fileprivate mutating func outcome(_ result: Result<OperationResult, APIProblem>) {
    key("status")
    integer(result.status)
    if case .failure(let problem) = result, let seconds = problem.pauseSeconds {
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
