internal import ExecutionCore
package import Operations
internal import Primitives
package import Records
internal import SwarmQueries
internal import SwarmState

/// The check between a write's consistency level and its response: no response confirms an
/// operation that the ledger has refused, or whose slot holds a rival (see `Claim`).
///
/// Every receipt that `write`, `confirm` and `once` return has passed it.
extension LaneWrite {
  /// The duration from which a write may have been cut off from a rival, as in a partition.
  static let slowWrite = TimeSpan.seconds(1)
  /// The longest that such a write, or a retry, waits for the ledger at `quorum`, which promises
  /// to work while finality is stalled.
  private static let executionWaitMilliseconds = 2_000

  /// Waits until an earlier request's operations reach the level that this request requires, and
  /// throws if they have lost.
  ///
  /// `operations` has the value that this request wants for each of them. Without those, it cannot
  /// tell a duplicate from a rival, and refuses both. With `isBatch`, the receipt lists the losers.
  package func confirm(
    _ ids: [OperationID], as operations: [SwarmOperation] = [], isBatch: Bool = false
  ) throws(APIProblem) -> Deferred<WriteReceipt> {
    if !ids.isEmpty { context.progress?.recordWrite() }
    var call = self
    call.isBatch = isBatch
    return try call.replayed(ids).then { [call] receipt throws(APIProblem) in
      try call.check(receipt, as: operations, isDelayed: true)
    }
  }

  /// Returns the receipt of operations that have reached their level, unless they have lost. A
  /// prompt write without a known rival needs no read.
  func check(_ receipt: WriteReceipt, as operations: [SwarmOperation], isDelayed: Bool)
    throws(APIProblem) -> Deferred<WriteReceipt>
  {
    precondition(
      operations.isEmpty || operations.count == receipt.operations.count,
      "\(operations.count) values for \(receipt.operations.count) operations")
    let claims = receipt.operations.enumerated().map { index, id in
      Claim(id: id, operation: operations.isEmpty ? nil : operations[index])
    }
    guard receipt.reached == .quorum, claims.contains(where: \.canBeOvertaken), mayLackRivals
    else { return try compare(claims, receipt, isDelayed: isDelayed) }
    // The write has reached its level, so a failed round only leaves the comparison less informed.
    return try Deferred.attempt { () throws(APIProblem) in try backend.catchUp(context) }.then {
      _ throws(APIProblem) in try compare(claims, receipt, isDelayed: isDelayed)
    }
  }

  /// Whether writes that were acknowledged earlier may have had no effect here yet. The voters
  /// announce what they hold before they acknowledge, so a node that lags knows it by now.
  private var mayLackRivals: Bool {
    backend.isLagging || !backend.unexecutedOperations(includingPanels: false).isEmpty
  }

  private func compare(_ claims: [Claim], _ receipt: WriteReceipt, isDelayed: Bool)
    throws(APIProblem) -> Deferred<WriteReceipt>
  {
    let contested = backend.lookUp { tables in
      var claimsWithRivals: [Claim] = []
      for claim in claims where claim.liveRival(in: tables) != nil {
        claimsWithRivals.append(claim)
      }
      return claimsWithRivals
    }
    let exposed = claims.filter { claim in
      guard receipt.reached < .final else { return false }
      if isDelayed, claim.isOpenToRivals { return true }
      return claim.isOvertaken(at: backend)
    }
    guard mayHaveLost(receipt) || !contested.isEmpty || !exposed.isEmpty else {
      return .now(receipt)
    }
    return try awaitLedger(on: contested, brieflyOn: exposed).then { () throws(APIProblem) in
      try readLedger(for: claims)
    }.map { rows throws(APIProblem) in try judge(claims, rows, receipt) }
  }

  private func mayHaveLost(_ receipt: WriteReceipt) -> Bool {
    guard receipt.reached < .final else {
      return !receipt.hasResults || receipt.receipts.contains { $0.code != 0 }
    }
    return receipt.isReplayed || receipt.operations.contains(where: isExecuted)
  }

  private func isExecuted(_ id: OperationID) -> Bool {
    writer.finality?.hasExecuted(OperationStamp(locating: id)) ?? false
  }

