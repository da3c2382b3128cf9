internal import SwarmState
internal import GossipCore
internal import Platform
package import SwarmBackend
internal import BFTCore
internal import Configuration
internal import CoreKit
internal import Crypto
package import ExecutionCore
internal import LaneStorage
internal import LedgerStorage
internal import NodeCore
internal import Primitives
internal import Reactor
package import Records
package import ServiceKit
package import SwarmQueries
internal import Wire

/// The final ledger as the API reads it.
///
/// What is stored is read on the readers' threads. What is proven begins on the thread that
/// executes, which alone knows the state at the height that a final block vouches for.
extension SwarmHost: LedgerBackend {
  /// Bytes of bodies beyond which a page of blocks ends.
  private static let pageBytesMax = 1 << 20
  /// The longest wait of a proof for each of the two blocks that it may need.
  private static let proofTimeout = TimeSpan.seconds(3)

  package var executedHeight: UInt64 { finality.executed.height }

  package var ledgerHead: LedgerHead {
    guard let engine = machine.finality?.engine else {
      preconditionFailure("a node runs without finality")
    }
    return LedgerHead(
      chain: setup.chain, stopReason: finalityStopReason,
      isValidator: engine.isValidator, epoch: engine.epoch, validators: engine.validators,
      lastHeight: engine.epochLastHeight, isEnding: engine.isEnding,
      changes: engine.proposedChanges, view: engine.view, finalized: engine.finalized,
      finalizedMilliseconds: engine.finalizedTimestamp,
      executedHeight: finality.executed.height, executedRoot: finality.executed.root,
      provenHeight: engine.finalizedExecutedHeight)
  }

  /// How long there is something to finalize, and nothing becomes final, before that is called a
  /// standstill: as long as a write waits when it does not say how long.
  private static let finalityPatience = TimeSpan.seconds(5)

  package var finalityStopReason: String? { finalityHindrance?.reason }

  /// What keeps blocks from becoming final at present.
  var finalityHindrance: TroubleFinding? {
    guard let plane = ask({ $0.finality?.liveness }) else { return nil }
    if let reason = plane.standstill {
      return (plane.isBreached ? .finalityHalted : .ledgerDiffers, reason)
    }
    if plane.isAmnesiac, let engine = machine.finality?.engine {
      return (.votesLost, lostVotesReason(engine))
    }
    let waited = plane.waitingSince.map(moment.instant.since) ?? .zero
    let validators = plane.validators
    let present = validators.members.count { links.isInReach($0) }
    guard present >= validators.quorum else {
      // Who restarts is back in a moment: a write waits for it.
      let missed = max(waited, moment.instant.since(links.changedAt))
      guard missed >= SwarmHost.finalityPatience else { return nil }
      return (
        .validatorsMissing,
        "\(present) of \(validators.members.count) validators are reachable, and a quorum is "
          + "\(validators.quorum)"
      )
    }
    guard waited >= SwarmHost.finalityPatience else { return nil }
    let advice =
      validators.members.count == 1
      ? "; a sole validator that has lost blocks must be restored from a backup" : ""
    return (
      .finalityStalled,
      "no block was finalized for \(waited.nanoseconds / 1_000_000_000) s\(advice)"
    )
  }

  // MARK: Stored records

  package func ledgerBlocks(
    from first: UInt64, count: Int,
    completion: @escaping (Result<[FinalBlock], ReadFault>) -> Void
  ) {
    readLedger(completion) { (reads) throws(LedgerError) in
      let found = try reads.blocks(from: first, count: UInt64(clamping: count))
      var byteCount = 0
      let page = found.prefix { final in
        defer { byteCount += Int(final.block.header.bodyByteCount) }
        return byteCount <= SwarmHost.pageBytesMax
      }
      return Array(page)
    }
  }

