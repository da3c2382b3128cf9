package import Primitives
package import Records

/// The view and the final block that a node has reached.
package struct FinalityStatus: Hashable, Sendable {
  /// The epoch.
  package let epoch: UInt64
  /// The view it is in.
  package let view: UInt64
  /// The view of its last final block; 0 when that begins the epoch.
  package let finalizedView: UInt64
  /// That block's height.
  package let finalizedHeight: UInt64
  /// That block.
  package let finalizedHash: Digest

  package init(
    epoch: UInt64, view: UInt64, finalizedView: UInt64, finalizedHeight: UInt64,
    finalizedHash: Digest
  ) {
    self.epoch = epoch
    self.view = view
    self.finalizedView = finalizedView
    self.finalizedHeight = finalizedHeight
    self.finalizedHash = finalizedHash
  }
}

/// The reason why a client waits for a block.
package enum BlockDemand: Hashable, Sendable {
  /// A lane is to be final up to a bundle.
  case bundle(LanePosition)
  /// A header is to certify the state root at a height, or a later one.
  case root(height: UInt64)

  /// The first rules under which blocks wait for demand.
  package static let rules: UInt16 = 7
}

/// A message between nodes that agree on blocks.
package enum FinalityMessage: Hashable, Sendable {
  /// A block and why it may follow its parent.
  indirect case proposal(Proposal)
  /// A vote.
  case vote(Vote)
  /// A quorum's votes.
  case certificate(Certificate)
  /// Where the sender stands.
  case status(FinalityStatus)
  /// A wish for certificates of views that the sender lacks.
  case certificateRequest(epoch: UInt64, first: UInt64, last: UInt64)
  /// A wish for a block that is not final at the sender.
  case blockRequest(hash: Digest)
  /// A wish for final blocks.
  case heightRequest(first: UInt64, count: UInt64)
  /// A block that was wished for.
  indirect case block(Block)
  /// Final blocks in order, the last of which the certificate finalizes.
  indirect case segment([Block], Certificate)
  /// A wish, by a node that lost its journal, to hear the highest certificate of an epoch.
  case memoryQuery(nonce: UInt64, epoch: UInt64)
  /// The highest certificate held; `nil` when none is. With the nonce inverted it also says that
  /// the sender has notarized nothing above that view.
  indirect case memoryReply(nonce: UInt64, epoch: UInt64, highest: Certificate?)
  /// A validator's consent to a change of validators.
  case consent(Vote, added: [NodeID], removed: [NodeID])
  /// A validator's word on the end of an epoch.
  case handover(Vote)
  /// A quorum's word on the end of an epoch: goes before the first blocks of the next one, to those
  /// who were not there.
  case ending(Certificate)
  /// A validator's consent to higher rules from the next epoch on.
  case rulesConsent(Vote)
  /// A request for a block without delay.
  case wanted(BlockDemand)

  /// The largest encoded message that is accepted, in bytes.
  package static let bytesMax = 1 << 20
  /// More than what a proposal holds beside body and certificates, in bytes.
  static let headBytesMax = 512
  /// Views asked for at once.
  package static let certificatesMax: UInt64 = 64
  /// Final blocks asked for at once.
  package static let segmentMax: UInt64 = 64
  /// Final blocks sent at once: those asked for, and what one certificate can make final.
  package static let segmentBlocksMax = Int(segmentMax) + BFT.blocksMax + 1
}

extension StatementKind {
  /// Whether it is a vote on a view.
  var isOfView: Bool {
    switch self {
    case .notarize, .nullify, .finalize: true
    case .handover, .reconfigure, .rules: false
    }
  }
}

extension FinalityMessage {
  /// The epoch whose validators have signed parts of it; `nil` when nothing in it is signed.
  package var statedEpoch: UInt64? {
    switch self {
    case .proposal(let proposal): proposal.block.header.epoch
    case .vote(let vote), .handover(let vote), .consent(let vote, _, _), .rulesConsent(let vote):
      vote.statement.epoch
    case .certificate(let certificate), .segment(_, let certificate), .ending(let certificate):
      certificate.statement.epoch
    case .memoryReply(_, let epoch, let highest): highest == nil ? nil : epoch
    case .status, .certificateRequest, .blockRequest, .heightRequest, .block, .memoryQuery, .wanted:
      nil
    }
  }
}

extension FinalityMessage {
  /// Whether it asks for something that the receiver holds, and tells nothing.
  var isWish: Bool {
    switch self {
    case .certificateRequest, .blockRequest, .heightRequest, .memoryQuery: true
    case .proposal, .vote, .certificate, .status, .block, .segment, .memoryReply, .consent,
      .handover, .ending, .rulesConsent, .wanted:
      false
    }
  }
}

extension FinalityMessage {
  /// The rules that one has to know to read it: consent to higher ones is told to those who know
  /// them.
  package var rules: UInt16 {
    switch self {
    case .proposal(let proposal): FinalityMessage.rules(of: [proposal.block])
    case .block(let block): FinalityMessage.rules(of: [block])
    case .segment(let blocks, _): FinalityMessage.rules(of: blocks)
    case .wanted: BlockDemand.rules
    case .rulesConsent(let vote): vote.statement.protocolVersion ?? ProtocolVersion.initial
    case .vote, .certificate, .status, .certificateRequest, .blockRequest, .heightRequest,
      .memoryQuery, .memoryReply, .consent, .handover, .ending:
      ProtocolVersion.initial
    }
  }

  private static func rules(of blocks: [Block]) -> UInt16 {
    var highest = ProtocolVersion.initial
    for block in blocks {
      for case .upgrade(let consent) in block.body.transactions {
        highest = max(highest, consent.statement.protocolVersion ?? highest)
      }
    }
    return highest
  }
}
