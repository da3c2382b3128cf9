package import AgentService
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

  package var ledgerHead: LedgerHead {
    guard let engine = machine.finality?.engine else {
      preconditionFailure("a node runs without finality")
    }
    return LedgerHead(
      chain: setup.chain, stopped: finalityHindrance?.reason,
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

  /// What keeps blocks from becoming final at present.
  var finalityHindrance: TroubleFinding? {
    guard let plane = machine.finality else { return nil }
    if let reason = plane.engine.standstill {
      return (plane.engine.breach == nil ? .ledgerDiffers : .finalityHalted, reason)
    }
    if plane.engine.isAmnesiac { return (.votesLost, lostVotesReason(plane.engine)) }
    let waited = plane.waitingSince.map(moment.instant.since) ?? .zero
    let validators = plane.engine.validators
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
    return (.finalityStalled, "no block was finalized for \(waited.nanoseconds / 1_000_000_000) s")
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
        Result<(events: [FinalEvent], through: UInt64, isWhole: Bool), ReadFault>
      ) -> Void
  ) {
    readLedger(completion) { (reads) throws(LedgerError) in
      try reads.finalEvents(after: height, limit: limit)
    }
  }

  package func receipts(
    for operations: [OperationID], onlyOfRefused: Bool,
    completion: @escaping (Result<[OperationReceipt?], ReadFault>) -> Void
  ) {
    let wish = ReceiptWish(operations: operations, onlyOfRefused: onlyOfRefused)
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
    readLedger(completion) { (reads) throws(LedgerError) in
      let executed = try reads.executedTip()
      var found: [[Row]] = []
      for query in queries {
        switch query {
        case .row(let table, let key):
          found.append(try reads.row(table: table, key: key).map { [$0] } ?? [])
        case .rows(let table, let prefix, let limit, let after):
          let rows = try reads.rows(table: table, after: prefix + after, limit: limit)
          found.append(Array(rows.prefix { $0.values.starts(with: prefix) }))
        }
      }
      return FinalRows(
        height: executed?.height ?? 0, executedRoot: executed?.root ?? .zero, rows: found)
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
    completion: @escaping (Result<LedgerProofAnswer, ReadFault>) -> Void
  ) {
    let bundle = operation.bundle
    guard let head = durableHeads[bundle.lane], head.number >= bundle.number, bundle.number > 0
    else {
      loop.schedule(at: loop.now()) { completion(.success(.unknown)) }
      return
    }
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
    completion: @escaping (Result<LedgerProofAnswer, ReadFault>) -> Void
  ) {
    look { state -> LedgerProofAnswer in
      switch try state.seal(atLeast: 1, links) {
      case .notFinal: return .notFinal
      case .overtaken: return .overtaken
      case .sealed(let seal):
        guard let path = try state.rowPath(table: table, key: key, of: seal) else {
          return .overtaken
        }
        return .proof(seal.proof(.row(path)))
      }
    } completion: {
      completion($0)
    }
  }

  /// What the thread that executes knows of an operation.
  private enum OperationSeal: Sendable {
    case answer(LedgerProofAnswer)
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