  package func ledgerEpochs(
    from first: UInt64, count: Int,
    completion: @escaping (Result<[LedgerEpoch], ReadFault>) -> Void
  ) {
    readLedger(completion) { (reads) throws(LedgerError) in
      var epochs: [LedgerEpoch] = []
      var number = max(first, LedgerTrust.firstEpoch)
      while epochs.count < count, let epoch = try reads.epoch(number) {
        epochs.append(epoch)
        number += 1
      }
      return epochs
    }
  }

  package func finalEvents(
    after height: UInt64, limit: Int,
    completion:
      @escaping (
        Result<(events: [FinalEvent], through: UInt64, isComplete: Bool), ReadFault>
      ) -> Void
  ) {
    readFlushed(completion) { ledger, _ in
      try ledger.snapshot { (reads) throws(LedgerError) in
        try reads.finalEvents(after: height, limit: limit)
      }
    }
  }

  package func receipts(
    for operations: [OperationID], onlyIfRejected: Bool,
    completion: @escaping (Result<[OperationReceipt?], ReadFault>) -> Void
  ) {
    let wish = ReceiptWish(operations: operations, onlyOfRefused: onlyIfRejected)
    let wait = begin(
      .receipt, late: .failure(.busy(retryAfterSeconds: 1)), completion: completion)
    finality.receiptsWanted.append((wish, wait))
    // All that became final with one block is read and signed at once.
    if finality.receiptsWanted.count == 1 {
      loop.schedule(at: loop.now()) { [weak self] in self?.readReceipts() }
    }
  }

  private func readReceipts() {
    let wishes = finality.receiptsWanted.map(\.wish)
    let asking = finality.receiptsWanted.map(\.wait)
    finality.receiptsWanted = []
    let (chain, key) = (setup.chain, configuration.nodeKey.signingKey)
    readLedger { (reads) throws(LedgerError) in
      var receipts = ReceiptMaker(chain: chain, key: key)
      var made: [[OperationReceipt?]] = []
      for wish in wishes { made.append(try receipts.make(wish, reads)) }
      return made
    } end: { host, result in
      for (index, wait) in asking.enumerated() {
        host.waits.end(wait, with: result.map { $0[index] })
      }
    }
  }

  package func finalRows(
    _ queries: [FinalRowQuery], completion: @escaping (Result<FinalRows, ReadFault>) -> Void
  ) {
    readFlushed(completion) { ledger, texts in
      let (executed, found) = try ledger.snapshot { (reads) throws(LedgerError) in
        try (reads.executedTip(), reads.rows(for: queries))
      }
      let rows = try zip(queries, found).map { query, rows in
        if case .row = query { try rows.map(texts.complete) } else { rows }
      }
      return FinalRows(
        height: executed?.height ?? 0, executedRoot: executed?.root ?? .zero, rows: rows)
    }
  }

  package func changes(
    _ query: any ChangeQuery, completion: @escaping (Result<FeedPage, ReadFault>) -> Void
  ) {
    readFlushed(completion) { ledger, texts in
      let (page, related) = try ledger.snapshot { reads throws(LedgerError) in
        let page = try reads.changes(
          after: query.after, in: query.tableNumbers, limit: query.limit)
        return (page, try reads.rows(for: query.lookups(for: page)))
      }
      return try query.render(page, related) {
        try texts.complete($0, of: LiveTables.answerSchema).map(texts.complete)
      }
    }
  }

  /// Reads the ledger once it has the rows and events of every executed block.
  private func readFlushed<Value: Sendable>(
    _ completion: @escaping (Result<Value, ReadFault>) -> Void,
    _ body: @escaping @Sendable (LedgerReader, Reader) throws -> Value
  ) {
    let busy = Result<Value, ReadFault>.failure(.busy(retryAfterSeconds: 1))
    let wait = begin(.reading, late: busy, completion: completion)
    let end: @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void = {
      $0.waits.end(wait, with: $1)
    }
    guard let stores else { return refuse(end) }
    let (take, ledger, inbox) = (returning(end), stores.reader, stores.inbox)
    stores.worker.whenFlushed { [storage = stores.storage] in
      if storage.read({ try body(ledger, $0) }, completion: take) != .accepted {
        inbox.call { end($0, busy) }
      }
    }
  }

