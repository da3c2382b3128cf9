internal import AgentService
internal import GraphQLText
internal import HTTPServer
internal import JSONText
internal import Records
internal import ServiceKit

/// Who sent a request, and what it has seen.
struct GraphQLCaller {
  var token: [UInt8]?
  var position = SwarmPosition()
  var hasLeft: () -> Bool = { false }
  var entry = EntryPolicy()
}

/// A query or mutation on its way: whatever an answer needs is asked of the endpoints, all of a
/// level at once and equal questions once.
///
/// Confined to the loop thread, which is never held up for long: after some calls the rest waits
/// for a later turn.
final class GraphQLRun {
  /// Calls of one turn, each of which may have so many bytes; a longer one counts as several.
  private static let callsPerTurn = 64
  private static let bytesPerCall = 8 << 10
  /// Objects that may be asked for, lists by their `limit`.
  private static let objectsMax: Int64 = 10_000
  /// Bytes of all calls and their results.
  private static let bytesMax = 8 << 20
  /// What a run reserves of the node's byte budget before it asks for a list or for many objects:
  /// `bytesMax`, a last page beyond it in its three forms, and the response.
  private static let reservedBytes = 16 << 20
  /// Calls and bytes up to which a run needs no reservation.
  private static let unreserved = (calls: 8, bytes: 128 << 10)
  /// Runs of a node that may wait at once.
  private static let waitingMax = 256

  /// What one call is.
  private struct Key: Hashable {
    /// How many writes have begun: what was read before one may be outdated.
    let writes: Int
    let operation: String
    /// Its parameters as text; a write is equal to no other.
    let parameters: [UInt8]
  }

  private struct Order {
    let key: Key
    let load: GraphQLLoad
    /// The call, or what is known without it.
    let call: Result<OperationCall, GraphQLError>?
  }

  private typealias Loaded = Result<JSONValue, GraphQLError>

  private let api: AgentAPI
  private let caller: GraphQLCaller
  private var execution: GraphQLExecution
  /// What has begun of the present level, in the order of its calls.
  private var begun: [Key] = []
  private var results: [Key: Loaded?] = [:]
  private var writes = 0
  private var objects: Int64 = 0
  private var bytes = 0
  /// The bytes that the calls under way may return.
  private var expectedBytes = 0
  private var isReserved = false
  private var hasLeft = false

  /// Carries a plan out; the result is the whole answer. Only too many runs at once are a problem.
  static func answer(
    to plan: GraphQLPlan, for caller: GraphQLCaller, at api: AgentAPI
  ) throws(APIProblem) -> Deferred<[UInt8]> {
    let run = GraphQLRun(plan, caller, api)
    let answer = run.go()
    guard case .later(let begin) = answer else { return answer }
    guard api.graphQLRuns < waitingMax else {
      throw .overloaded(1, "too many GraphQL requests are in progress")
    }
    return .later { done in
      // Not before: nothing begins for which the server has no place.
      api.graphQLRuns += 1
      begin { result in
        api.graphQLRuns -= 1
        done(result)
        if run.isReserved { api.admission.budget.release(reservedBytes) }
      }
    }
  }

  private init(_ plan: GraphQLPlan, _ caller: GraphQLCaller, _ api: AgentAPI) {
    execution = GraphQLExecution(plan)
    self.caller = caller
    self.api = api
  }

  // MARK: Turns

  private typealias Wait = (
    key: Key, load: GraphQLLoad, begin: (@escaping (Answer) -> Void) -> Void
  )
  private typealias Answer = Result<Result<OperationResult, APIProblem>, APIProblem>