  /// Only the ledger decides between known rivals. For unknown ones, the wait is best effort.
  private func awaitLedger(on contested: [Claim], brieflyOn exposed: [Claim]) throws(APIProblem)
    -> Deferred<Void>
  {
    guard writer.finality != nil else { return .now(()) }
    let undecided = contested.filter { $0.isOpenToRivals && !isExecuted($0.id) }.map(\.id)
    let pending = exposed.map(\.id).filter { !isExecuted($0) }
    let isBrief = context.options.level == .quorum && !pending.isEmpty
    let briefWait: Deferred<Void> = .later { done in
      let remaining = context.remainingMilliseconds(at: backend.now)
      backend.wait(
        for: pending, level: .final,
        deadlineMilliseconds: min(remaining / 2, Self.executionWaitMilliseconds)
      ) { _ in done(.success(())) }
    }
    return try (isBrief ? briefWait : .now(())).then { () throws(APIProblem) in
      guard !undecided.isEmpty else { return .now(()) }
      // A slot that the ledger has filled is decided, even if the operation is not executed.
      let claims = contested.filter(\.isOpenToRivals)
      return try readLedger(for: claims).then { rows throws(APIProblem) in
        let isOpen = rows.contains { if case .vacant = $0.slot { true } else { false } }
        return isOpen ? try awaitFinality(of: undecided) : .now(())
      }
    }
  }

  private typealias LedgerRows = [(slot: Claim.Slot, code: UInt32?)]

  private func readLedger(for claims: [Claim]) throws(APIProblem) -> Deferred<LedgerRows> {
    guard let finality = writer.finality, !claims.isEmpty else {
      return .now(claims.map { _ in (.vacant, nil) })
    }
    let query = FinalQuery.all(claims.map { $0.finalSlot.and($0.refusal) })
    let snapshot: Deferred<FinalRows> = .later { done in
      finality.finalRows(query.lookups) { done($0.mapError(APIProblem.init)) }
    }
    return try snapshot.map { snapshot throws(APIProblem) in
      do throws(CorruptRow) {
        return try query.decode(snapshot.rows[...]).map { (slot: $0.0, code: $0.1) }
      } catch {
        throw APIProblem(.storageFailed, error.description)
      }
    }
  }

  private func judge(_ claims: [Claim], _ rows: LedgerRows, _ receipt: WriteReceipt)
    throws(APIProblem) -> WriteReceipt
  {
    var rejections: [OperationID: OperationReceipt] = [:]
    for result in receipt.receipts where result.code != 0 { rejections[result.operation] = result }
    var checked = receipt
    for (claim, row) in zip(claims, rows) {
      let rejection = rejections[claim.id]
      guard var problem = refusal(of: claim, row.slot, code: row.code, rejection) else { continue }
      if let rejection {
        let results = isBatch ? [rejection] : receipt.receipts
        problem.add("receipts", results.map { ReceiptView(receipt: $0) })
      }
      guard isBatch else { throw problem }
      checked.refusals[claim.id] = problem
    }
    return checked
  }

  private func refusal(
    of claim: Claim, _ slot: Claim.Slot, code storedCode: UInt32?, _ rejection: OperationReceipt?
  ) -> APIProblem? {
    let code = rejection?.code ?? storedCode
    let result = code.flatMap { UInt8(exactly: $0) }.flatMap(ResultCode.init)
    switch slot {
    case .same: return nil
    case .rival(let problem): if rejection == nil || result == .exists { return problem }
    case .vacant: break
    }
    var liveRival: APIProblem? { backend.lookUp { claim.liveRival(in: $0) } }
    guard let code else {
      let isAccepted = claim.isOpenToRivals && isExecuted(claim.id)
      return isAccepted ? nil : liveRival
    }
    let reason = ResultCode.text(of: code)
    switch (claim.operation, result) {
    // The earliest definition sets the policy, whichever the ledger has executed first.
    case (.define, .exists): return liveRival
    // The ID of a signed consultation is a hash of its content, so what exists is equal.
    case (.panel(.consult), .exists) where backend.authority != nil: return nil
    case (.answer, .closed) where rejection == nil, (.reveal, .closed) where rejection == nil:
      return APIProblem(.questionClosed, "\(reason) when the ledger executed the answer")
    case (.debate(let message), .closed) where rejection == nil:
      return APIProblem(
        .noDebate, "round \(message.round) had ended when the ledger executed the message")
    default:
      let height = rejection.map { " at height \($0.height)" } ?? ""
      return APIProblem(
        .refusedFinally,
        "\(reason) when it was executed\(height); earlier operations in the final order take"
          + " precedence")
    }
  }
}

extension OperationStamp {
  /// A stamp without a time, for lookups by position.
  init(locating id: OperationID) {
    self.init(
      time: HybridTime(raw: 0), lane: id.bundle.lane, number: id.bundle.number, index: id.index)
  }
}