  /// Reads the ledger after one commit, on a reader's thread; `end` takes the result on the loop.
  func readLedger<Value: Sendable>(
    _ body: @escaping @Sendable (LedgerReads) throws(LedgerError) -> Value,
    end: @escaping @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void
  ) {
    guard let ledger = stores?.reader else { return refuse(end) }
    read({ _ in try ledger.snapshot(body) }, end: end)
  }

  /// The same for a request that waits.
  func readLedger<Value: Sendable>(
    _ completion: @escaping (Result<Value, ReadFault>) -> Void,
    _ body: @escaping @Sendable (LedgerReads) throws(LedgerError) -> Value
  ) {
    let wait = begin(.reading, late: .failure(.busy(retryAfterSeconds: 1)), completion: completion)
    readLedger(body) { $0.waits.end(wait, with: $1) }
  }

  // MARK: Proofs

  package func ledgerProof(
    of operation: OperationID, links: HandoverLinks,
    completion: @escaping (Result<LedgerProofResult, ReadFault>) -> Void
  ) {
    let bundle = operation.bundle
    guard let head = durableHeads[bundle.lane], head.number >= bundle.number, bundle.number > 0
    else {
      loop.schedule(at: loop.now()) { completion(.success(.unknown)) }
      return
    }
    prove(operation, links) { [unowned self] result in
      switch result {
      case .success(.notFinal), .success(.overtaken):
        whenCertified([bundle]) { [unowned self] _ in prove(operation, links, completion) }
      case .success, .failure: completion(result)
      }
    }
  }

  private func prove(
    _ operation: OperationID, _ links: HandoverLinks,
    _ completion: @escaping (Result<LedgerProofResult, ReadFault>) -> Void
  ) {
    let bundle = operation.bundle
    look { state -> OperationSeal in
      guard
        let height = try state.database.reads.height(ofLane: bundle.lane, number: bundle.number)
      else { return .answer(.notFinal) }
      switch try state.seal(atLeast: height, links) {
      case .notFinal: return .answer(.notFinal)
      case .overtaken: return .answer(.overtaken)
      case .sealed(let seal): return .sealed(seal, state.laneHeads(of: seal))
      }
    } completion: { [unowned self] result in
      switch result {
      case .failure(let fault): completion(.failure(fault))
      case .success(.answer(let answer)): completion(.success(answer))
      case .success(.sealed(let seal, let heads)):
        read(completion) { reader in
          guard let path = try SwarmHost.path(to: operation, among: heads, from: reader) else {
            return .unknown
          }
          return .proof(seal.proof(.operation(path)))
        }
      }
    }
  }

  package func ledgerProof(
    ofRowIn table: UInt16, key: [ColumnValue], links: HandoverLinks,
    completion: @escaping (Result<LedgerProofResult, ReadFault>) -> Void
  ) {
    // Another node may have confirmed a write that this one holds and has yet to execute.
    let held = durableHeads.entries.map { LanePosition(lane: $0.key, number: $0.value.number) }
    whenCertified(held.filter { end in ask { $0.gossip.fault(of: end.lane) == nil } }) {
      [unowned self] height in
      look { state -> LedgerProofResult in
        switch try state.seal(atLeast: 1, links) {
        case .notFinal: return .notFinal
        case .overtaken: return .overtaken
        case .sealed(let seal):
          guard let path = try state.rowPath(table: table, key: key, of: seal) else {
            return .overtaken
          }
          return try seal.roots.height >= height || state.isCurrent(path)
            ? .proof(seal.proof(.row(path))) : .notFinal
        }
      } completion: {
        completion($0)
      }
    }
  }

