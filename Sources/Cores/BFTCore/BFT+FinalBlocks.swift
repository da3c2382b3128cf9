internal import CoreKit
internal import Primitives
package import Records

/// Final blocks: delivered in order, cached for peers, and checked against local execution.
extension BFT {
  /// The number of final blocks cached for peers.
  static let recentMax = 128

  /// Finalizes a block and its ancestors, once all are available.
  mutating func finalize(
    _ certificate: Certificate, at now: Moment, into effects: inout BFTEffects
  ) {
    guard breach == nil, certificate.statement.view > finalized.view else { return }
    guard !isEpochOver else {
      // Blocks above the epoch's last height are not part of the chain. Their certificates do not
      // move the epoch's end; the next epoch begins once the last block is executed.
      pendingFinalization = nil
      if conflictsWithFinal(certificate.statement.hash) { haltOnConflict(certificate) }
      return
    }
    guard let chain = blocks.chain(to: certificate.statement.hash) else {
      if conflictsWithFinal(certificate.statement.hash) { return haltOnConflict(certificate) }
      if pendingFinalization.map({ $0.statement.view < certificate.statement.view }) ?? true {
        pendingFinalization = certificate
      }
      return
    }
    if pendingFinalization.map({ $0.statement.view <= certificate.statement.view }) ?? false {
      pendingFinalization = nil
    }
    deliver(chain, by: certificate, into: &effects)
    if let last = chain.last?.header {
      let tip = chain.last { $0.header.height <= lastHeight }?.header ?? last
      finalized = BlockReference(
        epoch: epoch, view: last.view, height: tip.height, hash: certificate.statement.hash)
      if tip.height == lastHeight {
        finalized = BlockReference(
          epoch: epoch, view: last.view, height: tip.height, hash: tip.hash)
      }
      finalizedTimestamp = tip.timestamp
      if last.executedHeight >= finalizedExecutedHeight {
        finalizedExecutedHeight = last.executedHeight
        finalizedExecutedRoot = last.executedRoot
      }
    }
    finalizedCertificate = certificate
    if let root = finalizedExecutedRoot {
      checkStateRoot(height: finalizedExecutedHeight, root: root, into: &effects)
    }
    if view <= finalized.view { enter(finalized.view + 1, at: now) }
    prune()
  }

  /// Delivers the blocks that a certificate finalizes, up to the epoch's last height.
  private mutating func deliver(
    _ chain: [Block], by certificate: Certificate, into effects: inout BFTEffects
  ) {
    for block in chain where block.header.height <= lastHeight {
      let direct = views[block.header.view]?.finalization
      var final = FinalizedBlock(
        block: block, certificate: direct?.statement.hash == block.hash ? direct : nil,
        endsEpoch: block.header.height == lastHeight)
      if block.header.height == lastHeight, final.certificate == nil {
        // The certified descendant is past the epoch's end and not in the chain, so attach it as
        // proof.
        final = FinalizedBlock(
          block: block, certificate: certificate,
          descendants: chain.filter { $0.header.height > lastHeight }, endsEpoch: true)
      }
      effects.finalized.append(final)
      recent.append(final)
      applyTransactions(block)
    }
    if recent.count > 2 * BFT.recentMax { recent.removeFirst(recent.count - BFT.recentMax) }
  }

  /// Converts a peer's final blocks to the form that the engine delivers, up to the epoch's last
  /// height.
  ///
  /// - Precondition: the blocks are consecutive and end at the certified block.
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

  /// The cached final blocks from `height` on; empty if that height is not cached.
  package func recentBlocks(from height: UInt64) -> ArraySlice<FinalizedBlock> {
    guard let first = recent.first?.block.header.height, height >= first,
      height - first < UInt64(recent.count)
    else { return [] }
    return recent[Int(height - first)...]
  }

  /// Applies the validator transactions of a final block.
  private mutating func applyTransactions(_ block: Block) {
    for transaction in block.body.transactions {
      switch transaction {
      case .evidence(let proof, _):
        let signer = proof.first.signer
        let origin = proof.first.statement.epoch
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
    if let pending = pendingFinalization, conflictsWithFinal(pending.statement.hash) {
      haltOnConflict(pending)
    }
    signingGuard.prune(below: min(floor, durableFloor))
  }

  /// The view of the last block that is executed and on the ledger's disk; 0 unless it is of this
  /// epoch and still in memory.
  var executedView: UInt64 {
    let height = executedRoots.last?.height ?? 0
    let header = recent.last { $0.block.header.height <= height }?.block.header
    return header.flatMap { $0.epoch == epoch ? $0.view : nil } ?? 0
  }

  /// The view below which journal records are obsolete.
  private var durableFloor: UInt64 {
    let last = executedView
    return last - min(last, BFTConfiguration.viewsBehind)
  }

  mutating func recordExecution(
    _ root: Digest, of height: UInt64, next: ValidatorSet?, at now: Moment,
    into effects: inout BFTEffects
  ) {
    if let last = executedRoots.last, height <= last.height { return }
    executedRoots.append((height, root))
    if executedRoots.count > 256 { executedRoots.removeFirst(executedRoots.count - 128) }
    if height == finalizedExecutedHeight, let certifiedRoot = finalizedExecutedRoot {
      checkStateRoot(height: height, root: certifiedRoot, into: &effects)
    }
    if let next, height == lastHeight { nextValidators = (height, next) }
  }
}
