internal import AgentService
internal import GraphQLText
internal import HTTPServer
internal import JSONText
internal import Records
internal import ServiceKit

/// The credentials and consistency token of a GraphQL request.
struct GraphQLCaller {
  var token: [UInt8]?
  var position = SwarmPosition()
  var isDisconnected: () -> Bool = { false }
  var entry = EntryPolicy()
  var level: WriteLevel?
}

/// The execution of a query or mutation. It calls endpoints one level at a time, concurrently, and
/// deduplicates equal calls.
///
/// Confined to the loop thread. To avoid blocking it, a run yields after a bounded number of calls.
final class GraphQLRun {
  /// The call budget per loop iteration. A call larger than `bytesPerCall` counts as several.
  private static let callsPerTurn = 64
  private static let bytesPerCall = 8 << 10
  /// The maximum number of requested objects, counting each list at its `limit`.
  private static let objectsMax: Int64 = 10_000
  /// The maximum total size of all calls and their results.
  private static let bytesMax = 8 << 20
  /// The byte budget that a run reserves before it requests a list or many objects. It covers
  /// `bytesMax`, three representations of the last page, which may exceed that limit, and the
  /// response.
  private static let reservedBytes = 16 << 20
  /// Calls and bytes up to which a run needs no reservation.
  private static let unreservedMax = (calls: 8, bytes: 128 << 10)
  /// The maximum number of deferred runs per node.
  private static let waitingMax = 256

  /// The deduplication key of a call.
  private struct Key: Hashable {
    /// The number of writes started, since a write invalidates earlier reads.
    let writes: Int
    let operation: String
    /// The serialized parameters. Writes are never deduplicated.
    let parameters: [UInt8]
  }

  private struct PreparedCall {
    let key: Key
    let resolver: GraphQLResolver
    /// The call, the error that prevents it, or `nil` if the result is null.
    let call: Result<OperationCall, GraphQLError>?
  }

  private typealias FieldResult = Result<JSONValue, GraphQLError>

  private let api: AgentAPI
  private let caller: GraphQLCaller
  private var execution: GraphQLExecution
  /// The started calls of the current level, in order.
  private var startedCalls: [Key] = []
  private var results: [Key: FieldResult?] = [:]
  private var writes = 0
  private var objects: Int64 = 0
  private var bytes = 0
  /// The bytes that the calls in flight may return.
  private var expectedBytes = 0
  private var isReserved = false
  private var isDisconnected = false

