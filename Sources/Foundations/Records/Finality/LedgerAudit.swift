package import Primitives

/// The result of a ledger audit.
package struct LedgerAuditReport: Hashable, Sendable {
  /// The first block's height.
  package internal(set) var firstHeight: UInt64 = 1
  /// The last block's height.
  package internal(set) var height: UInt64 = 0
  /// The last block's hash; zero if there is none.
  package internal(set) var hash: Digest = .zero
  /// The highest height that a quorum certified, which covers all lower ones.
  package internal(set) var certifiedHeight: UInt64 = 0
  /// The last epoch.
  package internal(set) var epoch: UInt64 = LedgerTrust.firstEpoch
  /// The number of verified certificates, including handovers.
  package internal(set) var certificates = 0
  /// The total number of lane advances.
  package internal(set) var advances = 0
  /// The executed height in the last certified header.
  package internal(set) var executedHeight: UInt64 = 0
  /// The execution root at that height.
  package internal(set) var executedRoot: Digest = .zero
}

/// A ledger verifier that starts from the genesis alone or from a final block. It checks that the
/// blocks form a chain, that every epoch has a handover, and that quorums finalized the blocks.
///
/// Blocks must arrive in height order, and an epoch's handover before its first block.
package struct LedgerAudit: Sendable {
  private let chain: ChainID
  private var epochs: EpochChain
  private var last: BlockHeader?
  private var lastHash: Digest
  /// The cut as of the last block.
  private var cut: [LaneID: UInt64] = [:]
  /// Whether the last handover's epoch has no block yet.
  private var hasPendingHandover = false
  /// The result so far.
  package private(set) var report = LedgerAuditReport()

  /// Starts at the genesis.
  package init(_ trust: LedgerTrust) {
    chain = trust.chain
    epochs = EpochChain(trust)
    lastHash = trust.chain.digest
  }

  /// Starts at the first block of a ledger that is pruned or from a snapshot, given the handovers
  /// up to its epoch. The block is not trusted: like any other, it needs a certificate above it.
  package init(
    _ trust: LedgerTrust, from header: BlockHeader, after earlier: EpochChain
  ) throws(LedgerProofError) {
    guard earlier.epoch <= header.epoch else {
      throw .header(height: header.height, "the handovers lead past its epoch")
    }
    chain = trust.chain
    epochs = EpochChain(trust.chain, epoch: header.epoch, validators: earlier.validators)
    lastHash = header.parentHash
    report.firstHeight = header.height
    report.epoch = header.epoch
  }

  /// Starts after a trusted final block, given the validators of its epoch.
  package init(after header: BlockHeader, _ validators: ValidatorSet) {
    chain = header.chain
    epochs = EpochChain(header.chain, epoch: header.epoch, validators: validators)
    last = header
    lastHash = header.hash
    report.epoch = header.epoch
    report.height = header.height
    report.hash = lastHash
    recordCertified(header)
  }

  /// Verifies and records the handover to the next epoch.
  package mutating func append(_ handover: EpochHandover) throws(LedgerProofError) {
    guard !hasPendingHandover else {
      throw .handover(epoch: epochs.epoch, "it has no block before the next epoch")
    }
    guard handover.boundary == lastHash, let last else {
      throw .handover(epoch: epochs.epoch + 1, "it does not follow the last block")
    }
    try epochs.advance(handover)
    hasPendingHandover = true
    report.certificates += 1
    report.epoch = epochs.epoch
    recordCertified(last)
  }

  /// Verifies and records the next block.
  package mutating func append(
    _ block: Block, _ certificate: Certificate?
  ) throws(LedgerProofError) {
    let header = block.header
    if let violation = violation(of: block) { throw .header(height: header.height, violation) }
    for advance in block.body.advances {
      if let previous = cut[advance.lane], advance.number <= previous {
        throw .header(height: header.height, "it moves a lane's cut back")
      }
      cut[advance.lane] = advance.number
    }
    if let certificate {
      _ = try epochs.checkFinality(of: header, certificate)
      report.certificates += 1
      recordCertified(header)
    }
    last = header
    lastHash = block.hash
    hasPendingHandover = false
    report.height = header.height
    report.hash = block.hash
    report.advances += block.body.advances.count
  }

  private mutating func recordCertified(_ header: BlockHeader) {
    report.certifiedHeight = header.height
    report.executedHeight = header.executedHeight
    report.executedRoot = header.executedRoot
  }

  private func violation(of block: Block) -> String? {
    let header = block.header
    guard header.chain == chain else { return "it belongs to another chain" }
    let expectedHeight = last.map { $0.height + 1 } ?? report.firstHeight
    guard header.height == expectedHeight, header.parentHash == lastHash else {
      return "it does not follow the previous block"
    }
    guard header.executedHeight < header.height else { return "it certifies its own execution" }
    guard block.isConsistent else { return "its body does not match its header" }
    guard header.epoch == epochs.epoch else {
      return "it is in epoch \(header.epoch), but the handovers lead to \(epochs.epoch)"
    }
    guard header.validatorSetHash == epochs.validators.hash,
      Int(header.proposer) < epochs.validators.count
    else { return "its validator set is not that of its epoch" }
    guard let last else {
      let beginsChain = header.parentView == 0 && header.executedHeight == 0
      return beginsChain || header.height > 1 ? nil : "it does not begin the chain"
    }
    guard header.parentView == (header.epoch == last.epoch ? last.view : 0) else {
      return "its parent has another view"
    }
    guard header.timestamp > last.timestamp else { return "it is not later than its parent" }
    guard header.executedHeight >= last.executedHeight,
      header.executedHeight > last.executedHeight || header.executedRoot == last.executedRoot
    else { return "it certifies a lower height or a different state than its parent" }
    return nil
  }
}
