package import Records

/// A block header with a proof of finality, verifiable from the genesis validators.
package struct CertifiedHeader: Hashable, Sendable {
  package let header: BlockHeader
  /// A quorum's `finalize` certificate; `nil` if the block ended its epoch and the last handover
  /// certifies it.
  package let certificate: Certificate?
  /// The requested handovers, starting at the first epoch.
  package let handovers: [EpochHandover]
}

/// The succession of a chain's validator sets, as far as certificates prove it from the genesis
/// validators. An update costs O(new epochs).
package struct HandoverHistory: Sendable {
  /// The handovers from the first epoch up to the first uncertified one, at most
  /// `LedgerProof.handoversMax`.
  package private(set) var handovers: [EpochHandover] = []
  /// The last epoch reached by an unbroken chain of certificates.
  package private(set) var confirmedEpoch = LedgerTrust.firstEpoch
  /// The handovers that changed the validator set, up to the first uncertified one.
  package private(set) var changes: [EpochHandover] = []
  /// The last epoch whose validators `changes` proves.
  package private(set) var epoch = LedgerTrust.firstEpoch
  private var validators: ValidatorSet?

  package init() {}

  /// Adds the epochs stored since the last update.
  package mutating func update(from reads: LedgerReads) throws(LedgerError) {
    while let next = try reads.epoch(confirmedEpoch + 1), let handover = EpochHandover(next) {
      if handovers.count < LedgerProof.handoversMax { handovers.append(handover) }
      confirmedEpoch = next.epoch
    }
    if validators == nil { validators = try reads.epoch(epoch)?.validators }
    while let next = try reads.nextEpoch(after: epoch) {
      if next.validators != validators {
        guard let handover = EpochHandover(next) else { return }
        changes.append(handover)
        validators = next.validators
      }
      epoch = next.epoch
    }
  }
}

extension EpochHandover {
  /// The handover that began an epoch; `nil` if it has no certificate.
  fileprivate init?(_ epoch: LedgerEpoch) {
    guard let certificate = epoch.handover else { return nil }
    self.init(
      boundary: epoch.parent.hash, validators: epoch.validators, certificate: certificate)
  }
}

/// Queries for certificates and handovers.
extension LedgerReads {
  /// Returns the first known epoch after `number`.
  func nextEpoch(after number: UInt64) throws(LedgerError) -> LedgerEpoch? {
    let rows = try select(
      "SELECT min(epoch) FROM epochs WHERE epoch > ?", [.integer(Int64(clamping: number))])
    guard let next = rows.first?[0].unsigned else { return nil }
    return try epoch(next)
  }

  /// Returns the first epoch after `number` without a handover certificate.
  package func unconfirmedEpoch(after number: UInt64) throws(LedgerError) -> LedgerEpoch? {
    let rows = try select(
      "SELECT min(epoch) FROM epochs WHERE epoch > ? AND handover IS NULL",
      [.integer(Int64(clamping: number))])
    guard let epochNumber = rows.first?[0].unsigned, epochNumber > 0 else { return nil }
    return try epoch(epochNumber)
  }

  /// Returns the last block certified by its own certificate or, if it ended its epoch, by the
  /// handover; `nil` if there is none. Includes the handovers that `links` selects.
  package func latestCertifiedHeader(
    _ history: HandoverHistory, _ links: HandoverLinks
  ) throws(LedgerError) -> CertifiedHeader? {
    let handovers = links == .changes ? history.changes : history.handovers
    let last =
      links == .changes ? history.epoch : LedgerTrust.firstEpoch + UInt64(history.handovers.count)
    let certifiedBlock = try blocks(
      "WHERE certificate IS NOT NULL AND epoch BETWEEN ? AND ? ORDER BY height DESC LIMIT 1",
      [.integer(Int64(LedgerTrust.firstEpoch)), .integer(Int64(clamping: last))]
    ).first
    if let lastEpoch = try epoch(last), let handover = EpochHandover(lastEpoch),
      let boundary = try block(named: handover.boundary),
      boundary.height > (certifiedBlock?.height ?? 0)
    {
      let isIncluded = handovers.last == handover
      return CertifiedHeader(
        header: boundary.block.header, certificate: nil,
        handovers: isIncluded ? handovers : handovers + [handover])
    }
    guard let certifiedBlock else { return nil }
    let header = certifiedBlock.block.header
    return CertifiedHeader(
      header: header, certificate: certifiedBlock.certificate,
      handovers: Array(handovers.prefix { $0.certificate.statement.epoch < header.epoch }))
  }
}
