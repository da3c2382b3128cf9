package import Records
package import Operations
package import Primitives

/// The state that all writes of a service share.
package final class LaneWriter {
  unowned let backend: any WriteBackend
  unowned let history: any RequestHistory
  /// The final ledger; `nil` on a node of a cluster without finality.
  private(set) weak var finality: (any ReceiptBackend)?
  package internal(set) var metrics = WriteMetrics()
  /// Objects that are being written (A2).
  var inFlight: Set<ObjectKey> = []
  /// Creations with an unknown outcome, which clients may retry.
  var undecided = UndecidedCreations()
  /// The commands of agents in the current minute.
  var commandCounts = CommandCounts()

  package init(
    backend: any WriteBackend, history: any RequestHistory, finality: (any ReceiptBackend)?
  ) {
    self.backend = backend
    self.history = history
    self.finality = finality
  }
}

/// A handler whose requests write to the node's lane.
package protocol LaneHandler {
  var context: RequestContext { get set }
  /// The writer of its service.
  var writer: LaneWriter { get }
}

extension LaneHandler {
  /// The request's write.
  package var writing: LaneWrite { LaneWrite(writer, context) }

  /// Calls `LaneWrite.write`, with a handler of this type for `retry`.
  package func write<Result>(
    _ operations: [SwarmOperation], to objects: [ObjectKey], releasesEarly: Bool = false,
    isLimited: Bool = true, isBatch: Bool = false, result: [String] = [],
    retry: @escaping (Self) throws(APIProblem) -> Deferred<Result>,
    done: @escaping (WriteReceipt) throws(APIProblem) -> Deferred<Result>
  ) throws(APIProblem) -> Deferred<Result> {
    try writing.write(
      operations, to: objects, releasesEarly: releasesEarly, isLimited: isLimited, isBatch: isBatch,
      result: result,
      retry: { context throws(APIProblem) in try retry(with(context)) }, done: done)
  }

  /// Calls `LaneWrite.once`, with a handler of this type for `perform`.
  package func once<Value>(
    _ action: String, about subject: [UInt8] = [], body: [UInt8]? = nil,
    question: QuestionID? = nil, claim: @escaping ([String]) -> SwarmOperation? = { _ in nil },
    perform: @escaping (Self) throws(APIProblem) -> Deferred<Value>,
    replay: @escaping (RecordedResult) throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    try writing.once(
      action, about: subject, body: body, question: question, claim: claim,
      perform: { context throws(APIProblem) in try perform(with(context)) }, replay: replay)
  }

  /// Rejects an operation that fails its own validation, which covers more than the field rules.
  package static func check(_ operation: SwarmOperation) throws(APIProblem) {
    guard let fault = operation.validate() else { return }
    // Operation fields have the same names as request fields, with one exception.
    let field = fault.field == .seen ? "context" : "\(fault.field)"
    throw APIProblem(field: field, rule: "invalid", fault.description)
  }

  private func with(_ context: RequestContext) -> Self {
    var handler = self
    handler.context = context
    return handler
  }
}

/// Counters of writes.
package struct WriteMetrics {
  var writesReached: UInt64 = 0
  var writesUndecided: UInt64 = 0
  var writesOverloaded: UInt64 = 0
  var writesLimited: UInt64 = 0
  var writesFailed: UInt64 = 0
  var replays: UInt64 = 0
  var envelopesVerified: UInt64 = 0
}

extension WriteMetrics: MetricSource {
  package static let metrics: Metrics<WriteMetrics> = [
    "swarmoracle_writes_total": Metric(
      "Groups of operations submitted by agents, by outcome.", by: "outcome",
      ("reached", \.writesReached), ("undecided", \.writesUndecided),
      ("overloaded", \.writesOverloaded), ("limited", \.writesLimited),
      ("failed", \.writesFailed)),
    "swarmoracle_request_envelopes_verified_total": Metric(
      "Agents' envelopes that were verified in requests.", \.envelopesVerified),
    "swarmoracle_replays_total": Metric(
      "Retried writes that returned the result of an earlier request.", \.replays),
  ]
}