  /// Goes on until the answer is complete, or something has to be waited for.
  private func go() -> Deferred<[UInt8]> {
    var room = GraphQLRun.callsPerTurn
    while !execution.calls.isEmpty {
      if !isReserved, needsReservation { return .later { self.reserve($0) } }
      var waits: [Wait] = []
      expectedBytes = 0
      while begun.count < execution.calls.count, room > 0, expectedBytes < PageLimits.bytesMax / 2 {
        let former = bytes
        let order = order(execution.calls[begun.count])
        begun.append(order.key)
        if let wait = begin(order) { waits.append(wait) }
        room -= 1 + (bytes - former) / GraphQLRun.bytesPerCall
      }
      if !waits.isEmpty || begun.count < execution.calls.count {
        return .later { self.wait(for: waits, $0) }
      }
      let loaded = begun.map { key in
        guard let result = results[key] ?? nil else {
          preconditionFailure("\(key.operation) was not answered")
        }
        return result
      }
      begun = []
      execution.resume(loaded)
    }
    return .now(execution.response)
  }

  private var needsReservation: Bool {
    execution.calls.count > GraphQLRun.unreserved.calls || bytes > GraphQLRun.unreserved.bytes
      || execution.calls.contains { GraphQLCatalogue.shared.loads[$0.load].pageSize != nil }
  }

  /// Goes on when the byte budget has room. A run that has written must tell its result, so it goes
  /// on without.
  private func reserve(_ done: @escaping (Result<[UInt8], APIProblem>) -> Void) {
    api.admission.reserve(GraphQLRun.reservedBytes) { [self] isGranted in
      guard isGranted || writes > 0 else { return done(.failure(Admission.refusal)) }
      if !isGranted { api.admission.budget.charge(GraphQLRun.reservedBytes) }
      isReserved = true
      goOn(done)
    }
  }

  private func goOn(_ done: @escaping (Result<[UInt8], APIProblem>) -> Void) {
    hasLeft = caller.hasLeft()
    Deferred.run(done) { go() }
  }

  /// Goes on when some calls have been answered, in a later turn.
  private func wait(
    for waits: [Wait], _ done: @escaping (Result<[UInt8], APIProblem>) -> Void
  ) {
    if waits.isEmpty { return api.service.backend.later { self.goOn(done) } }
    var missing = waits.count
    let cost = Pacer.cost(ofResultBytes: expectedBytes / waits.count)
    for wait in waits {
      wait.begin { [self] answer in
        api.admission.pacer.run(cost: cost) { [self] in
          results[wait.key] = read(answer.flatMap { $0 }, wait.load)
          missing -= 1
          if missing == 0 { goOn(done) }
        }
      }
    }
  }

  // MARK: Calls

  /// Begins a call unless an equal one has; gives what has to be waited for.
  private func begin(_ order: Order) -> Wait? {
    guard results[order.key] == nil else { return nil }
    results[order.key] = .some(nil)
    switch order.call {
    case nil: results[order.key] = .success(.null)
    case .failure(let error)?: results[order.key] = .failure(error)
    case .success(var call)?:
      call.isReserved = true
      if let refusal = refusal(of: call, order.load) {
        results[order.key] = .failure(refusal)
        return nil
      }
      switch api.run(call) {
      case .now(let result): results[order.key] = read(result, order.load)
      case .later(let begin):
        let limit = call.parameters.first { $0.key == "limit" }?.value.integer
        let endpoint = Route.places[call.operation].map { Route.all[$0].endpoint }
        expectedBytes += endpoint?.resultBytes(limit: limit) ?? 0
        return (order.key, order.load, begin)
      }
    }
    return nil
  }

  /// Says why a call is too much, or no longer wanted.
  private func refusal(of call: OperationCall, _ load: GraphQLLoad) -> GraphQLError? {
    let limit = call.parameters.first { $0.key == "limit" }?.value.integer
    // What is out of range is refused by the endpoint.
    objects += min(max(load.pageSize.map { limit ?? $0 } ?? 1, 1), 1_000)
    if objects > GraphQLRun.objectsMax {
      return GraphQLError(
        "The query requests more than \(GraphQLRun.objectsMax) objects, counting each list at its"
          + " limit.")
    }
    return hasLeft ? GraphQLError("The client has disconnected.") : nil
  }

