internal import Primitives
package import Records
internal import Wire

/// The halt of a node that sees proof that more validators lie than can be tolerated (B3).
///
/// Every certificate that comes is held against those that are known and against the final chain:
/// in memory as far as that goes, and against the stored blocks beyond.
extension BFT {
  /// Stops for good: nothing is signed and nothing becomes final any more, here and after a
  /// restart. The proof goes into the journal, to the owner and to all peers.
  mutating func halt(by certificates: [Certificate?]) {
    guard breach == nil else { return }
    let found = SafetyBreach(certificates: certificates.compactMap(\.self))
    breach = found
    standstill = found.reason
    records.append(JournalRecord.breach(found).encoded)
  }

  /// Tells the owner of the proof, once in each run.
  mutating func tellBreach(into effects: inout BFTEffects) {
    guard let breach, !isBreachTold else { return }
    isBreachTold = true
    effects.notices.append(.halted(breach))
    for message in breachMessages { broadcast(message, into: &effects) }
  }

  /// The proof as peers are told it: each judges it by the chain that it has. This node's last
  /// finalization goes along, since of a view long past peers can judge only a finalization.
  var breachMessages: [FinalityMessage] {
    guard var certificates = breach?.certificates else { return [] }
    if let last = finalizedCertificate, !certificates.contains(last) { certificates.append(last) }
    return certificates.map { $0.statement.kind.isOfView ? .certificate($0) : .ending($0) }
  }

  /// A certificate that is held, or that the final chain rests on, and that cannot be beside this
  /// one while at most f lie.
  func rival(of certificate: Certificate) -> Certificate? {
    let statement = certificate.statement
    if statement.epoch == epoch, let known = views[statement.view]?.rival(of: certificate) {
      return known
    }
    guard isPast(statement),
      let place = recent.firstIndex(where: { $0.block.header.reaches(statement) }),
      recent[place].block.rulesOut(statement)
    else { return nil }
    return recent[place...].lazy.compactMap(\.certificate).first ?? finalizedCertificate
  }

  /// Whether a finalization is of a view that the final chain has left behind.
  private func isPast(_ statement: Statement) -> Bool {
    statement.kind == .finalize
      && (statement.epoch < epoch || statement.epoch == epoch && statement.view <= finalized.view)
  }

  /// Whether a finalization is of a view of which only the stored chain can tell.
  func isBeforeMemory(_ statement: Statement) -> Bool {
    guard isPast(statement), let first = recent.first?.block.header, first.height > 1 else {
      return false
    }
    return first.epoch > statement.epoch
      || first.epoch == statement.epoch && first.parentView > statement.view
  }

  /// Takes the stored final block by which an old finalization is judged.
  mutating func compare(_ certificate: Certificate, with block: Block) {
    guard block.header.reaches(certificate.statement), block.rulesOut(certificate.statement) else {
      return
    }
    haltBeside(certificate)
  }

  /// Halts because of a finalization that passes by what this node holds for final.
  mutating func haltBeside(_ certificate: Certificate) {
    halt(by: [finalizedCertificate ?? lastEnding, certificate])
  }

  /// Whether the chain to a block is known to leave out the final one.
  func isBeside(_ hash: Digest) -> Bool {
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

  /// Whether blocks that a certificate makes final are not those of this node.
  func isBeside(_ segment: [Block]) -> Bool {
    segment.contains { block in
      let height = block.header.height
      if height == finalized.height + 1 { return block.header.parentHash != finalized.hash }
      return remembered(from: height).first.map { $0.block.hash != block.hash } ?? false
    }
  }

  /// Whether a block that was asked for shows that what is certified above it passes the final
  /// block by: it is no higher than that, and the way down leads to it.
  func isPassedBy(_ block: Block) -> Bool {
    guard let pending = pendingFinalization, block.header.height <= finalized.height else {
      return false
    }
    return missingBlock(to: pending.statement.hash) == block.hash
  }
}

extension BlockHeader {
  /// Whether a final block is of a view, or the next one after it in its epoch.
  package func reaches(_ statement: Statement) -> Bool {
    epoch == statement.epoch && view >= statement.view
  }
}

extension Block {
  /// Whether a final chain through this block has another block in a view up to its own, or none.
  func rulesOut(_ statement: Statement) -> Bool {
    if statement.view == header.view { return statement.hash != hash }
    if statement.view == header.parentView { return statement.hash != header.parentHash }
    return statement.view > header.parentView
  }
}

extension ViewState {
  /// A certificate of the view that cannot be beside another one.
  func rival(of certificate: Certificate) -> Certificate? {
    func isOther(_ known: Certificate) -> Bool {
      known.statement.hash != certificate.statement.hash
    }
    let blocks = [notarization, finalization].compactMap(\.self)
    switch certificate.statement.kind {
    case .notarize: return blocks.first(where: isOther)
    case .nullify: return finalization
    case .finalize: return nullification ?? blocks.first(where: isOther)
    case .handover, .reconfigure, .rules: return nil
    }
  }
}
