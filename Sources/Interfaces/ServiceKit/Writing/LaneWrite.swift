internal import ExecutionCore
package import Operations
package import Primitives
package import Records
package import SwarmState

/// The target of a write, used to detect concurrent requests that write the same object.
package enum ObjectKey: Hashable {
  /// A registration.
  case agent(AgentID)
  /// An API key.
  case token(Digest)
  /// A question.
  case question(QuestionID)
  /// An agent's answer to a question.
  case answer(QuestionID, AgentID)
  /// A message in a debate.
  case debateMessage(DebateSlot)
  /// A question's ground truth.
  case resolution(QuestionID)
  /// A collection's definition.
  case collection(String)
  /// A record.
  case record(RecordID)
  /// A keyed change of a record.
  case request(RecordRequestID)
  /// The revocation of an agent's sessions.
  case sessions(AgentID)
  /// A memory.
  case memory(MemoryID)
  /// An agent's key of memories.
  case memoryKey(AgentID, String)
  /// The decision to delete a memory.
  case deletion(MemoryID)
  /// A space.
  case space(SpaceID)
  /// A panel's definition.
  case panel(String)
  /// A question to a panel.
  case consultation(ConsultationID)
  /// A request with an idempotency key.
  case keyed(KeyedRequestID)
}

/// One request's write to the node's lane, from submission until it reaches the requested
/// consistency level.
package struct LaneWrite {
  let writer: LaneWriter
  var context: RequestContext
  /// Whether each operation has a result of its own.
  var isBatch = false

  package init(_ writer: LaneWriter, _ context: RequestContext) {
    self.writer = writer
    self.context = context
  }

  var backend: any WriteBackend { writer.backend }

  /// Submits operations that write `objects`, and continues with the receipt.
  ///
  /// If another request is writing one of the objects, this one waits and is then handled again by
  /// `retry` (A2). With `releasesEarly`, the objects are released as soon as the operations are
  /// local, so that an unreachable level blocks no other request. The rate limit applies only if
  /// `isLimited`. Inside `once`, `result` is recorded for retries. An operation that has lost fails
  /// the request; with `isBatch`, the receipt lists it instead.
  package func write<Result>(
    _ operations: [SwarmOperation], to objects: [ObjectKey], releasesEarly: Bool = false,
    isLimited: Bool = true, isBatch: Bool = false, result: [String] = [],
    retry: @escaping (RequestContext) throws(APIProblem) -> Deferred<Result>,
    done: @escaping (WriteReceipt) throws(APIProblem) -> Deferred<Result>
  ) throws(APIProblem) -> Deferred<Result> {
    guard writer.inFlight.isDisjoint(with: objects) else {
      return try afterOthers(writing: objects) { () throws(APIProblem) in try retry(context) }
    }
    if isLimited, let refusal = admit(operations.count).refusal { throw refusal }
    let level = releasesEarly ? .local : context.options.level
    let group = record(of: operations, result: result).map { operations + [$0] } ?? operations
    let envelopes = try envelopes(of: group)
    let submittedAt = backend.now
    var call = self
    call.isBatch = isBatch
    let submission: Deferred<WriteResult> = .later { done in
      writer.inFlight.formUnion(objects)
      backend.submit(
        group, envelopes: envelopes, level: level,
        deadlineMilliseconds: context.remainingMilliseconds(at: backend.now)
      ) {
        writer.inFlight.subtract(objects)
        unlock()
        if $0.mayHaveWritten { context.progress?.recordWrite() }
        done(.success($0.prefix(operations.count)))
      }
    }
    return try submission.then(awaitRequestedLevel).then { [call] result throws(APIProblem) in
      try call.settle(result, isReplayed: false)
    }.then { [call] receipt throws(APIProblem) in
      let code = receipt.receipts.first { $0.code != 0 }?.code
      guard code == UInt32(ResultCode.exists.rawValue), !context.isRerun, !isBatch else {
        let isDelayed = backend.now.since(submittedAt) >= Self.slowWrite
        return try call.check(receipt, as: operations, isDelayed: isDelayed).then(done)
      }
      // An earlier attempt went through another node, so compare this one with the stored result.
      var rerun = context
      rerun.isRerun = true
      return try retry(rerun)
    }
  }

  /// Waits until operations that a request builds on reach its level, whatever their results.
  package func awaitLevel(of operations: [OperationID]) throws(APIProblem) -> Deferred<Void> {
    try replayed(operations).map { _ in }
  }

  /// Waits until written operations are final, whatever level the request asks for.
  package func awaitFinality(of operations: [OperationID]) throws(APIProblem) -> Deferred<Void> {
    var call = self
    call.context.options.consistency = WriteLevel.final.rawValue
    return try call.reached(operations).map { [call] result throws(APIProblem) in
      switch result {
      case .reached: return
      case .undecided(let level, _): throw call.abandon(operations, reached: level)
      case .overloaded, .failed: throw call.abandon(operations)
      }
    }
  }

  /// Returns the unchecked receipt of earlier operations, once they reach the request's level.
  func replayed(_ operations: [OperationID]) throws(APIProblem) -> Deferred<WriteReceipt> {
    try reached(operations).then { result throws(APIProblem) in
      try settle(result, isReplayed: true)
    }
  }

  /// Returns a position that covers the request's operations and everything its client had seen.
  package func position(after operations: [OperationID], areNew: Bool) -> SwarmPosition {
    var position = context.position
    // A new bundle depends on all lanes that this node holds, including those the client had seen.
    if areNew { position.removeLanes() }
    for operation in operations {
      position.advance(operation.bundle.lane, to: operation.bundle.number)
    }
    if context.options.level == .final, let finality = writer.finality {
      position.height = max(position.height, finality.executedHeight)
    }
    return position
  }

  /// Continues once no other request is writing any of `objects`.
  func afterOthers<Value>(
    writing objects: [ObjectKey], _ next: @escaping () throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    let ended: Deferred<Void?> = .later { done in
      backend.wait(for: .request, until: context.deadline) {
        writer.inFlight.isDisjoint(with: objects) ? () : nil
      } completion: {
        done(.success($0))
      }
    }
    return try ended.then { ended throws(APIProblem) in
      guard ended != nil else { throw unknownOutcome(of: [], nil) }
      return try next()
    }
  }

  private func reached(_ operations: [OperationID]) -> Deferred<WriteResult> {
    .later { done in
      backend.wait(
        for: operations, level: context.options.level,
        deadlineMilliseconds: context.remainingMilliseconds(at: backend.now)
      ) { done(.success($0)) }
    }
  }

  /// Keeps waiting for operations that are written but below the requested level.
  private func awaitRequestedLevel(_ result: WriteResult) throws(APIProblem) -> Deferred<
    WriteResult
  > {
    guard case .reached(let level, let operations) = result, level < context.options.level else {
      return .now(result)
    }
    return try reached(operations).map { result in
      // The operations are already local, so a full wait queue does not mean that they failed.
      if case .overloaded = result { .undecided(reached: .local, operations) } else { result }
    }
  }

  private func settle(
    _ result: WriteResult, isReplayed: Bool
  ) throws(APIProblem) -> Deferred<WriteReceipt> {
    switch result {
    case .reached(let level, let operations):
      if let creation = context.creation { writer.undecided.remove(creation) }
      if isReplayed { writer.metrics.replays += 1 } else { writer.metrics.writesReached += 1 }
      if !isReplayed, let timing = context.timing,
        let times = operations.last.flatMap({ backend.times(ofOwnBundle: $0.bundle.number) })
      {
        timing.end("queue", at: times.stored)
        timing.end("sync", at: times.durable)
        if level > .local { timing.end(level.rawValue, at: backend.now) }
      }
      let receipt = WriteReceipt(
        operations: operations, requested: context.options.level, reached: level,
        isReplayed: isReplayed,
        position: position(after: operations, areNew: !isReplayed))
      return level == .final ? signed(receipt) : .now(receipt)
    case .undecided(let reached, let operations):
      throw abandon(operations, reached: reached)
    case .overloaded(let seconds, let reason):
      writer.metrics.writesOverloaded += 1
      throw .overloaded(seconds, reason)
    case .failed(let reason):
      writer.metrics.writesFailed += 1
      let extent = context.hasWritten ? "only a part" : "nothing"
      throw APIProblem(.storageFailed, "\(extent) was written: \(reason); try another node")
    }
  }

  /// Stops waiting for a write that may still reach its level, and returns the problem.
  package func abandon(_ operations: [OperationID] = [], reached: WriteLevel? = nil) -> APIProblem {
    writer.metrics.writesUndecided += 1
    if let creation = context.creation { writer.undecided.record(creation, at: backend.now) }
    return unknownOutcome(of: operations, reached)
  }

  /// Returns the problem for a write whose outcome is unknown (A3).
  private func unknownOutcome(of operations: [OperationID], _ reached: WriteLevel?) -> APIProblem {
    let progress = reached.map { "the write has reached \($0.rawValue)" } ?? "no level is confirmed"
    let problem = APIProblem(
      .outcomeUnknown,
      "consistency level \(context.options.level.rawValue) was not reached within"
        + " \(context.options.timeoutMilliseconds) ms; \(progress), and it may still complete;"
        + " retry the same request to keep waiting, which is safe if it has the same"
        + " Idempotency-Key or identifies what it writes"
    ).with("requested", context.options.level).with("reached", reached).with(
      "operations", operations)
    guard let creation = context.creation, !isBatch else { return problem }
    return problem.with("id", creation.identifier(IdempotentID.self))
  }

  // MARK: Execution results

  /// Attaches the signed execution results to a write whose operations are final.
  private func signed(_ receipt: WriteReceipt) -> Deferred<WriteReceipt> {
    guard let finality = writer.finality else {
      preconditionFailure("a write became final at a node without a final ledger")
    }
    return .later { done in
      finality.receipts(for: receipt.operations, onlyIfRejected: !context.includesReceipts) {
        result in
        var receipt = receipt
        // If this read fails, `check` finds the rejections in the ledger's rows.
        if case .success(let signed) = result {
          receipt.receipts = signed.compactMap(\.self)
          receipt.hasResults = receipt.receipts.count == signed.count
        }
        done(.success(receipt))
      }
    }
  }
}

extension WriteResult {
  fileprivate var mayHaveWritten: Bool {
    switch self {
    case .reached, .undecided: true
    case .overloaded, .failed: false
    }
  }

  /// Returns the result for the client's own operations, without the trailing request record.
  fileprivate func prefix(_ count: Int) -> WriteResult {
    switch self {
    case .reached(let level, let ids): .reached(level, Array(ids.prefix(count)))
    case .undecided(let level, let ids): .undecided(reached: level, Array(ids.prefix(count)))
    case .overloaded, .failed: self
    }
  }
}

extension OperationID {
  /// The operation at a stamp.
  package init(_ stamp: OperationStamp) {
    self.init(
      bundle: LanePosition(lane: stamp.lane, number: stamp.number), index: stamp.index)
  }
}