  private func read(_ result: Result<OperationResult, APIProblem>, _ load: GraphQLLoad) -> Loaded {
    switch result {
    case .failure(let problem): return .failure(GraphQLError(problem))
    case .success(let result):
      var writer = JSONWriter(capacity: 1_024)
      // Stored values are parsed only if they are selected.
      writer.defersEmbedded = true
      result.output.write(&writer)
      bytes += writer.bytes.count
      do throws(JSONError) {
        let value = try JSONValue.parse(writer.bytes, limits: .ownTexts)
        return .success(load.member.map { value[$0] ?? .null } ?? value)
      } catch {
        return .failure(GraphQLError("The result of \(load.operation) cannot be read: \(error)"))
      }
    }
  }

  private func order(_ call: GraphQLCall) -> Order {
    let load = GraphQLCatalogue.shared.loads[call.load]
    if load.isWrite { writes += 1 }
    guard bytes <= GraphQLRun.bytesMax else {
      let error = GraphQLError("The query read more than \(GraphQLRun.bytesMax >> 20) MiB.")
      return Order(
        key: Key(writes: writes, operation: "", parameters: []), load: load, call: .failure(error))
    }
    var made: Result<OperationCall, GraphQLError>?
    do throws(APIProblem) {
      made = try load.call(call, for: caller).map { .success($0) }
    } catch {
      made = .failure(GraphQLError(error))
    }
    var text: JSONValue = .null
    if case .success(let call)? = made {
      text = [.object(call.parameters), call.body ?? .null, .text(call.idempotencyKey)]
    }
    // What needs no call, or cannot be one, is told apart by what it was made of.
    if made == nil { text = "none" }
    if case .failure? = made { text = .object(call.arguments) }
    let parameters = text.compact
    // One long text may be an argument of every field.
    bytes += parameters.count
    return Order(
      key: Key(writes: writes, operation: load.operation, parameters: parameters), load: load,
      call: made)
  }
}

extension GraphQLLoad {
  /// Makes a field's call; `nil` when the member is null that it is bound to.
  fileprivate func call(
    _ field: GraphQLCall, for caller: GraphQLCaller
  ) throws(APIProblem) -> OperationCall? {
    var call = OperationCall(
      operation: operation, parameters: fixed, token: caller.token, position: caller.position,
      hasLeft: caller.hasLeft, entry: caller.entry)
    if let binding {
      guard let value = field.parent[binding.member], !value.isNull else { return nil }
      call.parameters.append(JSONMember(key: binding.parameter, value: value))
    }
    for argument in field.arguments {
      switch argument.key {
      case "body": call.body = argument.value
      case "idempotencyKey":
        call.idempotencyKey = try GraphQLLoad.idempotencyKey(argument.value)
      case "filters", "pagination": add(argument.value.object ?? [], to: &call)
      default: add([argument], to: &call)
      }
    }
    return call
  }

  /// Null leaves a parameter out.
  private func add(_ members: [JSONMember], to call: inout OperationCall) {
    for member in members where !member.value.isNull {
      call.parameters.append(
        JSONMember(key: parameters[member.key] ?? member.key, value: member.value))
    }
  }

  private static func idempotencyKey(_ value: JSONValue) throws(APIProblem) -> String? {
    guard let key = value.string else { return nil }
    guard CallOptions.keyLength.contains(key.utf8.count),
      key.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
    else {
      throw APIProblem(
        field: "idempotencyKey", rule: "format", "must be 1 to 200 visible ASCII characters")
    }
    return key
  }
}

extension GraphQLError {
  /// Tells a problem, which programs find whole in `extensions`.
  init(_ problem: APIProblem) {
    var writer = JSONWriter()
    problem.write(to: &writer)
    // What was just written can be read.
    let members = try? JSONValue.parse(writer.bytes, limits: .ownTexts)
    self.init(members?["detail"]?.string ?? problem.kind.title, extensions: members)
  }
}

extension JSONLimits {
  /// For texts that this node has written.
  fileprivate static let ownTexts: JSONLimits = {
    var limits = JSONLimits()
    limits.depth = 60
    limits.bytesMax = .max
    limits.membersMax = .max
    limits.stringBytesMax = .max
    return limits
  }()
}