  /// Executes a plan and returns the complete response. Fails only if the node is overloaded.
  static func response(
    to plan: GraphQLPlan, for caller: GraphQLCaller, at api: AgentAPI
  ) throws(APIProblem) -> Deferred<[UInt8]> {
    let run = GraphQLRun(plan, caller, api)
    let response = run.advance()
    guard case .later(let begin) = response else { return response }
    guard api.graphQLRuns < waitingMax else {
      throw .overloaded(1, "too many GraphQL requests are in progress")
    }
    return .later { done in
      // Counted only now, because a request that the server cannot park never starts.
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

  // MARK: Scheduling

  private typealias Wait = (
    key: Key, resolver: GraphQLResolver, begin: (@escaping (CallResult) -> Void) -> Void
  )
  private typealias CallResult = Result<Result<OperationResult, APIProblem>, APIProblem>

  /// Runs until the response is complete or the run must wait.
  private func advance() -> Deferred<[UInt8]> {
    var budget = GraphQLRun.callsPerTurn
    while !execution.calls.isEmpty {
      if !isReserved, needsReservation { return .later { self.reserve($0) } }
      var waits: [Wait] = []
      expectedBytes = 0
      while startedCalls.count < execution.calls.count, budget > 0,
        expectedBytes < PageLimits.bytesMax / 2
      {
        let bytesBefore = bytes
        let prepared = prepare(execution.calls[startedCalls.count])
        startedCalls.append(prepared.key)
        if let wait = begin(prepared) { waits.append(wait) }
        budget -= 1 + (bytes - bytesBefore) / GraphQLRun.bytesPerCall
      }
      if !waits.isEmpty || startedCalls.count < execution.calls.count {
        return .later { self.wait(for: waits, $0) }
      }
      let fieldResults = startedCalls.map { key in
        guard let result = results[key] ?? nil else {
          preconditionFailure("\(key.operation) was not answered")
        }
        return result
      }
      startedCalls = []
      execution.resume(fieldResults)
    }
    return .now(execution.response)
  }

  private var needsReservation: Bool {
    execution.calls.count > GraphQLRun.unreservedMax.calls || bytes > GraphQLRun.unreservedMax.bytes
      || execution.calls.contains { GraphQLCatalog.shared.resolvers[$0.load].pageSize != nil }
  }

  /// Resumes once the bytes are reserved. A run that has written must report its result, so it
  /// overdraws the budget instead of failing.
  private func reserve(_ done: @escaping (Result<[UInt8], APIProblem>) -> Void) {
    api.admission.reserve(GraphQLRun.reservedBytes) { [self] isGranted in
      guard isGranted || writes > 0 else { return done(.failure(Admission.refusal)) }
      if !isGranted { api.admission.budget.charge(GraphQLRun.reservedBytes) }
      isReserved = true
      resume(done)
    }
  }

  private func resume(_ done: @escaping (Result<[UInt8], APIProblem>) -> Void) {
    isDisconnected = caller.isDisconnected()
    Deferred.run(done) { advance() }
  }

  /// Resumes in a later loop iteration, once the given calls have completed.
  private func wait(
    for waits: [Wait], _ done: @escaping (Result<[UInt8], APIProblem>) -> Void
  ) {
    if waits.isEmpty { return api.service.backend.later { self.resume(done) } }
    var remaining = waits.count
    let cost = Pacer.cost(ofResultBytes: expectedBytes / waits.count)
    for wait in waits {
      wait.begin { [self] result in
        api.admission.pacer.run(cost: cost) { [self] in
          results[wait.key] = read(result.flatMap { $0 }, wait.resolver)
          remaining -= 1
          if remaining == 0 { resume(done) }
        }
      }
    }
  }

  // MARK: Calls

  /// Starts a call unless it is a duplicate; returns a wait if it did not complete immediately.
  private func begin(_ prepared: PreparedCall) -> Wait? {
    guard results[prepared.key] == nil else { return nil }
    results[prepared.key] = .some(nil)
    switch prepared.call {
    case nil: results[prepared.key] = .success(.null)
    case .failure(let error)?: results[prepared.key] = .failure(error)
    case .success(var call)?:
      call.isReserved = true
      if let refusal = refusal(of: call, prepared.resolver) {
        results[prepared.key] = .failure(refusal)
        return nil
      }
      switch api.run(call) {
      case .now(let result): results[prepared.key] = read(result, prepared.resolver)
      case .later(let begin):
        let limit = call.parameters.first { $0.key == "limit" }?.value.integer
        let endpoint = Route.indexByName[call.operation].map { Route.all[$0].endpoint }
        expectedBytes += endpoint?.resultBytes(limit: limit) ?? 0
        return (prepared.key, prepared.resolver, begin)
      }
    }
    return nil
  }

  /// Returns an error if a call exceeds the object limit, or the client has disconnected.
  private func refusal(of call: OperationCall, _ resolver: GraphQLResolver) -> GraphQLError? {
    let limit = call.parameters.first { $0.key == "limit" }?.value.integer
    // The endpoint rejects an out-of-range limit.
    objects += min(max(resolver.pageSize.map { limit ?? $0 } ?? 1, 1), 1_000)
    if objects > GraphQLRun.objectsMax {
      return GraphQLError(
        "The query requests more than \(GraphQLRun.objectsMax) objects, counting each list at its"
          + " limit.")
    }
    return isDisconnected ? GraphQLError("The client has disconnected.") : nil
  }

  private func read(_ result: Result<OperationResult, APIProblem>, _ resolver: GraphQLResolver)
    -> FieldResult
  {
    switch result {
    case .failure(let problem): return .failure(GraphQLError(problem))
    case .success(let result):
      var writer = JSONWriter(capacity: 1_024)
      // Stored values are parsed only if they are selected.
      writer.defersEmbedded = true
      result.output.write(&writer)
      bytes += writer.bytes.count
      do throws(JSONError) {
        let value = try JSONValue.parse(writer.bytes, limits: .trusted)
        return .success(resolver.unwrappedField.map { value[$0] ?? .null } ?? value)
      } catch {
        return .failure(
          GraphQLError("The result of \(resolver.operation) cannot be read: \(error)"))
      }
    }
  }

  private func prepare(_ call: GraphQLCall) -> PreparedCall {
    let resolver = GraphQLCatalog.shared.resolvers[call.load]
    if resolver.isWrite { writes += 1 }
    guard bytes <= GraphQLRun.bytesMax else {
      let error = GraphQLError("The query read more than \(GraphQLRun.bytesMax >> 20) MiB.")
      return PreparedCall(
        key: Key(writes: writes, operation: "", parameters: []), resolver: resolver,
        call: .failure(error))
    }
    var endpointCall: Result<OperationCall, GraphQLError>?
    do throws(APIProblem) {
      endpointCall = try resolver.call(call, for: caller).map { .success($0) }
    } catch {
      endpointCall = .failure(GraphQLError(error))
    }
    var text: JSONValue = .null
    if case .success(let call)? = endpointCall {
      text = [.object(call.parameters), call.body ?? .null, .text(call.idempotencyKey)]
    }
    // Null results and invalid calls need distinct keys; the latter use their arguments.
    if endpointCall == nil { text = "none" }
    if case .failure? = endpointCall { text = .object(call.arguments) }
    let parameters = text.compact
    // Arguments count too, since one long string may be passed to every field.
    bytes += parameters.count
    return PreparedCall(
      key: Key(writes: writes, operation: resolver.operation, parameters: parameters),
      resolver: resolver,
      call: endpointCall)
  }
}

extension GraphQLResolver {
  /// Builds a field's call; `nil` if the bound parent field is null.
  fileprivate func call(
    _ field: GraphQLCall, for caller: GraphQLCaller
  ) throws(APIProblem) -> OperationCall? {
    var call = OperationCall(
      operation: operation, parameters: fixedParameters, token: caller.token,
      position: caller.position,
      isDisconnected: caller.isDisconnected, entry: caller.entry, level: caller.level)
    if let binding {
      guard let value = field.parent[binding.member], !value.isNull else { return nil }
      call.parameters.append(JSONMember(key: binding.parameter, value: value))
    }
    for argument in field.arguments {
      switch argument.key {
      case "body": call.body = argument.value
      case "idempotencyKey":
        call.idempotencyKey = try GraphQLResolver.idempotencyKey(argument.value)
      case "filters", "pagination", "dateRange": add(argument.value.object ?? [], to: &call)
      default: add([argument], to: &call)
      }
    }
    return call
  }

  /// Null arguments are omitted.
  private func add(_ fields: [JSONMember], to call: inout OperationCall) {
    for field in fields where !field.value.isNull {
      call.parameters.append(
        JSONMember(key: parameters[field.key] ?? field.key, value: field.value))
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
  /// Converts a problem, including all of its fields in `extensions`.
  init(_ problem: APIProblem) {
    var writer = JSONWriter()
    problem.write(to: &writer)
    // The JSON was just written, so it parses.
    let fields = try? JSONValue.parse(writer.bytes, limits: .trusted)
    self.init(fields?["detail"]?.string ?? problem.kind.title, extensions: fields)
  }
}

extension JSONLimits {
  /// The limits for JSON that this node has written.
  fileprivate static let trusted: JSONLimits = {
    var limits = JSONLimits()
    limits.depth = 60
    limits.bytesMax = .max
    limits.membersMax = .max
    limits.stringBytesMax = .max
    return limits
  }()
}