  /// Demands that some bundles are executed, and then that a header certifies the resulting state.
  /// Gives the height of that state once it does, or after a timeout.
  private func whenCertified(_ bundles: [LanePosition], _ body: @escaping (UInt64) -> Void) {
    let missing = bundles.filter { end in ask { $0.executed(end.lane) } < end.number }
    demand(missing.map { .bundle($0) }) { machine in
      for end in missing where machine.executed(end.lane) < end.number { return false }
      return true
    } then: { [unowned self] in
      let height = ask { $0.finality?.changedHeight ?? 0 }
      demand([.root(height: height)]) {
        $0.finality?.certifiedHeight ?? 0 >= height
      } then: {
        body(height)
      }
    }
  }

  private func demand(
    _ demands: [BlockDemand], until isMet: @escaping (borrowing SwarmMachine) -> Bool,
    then body: @escaping () -> Void
  ) {
    guard isOpen, !ask(isMet), finalityHindrance == nil else { return body() }
    for demand in demands { step(.finality(.wanted(demand))) }
    wait(
      for: .receipt, until: now + SwarmHost.proofTimeout,
      found: { [weak self] in
        self.map { !$0.isOpen || $0.ask(isMet) } ?? true ? () : nil
      }, completion: { [weak self] _ in if self != nil { body() } })
  }

  /// What the thread that executes knows of an operation.
  private enum OperationSeal: Sendable {
    case answer(LedgerProofResult)
    case sealed(LedgerSeal, [LaneHead])
  }

  /// Reads the status of every validator and candidate in the final state.
  package func validatorStatuses(
    completion: @escaping (Result<[(node: NodeID, status: ValidatorStatus)], ReadFault>) -> Void
  ) {
    look({ $0.ledger.validatorStatuses }, completion: completion)
  }

  /// Looks at the ledger between two batches of blocks.
  func look<Value: Sendable>(
    _ body: @escaping @Sendable (borrowing ExecutionState) throws -> Value,
    completion: @escaping (Result<Value, ReadFault>) -> Void
  ) {
    let wait = begin(
      .reading, late: .failure(.busy(retryAfterSeconds: 1)), completion: completion)
    let end: @Sendable (SwarmHost, Result<Value, ReadFault>) -> Void = {
      $0.waits.end(wait, with: $1)
    }
    let take = returning(end)
    if stores?.worker.submit(.look { state in take(Result { try body(state) }) }) != true {
      refuse(end)
    }
  }

  /// The way from an operation to the root over lane heads; `nil` when there is no such operation.
  private static func path(
    to operation: OperationID, among heads: [LaneHead], from reader: Reader
  ) throws -> OperationPath? {
    guard let place = heads.firstIndex(where: { $0.lane == operation.bundle.lane }),
      let parts = try reader.operationProof(operation, at: heads[place].number),
      let signature = Signature(parts.signature)
    else { return nil }
    return OperationPath(
      operation: parts.operation, index: operation.index, operationPath: parts.operationPath,
      header: SignedHeader(header: try BundleHeader(decoding: parts.header), signature: signature),
      laneCount: heads[place].number, lastSequence: heads[place].lastSequence,
      lanePath: parts.lanePath, lanesPath: LanesTree.steps(to: place, in: heads))
  }
}

extension Result where Failure == any Error {
  /// What was found wrong with the ledger, when that is why nothing was read.
  var ledgerDamage: LedgerDamage? {
    guard case .failure(let error) = self else { return nil }
    return LedgerDamage(error)
  }
}

extension FinalityPlane {
  /// The fields that tell whether blocks become final, to be read without a copy of the core.
  fileprivate var liveness:
    (
      standstill: String?, isBreached: Bool, isAmnesiac: Bool, waitingSince: Instant?,
      validators: ValidatorSet
    )
  { (engine.haltReason, engine.breach != nil, engine.isAmnesiac, waitingSince, engine.validators) }
}
