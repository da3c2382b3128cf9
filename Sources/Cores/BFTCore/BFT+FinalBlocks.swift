internal import CoreKit
internal import Primitives
package import Records

/// Final blocks: they are handed out in order, remembered for peers, and held against execution.
extension BFT {
  /// Final blocks that are remembered for peers.
  static let recentMax = 128

  /// Makes a block and its ancestors final, once all are here.
  mutating func finalize(
    _ certificate: Certificate, at now: Moment, into effects: inout BFTEffects
  ) {
    guard breach == nil, certificate.statement.view > finalized.view else { return }
    guard !isEpochOver else {
      // Blocks above the last one are no part of the chain: whatever is certified there, the epoch
      // ends where it did, and the next one begins when that is executed.
      pendingFinalization = nil
      if isBeside(certificate.statement.hash) { haltBeside(certificate) }
      return
    }
    guard let chain = blocks.chain(to: certificate.statement.hash) else {
      if isBeside(certificate.statement.hash) { return haltBeside(certificate) }
      if pendingFinalization.map({ $0.statement.view < certificate.statement.view }) ?? true {
        pendingFinalization = certificate
      }
      return
    }
    if pendingFinalization.map({ $0.statement.view <= certificate.statement.view }) ?? false {
      pendingFinalization = nil
    }
    handOut(chain, by: certificate, into: &effects)
    if let last = chain.last?.header {
      let reached = chain.last { $0.header.height <= lastHeight }?.header ?? last
      finalized = BlockReference(
        epoch: epoch, view: last.view, height: reached.height, hash: certificate.statement.hash)
      if reached.height == lastHeight {
        finalized = BlockReference(
          epoch: epoch, view: last.view, height: reached.height, hash: reached.hash)
      }
      finalizedTimestamp = reached.timestamp
      if last.executedHeight >= finalizedExecutedHeight {
        finalizedExecutedHeight = last.executedHeight
        finalizedExecutedRoot = last.executedRoot
      }
    }
    finalizedCertificate = certificate
    if let root = finalizedExecutedRoot {
      compareOutcome(height: finalizedExecutedHeight, root: root, into: &effects)
    }
    if view <= finalized.view { enter(finalized.view + 1, at: now) }
    prune()
  }

  /// Hands out the blocks of the epoch's chain among those that a certificate makes final.
  private mutating func handOut(
    _ chain: [Block], by certificate: Certificate, into effects: inout BFTEffects
  ) {
    for block in chain where block.header.height <= lastHeight {
      let own = views[block.header.view]?.finalization
      var final = FinalizedBlock(
        block: block, certificate: own?.statement.hash == block.hash ? own : nil,
        endsEpoch: block.header.height == lastHeight)
      if block.header.height == lastHeight, final.certificate == nil {
        // What finalizes it is above the epoch's end and no part of the chain: it is kept beside.
        final = FinalizedBlock(
          block: block, certificate: certificate,
          descendants: chain.filter { $0.header.height > lastHeight }, endsEpoch: true)
      }
      effects.finalized.append(final)
      recent.append(final)
      note(block)
    }
    if recent.count > 2 * BFT.recentMax { recent.removeFirst(recent.count - BFT.recentMax) }
  }

  /// Final blocks of a peer as the engine hands them out: those of the epoch's chain.
  ///
  /// - Precondition: they follow each other up to the one that the certificate names.
  package func finalized(
    _ blocks: ArraySlice<Block>, by certificate: Certificate
  ) -> [FinalizedBlock] {
    precondition(blocks.last?.hash == certificate.statement.hash, "a certificate of another block")
    let descendants = blocks.filter { $0.header.height > lastHeight }
    let chain = blocks.dropLast(descendants.count)
    return chain.map { block in
      let isLast = block.header.height == chain.last?.header.height
      return FinalizedBlock(
        block: block, certificate: isLast ? certificate : nil,
        descendants: isLast ? descendants : [], endsEpoch: block.header.height == lastHeight)
    }
  }

  /// The final blocks from a height on, when memory goes back as far.
  package func remembered(from height: UInt64) -> ArraySlice<FinalizedBlock> {
    guard let first = recent.first?.block.header.height, height >= first,
      height - first < UInt64(recent.count)
    else { return [] }
    return recent[Int(height - first)...]
  }

  /// Takes note of what a final block says beside the cut.
  private mutating func note(_ block: Block) {
    for transaction in block.body.transactions {
      switch transaction {
      case .evidence(let found, _):
        let (signer, origin) = (found.first.signer, found.first.statement.epoch)
        evidence.removeAll {
          $0.first.signer == signer && $0.first.statement.epoch == origin
        }
        if !isConvicted(signer, in: origin) { convicted.append((signer, origin)) }
      case .reconfigure, .upgrade: endEpoch(afterChangeAt: block.header.height)
      case .fork: break
      }
    }
  }

  /// Whether a final block has evidence against a validator of an epoch.
  func isConvicted(_ signer: UInt16, in epoch: UInt64) -> Bool {
    convicted.contains { $0.signer == signer && $0.epoch == epoch }
  }

  private mutating func prune() {
    let floor = finalized.view - min(finalized.view, BFTConfiguration.viewsBehind)
    while let first = views.entries.first?.key, first < floor { views[first] = nil }
    openViews.removeAll { $0 <= finalized.view }
    blocks.prune(to: finalized.hash, height: finalized.height)
    if let pending = pendingFinalization, isBeside(pending.statement.hash) { haltBeside(pending) }
    guardian.prune(below: min(floor, durableFloor))
  }

  /// The view of the last block that is executed and on the ledger's disk; 0 unless it is of this
  /// epoch and still in memory.
  var executedView: UInt64 {
    let height = executed.last?.height ?? 0
    let header = recent.last { $0.block.header.height <= height }?.block.header
    return header.flatMap { $0.epoch == epoch ? $0.view : nil } ?? 0
  }

  /// The view below which a journal record cannot matter any more.
  private var durableFloor: UInt64 {
    let last = executedView
    return last - min(last, BFTConfiguration.viewsBehind)
  }

  mutating func take(
    _ root: Digest, of height: UInt64, next: ValidatorSet?, at now: Moment,
    into effects: inout BFTEffects
  ) {
    if let last = executed.last, height <= last.height { return }
    executed.append((height, root))
    if executed.count > 256 { executed.removeFirst(executed.count - 128) }
    if height == finalizedExecutedHeight, let theirs = finalizedExecutedRoot {
      compareOutcome(height: height, root: theirs, into: &effects)
    }
    if let next, height == lastHeight { nextValidators = (height, next) }
  }
}
