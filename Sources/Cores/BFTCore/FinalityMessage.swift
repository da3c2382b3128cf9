package import Primitives
package import Records

/// The view and the final block that a node has reached.
package struct FinalityStatus: Hashable, Sendable {
  package let epoch: UInt64
  /// The node's current view.
  package let view: UInt64
  /// The view of its last final block; 0 when that begins the epoch.
  package let finalizedView: UInt64
  package let finalizedHeight: UInt64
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
  /// A request to finalize a lane up to this bundle.
  case bundle(LanePosition)
  /// A request for a header that certifies the state root at this height or later.
  case root(height: UInt64)
}

/// A BFT consensus message.
package enum FinalityMessage: Hashable, Sendable {
  /// A block with the certificates that justify its parent.
  indirect case proposal(Proposal)
  /// A vote.
  case vote(Vote)
  /// A quorum's votes.
  case certificate(Certificate)
  /// The sender's progress.
  case status(FinalityStatus)
  /// A request for certificates of views that the sender lacks.
  case certificateRequest(epoch: UInt64, first: UInt64, last: UInt64)
  /// A request for a block that is not final at the sender.
  case blockRequest(hash: Digest)
  /// A request for final blocks.
  case heightRequest(first: UInt64, count: UInt64)
  /// The response to a `blockRequest`.
  indirect case block(Block)
  /// Final blocks in order, the last of which the certificate finalizes.
  indirect case segment([Block], Certificate)
  /// A request for an epoch's highest certificate, from a node that lost its journal.
  case recoveryQuery(nonce: UInt64, epoch: UInt64)
  /// The sender's highest certificate, if any. An inverted nonce also attests that the sender cast
  /// no notarize vote above that view.
  indirect case recoveryReply(nonce: UInt64, epoch: UInt64, highest: Certificate?)
  /// A validator's consent to a change of validators.
  case consent(Vote, added: [NodeID], removed: [NodeID])
  /// A validator's vote on the end of an epoch.
  case handover(Vote)
  /// The certificate of an epoch's end, sent to lagging peers before the next epoch's first blocks.
  case handoverCertificate(Certificate)
  /// A validator's consent to a higher protocol version from the next epoch on.
  case upgradeConsent(Vote)
  /// A request for a block without delay.
  case wanted(BlockDemand)

  /// The largest encoded message that is accepted, in bytes.
  package static let bytesMax = 1 << 20
  /// An upper bound on a proposal's size without its body and certificates, in bytes.
  static let headBytesMax = 512
  /// The maximum number of views per certificate request.
  package static let certificatesMax: UInt64 = 64
  /// The maximum number of final blocks per request.
  package static let segmentMax: UInt64 = 64
  /// The maximum number of blocks per segment: those requested, plus as many as one certificate can
  /// finalize.
  package static let segmentBlocksMax = Int(segmentMax) + BFT.blocksMax + 1
}

extension StatementKind {
  /// Whether it is a vote on a view.
  var isViewScoped: Bool {
    switch self {
    case .notarize, .nullify, .finalize: true
    case .handover, .reconfigure, .rules: false
    }
  }
}

extension FinalityMessage {
  /// The epoch whose validators signed parts of the message; `nil` if nothing is signed.
  package var statedEpoch: UInt64? {
    switch self {
    case .proposal(let proposal): proposal.block.header.epoch
    case .vote(let vote), .handover(let vote), .consent(let vote, _, _), .upgradeConsent(let vote):
      vote.statement.epoch
    case .certificate(let certificate), .segment(_, let certificate),
      .handoverCertificate(let certificate):
      certificate.statement.epoch
    case .recoveryReply(_, let epoch, let highest): highest == nil ? nil : epoch
    case .status, .certificateRequest, .blockRequest, .heightRequest, .block, .recoveryQuery,
      .wanted:
      nil
    }
  }
}

extension FinalityMessage {
  /// Whether the message only requests data from the receiver.
  var isRequest: Bool {
    switch self {
    case .certificateRequest, .blockRequest, .heightRequest, .recoveryQuery: true
    case .proposal, .vote, .certificate, .status, .block, .segment, .recoveryReply, .consent,
      .handover, .handoverCertificate, .upgradeConsent, .wanted:
      false
    }
  }
}
