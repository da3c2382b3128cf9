internal import Primitives
package import Records
internal import Wire

/// Halting on proof that more than f validators are Byzantine (B3).
///
/// Every incoming certificate is checked against the known certificates and the final chain: in
/// memory for recent blocks, and against stored blocks for older ones.
extension BFT {
  /// Halts permanently: the node signs and finalizes nothing more, even after a restart. The proof
  /// is journaled and sent to the owner and all peers.
  mutating func halt(by certificates: [Certificate?]) {
    guard breach == nil else { return }
    let proof = SafetyBreach(certificates: certificates.compactMap(\.self))
    breach = proof
    haltReason = proof.reason
    records.append(JournalRecord.breach(proof).encoded)
  }

  /// Reports the proof to the owner and the peers, once per run.
  mutating func reportBreach(into effects: inout BFTEffects) {
    guard let breach, !isBreachReported else { return }
    isBreachReported = true
    effects.notices.append(.halted(breach))
    for message in breachMessages { broadcast(message, into: &effects) }
  }

  /// The proof as messages, which each peer checks against its own chain. They include this node's
  /// last finalization, since for an old view peers can check only a finalization.
  var breachMessages: [FinalityMessage] {
    guard var certificates = breach?.certificates else { return [] }
    if let last = finalizedCertificate, !certificates.contains(last) { certificates.append(last) }
    return certificates.map {
      $0.statement.kind.isViewScoped ? .certificate($0) : .handoverCertificate($0)
    }
  }

  /// Returns a certificate from the view state or the final chain that cannot coexist with
  /// `certificate` unless more than f validators are Byzantine.
  func conflict(of certificate: Certificate) -> Certificate? {
    let statement = certificate.statement
    if statement.epoch == epoch, let existing = views[statement.view]?.conflict(of: certificate) {
      return existing
    }
    guard isPast(statement),
      let index = recent.firstIndex(where: { $0.block.header.reaches(statement) }),
      recent[index].block.rulesOut(statement)
    else { return nil }
    return recent[index...].lazy.compactMap(\.certificate).first ?? finalizedCertificate
  }

  /// Whether a finalization is for a view at or below the final block.
  private func isPast(_ statement: Statement) -> Bool {
    statement.kind == .finalize
      && (statement.epoch < epoch || statement.epoch == epoch && statement.view <= finalized.view)
  }

  /// Whether a finalization is so old that it must be checked against stored blocks.
  func predatesRecentBlocks(_ statement: Statement) -> Bool {
    guard isPast(statement), let first = recent.first?.block.header, first.height > 1 else {
      return false
    }
    return first.epoch > statement.epoch
      || first.epoch == statement.epoch && first.parentView > statement.view
  }

  /// Checks an old finalization against a stored final block, and halts on a conflict.
  mutating func compare(_ certificate: Certificate, with block: Block) {
    guard block.header.reaches(certificate.statement), block.rulesOut(certificate.statement) else {
      return
    }
    haltOnConflict(certificate)
  }

  /// Halts because a finalization conflicts with this node's final chain.
  mutating func haltOnConflict(_ certificate: Certificate) {
    halt(by: [finalizedCertificate ?? lastHandover, certificate])
  }

  /// Whether a block is known not to descend from the final block.
  func conflictsWithFinal(_ hash: Digest) -> Bool {
    guard !blocks.isLinked(hash) else { return false }
    var hash = hash
    while hash != finalized.hash {
      guard let block = blocks[hash] else { return false }
      guard block.header.height > finalized.height + 1 else {
        return block.header.parentHash != finalized.hash
      }
      hash = block.header.parentHash
    }
    return false
  }

  /// Whether a certified segment differs from this node's final chain.
  func conflictsWithFinal(_ segment: [Block]) -> Bool {
    segment.contains { block in
      let height = block.header.height
      if height == finalized.height + 1 { return block.header.parentHash != finalized.hash }
      return recentBlocks(from: height).first.map { $0.block.hash != block.hash } ?? false
    }
  }

  /// Whether a fetched block proves that the pending finalization conflicts with the final chain:
  /// it is the missing ancestor, yet no higher than the final block.
  func provesConflict(_ block: Block) -> Bool {
    guard let pending = pendingFinalization, block.header.height <= finalized.height else {
      return false
    }
    return missingBlock(to: pending.statement.hash) == block.hash
  }
}

extension BlockHeader {
  /// Whether the block is in the statement's epoch, at or after its view.
  package func reaches(_ statement: Statement) -> Bool {
    epoch == statement.epoch && view >= statement.view
  }
}

extension Block {
  /// Whether a final chain through this block has a different block, or none, in the statement's
  /// view, which must not exceed the block's.
  func rulesOut(_ statement: Statement) -> Bool {
    if statement.view == header.view { return statement.hash != hash }
    if statement.view == header.parentView { return statement.hash != header.parentHash }
    return statement.view > header.parentView
  }
}

extension ViewState {
  /// Returns a certificate of this view that conflicts with `certificate`.
  func conflict(of certificate: Certificate) -> Certificate? {
    func hasOtherHash(_ existing: Certificate) -> Bool {
      existing.statement.hash != certificate.statement.hash
    }
    let blocks = [notarization, finalization].compactMap(\.self)
    switch certificate.statement.kind {
    case .notarize: return blocks.first(where: hasOtherHash)
    case .nullify: return finalization
    case .finalize: return nullification ?? blocks.first(where: hasOtherHash)
    case .handover, .reconfigure, .rules: return nil
    }
  }
}
