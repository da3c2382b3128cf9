internal import ExecutionCore
package import Operations
package import Primitives
package import Records
package import SwarmState

/// What a write writes, as far as two requests can write the same.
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
  case word(DebateSlot)
  /// A question's declared truth.
  case resolution(QuestionID)
  /// A collection's definition.
  case collection(String)
  /// A record.
  case record(RecordID)
  /// A keyed change of a record.
  case request(RecordRequestID)
  /// The end of an agent's sessions.
  case sessions(AgentID)
  /// A memory.
  case memory(MemoryID)
  /// A space.
  case space(SpaceID)
  /// A panel's definition.
  case panel(String)
  /// A question to a panel.
  case consultation(ConsultationID)
  /// A request with an idempotency key.
  case keyed(KeyedRequestID)
}

/// One request's write to the node's lane, until it has the consistency level asked for.
package struct LaneWrite {
  let writer: LaneWriter
  var context: RequestContext

  package init(_ writer: LaneWriter, _ context: RequestContext) {
    self.writer = writer
    self.context = context
  }

  var backend: any WriteBackend { writer.backend }

  /// Submits operations that write `objects`, and goes on with the receipt.
  ///
  /// While another request is writing one of the objects this one waits, and is then handled anew
  /// by `again` (A2). With `releasesEarly` that is as soon as the operations are local, so that a
  /// level that cannot be reached holds up nobody else. What agents may write in a minute holds up
  /// nothing that is not `isLimited`. Inside `once`, `result` is recorded for retries.
  package func write<Result>(
    _ operations: [SwarmOperation], to objects: [ObjectKey], releasesEarly: Bool = false,
    isLimited: Bool = true, result: [String] = [],
    again: @escaping (RequestContext) throws(APIProblem) -> Deferred<Result>,
    done: @escaping (WriteReceipt) throws(APIProblem) -> Deferred<Result>
  ) throws(APIProblem) -> Deferred<Result> {
    guard writer.underWay.isDisjoint(with: objects) else {
      return try afterOthers(writing: objects) { () throws(APIProblem) in try again(context) }
    }
    if isLimited, let refusal = admit(operations.count).refusal { throw refusal }
    let level = releasesEarly ? .local : context.options.level
    let group = record(of: operations, result: result).map { operations + [$0] } ?? operations
    let written: Deferred<WriteResult> = .later { done in
      writer.underWay.formUnion(objects)
      backend.submit(
        group, level: level, deadlineMilliseconds: context.remainingMilliseconds(at: backend.now)
      ) {
        writer.underWay.subtract(objects)
        done(.success($0.ofFirst(operations.count)))
      }
    }
    return try written.then(follow).then { result throws(APIProblem) in
      try settle(result, isReplayed: false)
    }.then { receipt throws(APIProblem) in
      let exists = UInt32(ResultCode.exists.rawValue)
      guard !context.isOnceMore, refusal(in: receipt)?.code == exists else {
        return try done(try accepted(receipt))
      }
      // An earlier try went through another node: this one is now compared with what is there.
      var call = self
      call.context.isOnceMore = true
      return try again(call.context)
    }
  }

  /// Waits until what an earlier request wrote has the level that this one asks for.
  package func confirm(_ operations: [OperationID]) throws(APIProblem) -> Deferred<WriteReceipt> {
    try reached(operations).then { result throws(APIProblem) in
      try settle(result, isReplayed: true)
    }.map(accepted)
  }

  /// The position that has behind it what a request wrote, and all that its client had seen.
  package func position(after operations: [OperationID], areNew: Bool) -> SwarmPosition {
    var position = context.position
    // A new bundle names all lanes that this node holds, and so those that the client had seen.
    if areNew { position.removeLanes() }
    for operation in operations {
      position.advance(operation.bundle.lane, to: operation.bundle.number)
    }
    if context.options.level == .final, let finality = writer.finality {
      position.height = max(position.height, finality.executedHeight)
    }
    return position
  }

  /// Goes on once no other request is writing one of some objects.
  func afterOthers<Value>(
    writing objects: [ObjectKey], _ next: @escaping () throws(APIProblem) -> Deferred<Value>
  ) throws(APIProblem) -> Deferred<Value> {
    let ended: Deferred<Void?> = .later { done in
      backend.wait(for: .request, until: context.deadline) {
        writer.underWay.isDisjoint(with: objects) ? () : nil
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

  /// Waits on for operations that are written but do not have the request's level.
  private func follow(_ result: WriteResult) throws(APIProblem) -> Deferred<WriteResult> {
    guard case .reached(let level, let operations) = result, level < context.options.level else {
      return .now(result)
    }
    return try reached(operations).map { result in
      // They are written and local, so a full queue of waits says nothing about them.
      if case .overloaded = result { .undecided(reached: .local, operations) } else { result }
    }
  }

  private func settle(
    _ result: WriteResult, isReplayed: Bool
  ) throws(APIProblem) -> Deferred<WriteReceipt> {
    switch result {
    case .reached(let level, let operations):
      if let creation = context.creation { writer.undecided.forget(creation) }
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
      writer.metrics.writesUndecided += 1
      if let creation = context.creation { writer.undecided.note(creation, at: backend.now) }
      throw unknownOutcome(of: operations, reached)
    case .overloaded(let seconds, let reason):
      writer.metrics.writesOverloaded += 1
      throw .overloaded(seconds, reason)
    case .failed(let reason):
      writer.metrics.writesFailed += 1
      throw APIProblem(.storageFailed, "nothing was written: \(reason); try another node")
    }
  }

  /// The refusal that says neither yes nor no (A3).
  private func unknownOutcome(of operations: [OperationID], _ reached: WriteLevel?) -> APIProblem {
    let present = reached.map { "the write has reached \($0.rawValue)" } ?? "no level is confirmed"
    let problem = APIProblem(
      .outcomeUnknown,
      "consistency level \(context.options.level.rawValue) was not reached within"
        + " \(context.options.timeoutMilliseconds) ms; \(present), and it may still complete;"
        + " retry the same request to keep waiting, which is safe if it has the same"
        + " Idempotency-Key or identifies what it writes"
    ).with("requested", context.options.level).with("reached", reached).with(
      "operations", operations)
    return context.creation.map { problem.with("id", $0.identifier(IdempotentID.self)) } ?? problem
  }

  // MARK: What the final order made of it

  /// Adds what executing them answered to a write whose operations are final.
  private func signed(_ receipt: WriteReceipt) -> Deferred<WriteReceipt> {
    guard let finality = writer.finality else {
      preconditionFailure("a write became final at a node without a final ledger")
    }
    return .later { done in
      finality.receipts(for: receipt.operations, onlyOfRefused: !context.showsReceipts) { result in
        var receipt = receipt
        // They are final whether or not they can be read at this moment; the receipts can be asked
        // for later.
        if case .success(let signed) = result { receipt.receipts = signed.compactMap(\.self) }
        done(.success(receipt))
      }
    }
  }

  /// The first operation for which the final order left no room.
  private func refusal(in receipt: WriteReceipt) -> OperationReceipt? {
    let exists = UInt32(ResultCode.exists.rawValue)
    return receipt.receipts.first { $0.code != 0 && !($0.code == exists && receipt.isReplayed) }
  }

  private func accepted(_ receipt: WriteReceipt) throws(APIProblem) -> WriteReceipt {
    guard let refused = refusal(in: receipt) else { return receipt }
    throw APIProblem(
      .refusedFinally,
      "\(ResultCode.text(of: refused.code)) when it was executed at height \(refused.height);"
        + " earlier operations in the final order take precedence; see the receipt"
    ).with("receipts", receipt.receipts.map { ReceiptView(receipt: $0) })
  }
}

extension WriteResult {
  /// The result without the operations behind the client's own: the record of its request.
  fileprivate func ofFirst(_ count: Int) -> WriteResult {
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
