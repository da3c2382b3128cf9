internal import Crypto
package import Primitives

/// What a proof that holds has shown.
package struct ProvenState: Hashable, Sendable {
  /// The height whose outcome is shown.
  package let height: UInt64
  /// The execution root at that height.
  package let executedRoot: Digest
  /// The block that a quorum certified.
  package let block: BlockReference
  /// That block's time in milliseconds since 1970.
  package let timestamp: UInt64
  /// How many validators signed, and how many there are.
  package let signers: Int
  /// The validators of the block's epoch.
  package let validators: ValidatorSet
}

extension LedgerProof {
  /// Checks everything against the genesis alone; throws the first thing that is wrong.
  ///
  /// `tables` are those of the final state, of which a verifier knows which keys there can be.
  package func verify(
    _ trust: LedgerTrust, tables: [TableSchema]
  ) throws(LedgerProofFault) -> ProvenState {
    guard chain == trust.chain else { throw .otherChain }
    guard let first = headers.first, let last = headers.last else {
      throw .format("the proof has no headers")
    }
    guard headers.count <= LedgerProof.headersMax, handovers.count <= LedgerProof.handoversMax
    else { throw .format("the proof has too many headers or epochs") }
    try checkLinks()
    var chainOfSets = EpochChain(trust, links: links)
    for handover in handovers { try chainOfSets.follow(handover) }
    let signers = try chainOfSets.checkSeal(of: last, certificate)
    guard first.executedHeight == height, height > 0,
      ExecutionRoot.root(height: height, rows: rowsRoot, lanes: lanesRoot) == first.executedRoot
    else { throw .executionRoot(height: height) }
    switch subject {
    case .operation(let path): try path.check(under: lanesRoot)
    case .row(let path): try path.check(under: rowsRoot, tables: tables)
    }
    return ProvenState(
      height: height, executedRoot: first.executedRoot, block: last.reference,
      timestamp: last.timestamp, signers: signers.count, validators: signers.validators)
  }

  private func checkLinks() throws(LedgerProofFault) {
    for header in headers where header.chain != chain { throw .otherChain }
    for (parent, child) in zip(headers, headers.dropFirst()) {
      guard child.height == parent.height + 1, child.parentHash == parent.hash else {
        throw .header(height: child.height, "it does not follow the previous header")
      }
    }
  }
}

/// The validators of one epoch after the other, each epoch vouched for by a quorum of the one
/// before. Epochs in which they stay the same may be left out: a header names the validators of its
/// own.
package struct EpochChain: Sendable {
  /// The epoch reached.
  package private(set) var epoch: UInt64
  /// Its validators.
  package private(set) var validators: ValidatorSet
  /// The block that ended the epoch before; `nil` in the first.
  package private(set) var boundary: Digest?
  private let chain: ChainID
  private let links: HandoverLinks
  private var before: (validators: ValidatorSet, signers: Int)?
  private var memo = SignatureCache()

  /// Starts at the genesis.
  package init(_ trust: LedgerTrust, links: HandoverLinks = .epochs) {
    chain = trust.chain
    self.links = links
    epoch = LedgerTrust.firstEpoch
    validators = trust.validators
  }

  /// Starts in a later epoch, whose validators are known.
  init(_ chain: ChainID, epoch: UInt64, validators: ValidatorSet) {
    self.chain = chain
    links = .epochs
    self.epoch = epoch
    self.validators = validators
  }

  /// Goes on to the next epoch, or to the one that the handover begins.
  package mutating func follow(_ handover: EpochHandover) throws(LedgerProofFault) {
    let ended =
      switch links {
      case .epochs: epoch
      case .changes: max(epoch, handover.certificate.statement.epoch)
      }
    guard ended < BlockLimits.numberMax else { throw .format("the proof has too many epochs") }
    let next = ended + 1
    let expected = Handover.statement(
      chain: chain,
      boundary: BlockReference(epoch: ended, view: 0, height: 0, hash: handover.boundary),
      next: handover.validators)
    guard handover.certificate.statement == expected else {
      throw .handover(epoch: next, "the previous validators signed something else")
    }
    guard Verified(checking: handover.certificate, in: validators, cache: &memo) != nil else {
      throw .handover(epoch: next, "it is not signed by a quorum of the previous validators")
    }
    before = (validators, handover.certificate.signers.count)
    epoch = next
    validators = handover.validators
    boundary = handover.boundary
  }

  /// Checks that a quorum finalized a header of the epoch reached: by a certificate, or for the
  /// block that ended the epoch before, by having handed over after it.
  package mutating func checkSeal(
    of header: BlockHeader, _ certificate: Certificate?
  ) throws(LedgerProofFault) -> (count: Int, validators: ValidatorSet) {
    guard let certificate else {
      guard let before, header.epoch + 1 == epoch, boundary == header.hash else {
        throw .certificate(
          height: header.height, "it is missing, and no handover refers to the block")
      }
      return (before.signers, before.validators)
    }
    guard links == .changes ? header.epoch >= epoch : header.epoch == epoch else {
      throw .header(
        height: header.height, "it is in epoch \(header.epoch), but the handovers lead to \(epoch)")
    }
    guard header.validatorSetHash == validators.hash else {
      throw .header(height: header.height, "its validator set is not that of its epoch")
    }
    let expected = Statement(
      kind: .finalize, chain: chain, epoch: header.epoch, view: header.view, hash: header.hash)
    guard certificate.statement == expected else {
      throw .certificate(height: header.height, "it belongs to another block")
    }
    guard Verified(checking: certificate, in: validators, cache: &memo) != nil else {
      throw .certificate(
        height: header.height, "it is not signed by a quorum of the epoch's validators")
    }
    return (certificate.signers.count, validators)
  }
}
