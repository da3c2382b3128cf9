package import Records

/// A block that a quorum vouches for, and what shows it to whom knows the first validators.
package struct BlockSeal: Hashable, Sendable {
  /// The block's header.
  package let header: BlockHeader
  /// A quorum's `finalize` for the block; `nil` when it ended its epoch and the last handover names
  /// it.
  package let certificate: Certificate?
  /// Handovers from the first epoch on, as many as were asked for.
  package let handovers: [EpochHandover]
}

/// How the validators of a chain followed each other, as far as certificates show it to whom knows
/// the first ones. Bringing it up to date takes time in proportion to what is new.
package struct HandoverHistory: Sendable {
  /// The handovers from the first epoch on, up to one that no certificate shows, and no more than a
  /// proof can have.
  package private(set) var all: [EpochHandover] = []
  /// The last epoch to which certificates lead from the first without a gap.
  package private(set) var confirmed = LedgerTrust.firstEpoch
  /// Those by which the validators changed, up to one that no certificate shows.
  package private(set) var changes: [EpochHandover] = []
  /// The last epoch whose validators these show.
  package private(set) var epoch = LedgerTrust.firstEpoch
  private var validators: ValidatorSet?

  package init() {}

  /// Takes what a ledger has learnt since.
  package mutating func update(from reads: LedgerReads) throws(LedgerError) {
    while let next = try reads.epoch(confirmed + 1), let handover = EpochHandover(next) {
      if all.count < LedgerProof.handoversMax { all.append(handover) }
      confirmed = next.epoch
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
  /// The handover with which an epoch began; `nil` when no certificate shows it.
  fileprivate init?(_ epoch: LedgerEpoch) {
    guard let certificate = epoch.handover else { return nil }
    self.init(
      boundary: epoch.parent.hash, validators: epoch.validators, certificate: certificate)
  }
}

/// Who vouches for blocks.
extension LedgerReads {
  /// The first epoch that is known after another.
  func nextEpoch(after number: UInt64) throws(LedgerError) -> LedgerEpoch? {
    let rows = try select(
      "SELECT min(epoch) FROM epochs WHERE epoch > ?", [.integer(Int64(clamping: number))])
    guard let next = rows.first?[0].unsigned else { return nil }
    return try epoch(next)
  }

  /// The first epoch after another that has no certificate of how the one before it ended.
  package func unconfirmedEpoch(after number: UInt64) throws(LedgerError) -> LedgerEpoch? {
    let rows = try select(
      "SELECT min(epoch) FROM epochs WHERE epoch > ? AND handover IS NULL",
      [.integer(Int64(clamping: number))])
    guard let found = rows.first?[0].unsigned, found > 0 else { return nil }
    return try epoch(found)
  }

  /// The last block that a quorum vouches for: by a certificate of its own, or, when it ended its
  /// epoch, by the handover; `nil` while there is none. It has the handovers that `links` names.
  package func newestSeal(
    _ history: HandoverHistory, _ links: HandoverLinks
  ) throws(LedgerError) -> BlockSeal? {
    let known = links == .changes ? history.changes : history.all
    let last =
      links == .changes ? history.epoch : LedgerTrust.firstEpoch + UInt64(history.all.count)
    let certified = try blocks(
      "WHERE certificate IS NOT NULL AND epoch BETWEEN ? AND ? ORDER BY height DESC LIMIT 1",
      [.integer(Int64(LedgerTrust.firstEpoch)), .integer(Int64(clamping: last))]
    ).first
    if let begun = try epoch(last), let handover = EpochHandover(begun),
      let boundary = try block(named: handover.boundary),
      boundary.height > certified?.height ?? 0
    {
      let isKnown = known.last == handover
      return BlockSeal(
        header: boundary.block.header, certificate: nil,
        handovers: isKnown ? known : known + [handover])
    }
    guard let certified else { return nil }
    let header = certified.block.header
    return BlockSeal(
      header: header, certificate: certified.certificate,
      handovers: Array(known.prefix { $0.certificate.statement.epoch < header.epoch }))
  }
}
