package import CoreKit
package import Crypto
package import Primitives
package import Records

/// The application's verdict on a block's body.
package enum BlockVerdict: Hashable, Sendable {
  /// This node holds everything below the cut.
  case valid
  /// It breaks a rule that every node checks alike.
  case invalid(String)
  /// Something is missing here; another verdict follows.
  case missing
}

/// Something that happened to the engine.
package enum BFTEvent: Sendable {
  /// An authenticated connection to a member is up.
  case connected(PeerIndex, NodeID)
  /// The connection is gone.
  case disconnected(PeerIndex)
  /// A message that the verifier has checked.
  case received(Verified<FinalityMessage>, from: PeerIndex)
  /// Every record of the journal up to this step is durable.
  case journalled(through: UInt64)
  /// The application has, or has not, something to finalize.
  case work(Bool)
  /// A body that was wanted.
  case body(BlockBody, parent: Digest, view: UInt64)
  /// The application's verdict on a block it was asked about.
  case verdict(Digest, BlockVerdict)
  /// A block was executed, and its effects are durable; the next validators, if it ends its epoch.
  case executed(height: UInt64, root: Digest, validators: ValidatorSet?)
  /// Blocks that a peer asked for, from the disk; one without a certificate was asked for by name.
  case blocksLoaded(
    first: UInt64, [Block], Certificate?, ending: Certificate?, to: PeerIndex)
  /// The stored final block of the view of an old finalization, or the next one after it.
  indirect case compared(Certificate, with: Block)
  /// The earliest epoch whose end no quorum has confirmed, by what is on the disk, if there is one.
  indirect case unconfirmed(EpochEnd?)
  /// This node's operator consents to a change of validators.
  case proposeChange(added: [NodeID], removed: [NodeID])
  /// Every member knows these rules, which are higher than those in force.
  case consentToRules(UInt16)
  /// This node's operator has it nullify the views in which it may have voted before it lost its
  /// journal.
  case resumeVoting
  /// An instant that the core asked for has come.
  case deadline
  /// The driver has no more events at hand.
  case turnEnded
}

/// A block that is final.
package struct FinalizedBlock: Hashable, Sendable {
  /// The block.
  package let block: Block
  /// The certificate that finalizes it; `nil` when only a descendant has a certificate.
  package let certificate: Certificate?
  /// The blocks between it and the one that the certificate names: empty but at an epoch's end,
  /// where they are no part of the chain.
  package let descendants: [Block]
  /// Whether it is the last one of its epoch.
  package let endsEpoch: Bool

  package init(
    block: Block, certificate: Certificate?, descendants: [Block] = [], endsEpoch: Bool = false
  ) {
    self.block = block
    self.certificate = certificate
    self.descendants = descendants
    self.endsEpoch = endsEpoch
  }
}

/// A body that the engine wants, to propose a block.
package struct BodyWanted: Hashable, Sendable {
  /// The view.
  package let view: UInt64
  /// The parent.
  package let parent: BlockReference
  /// The blocks above the final one, up to the parent, ascending.
  package let parentChain: [Block]

  package init(view: UInt64, parent: BlockReference, parentChain: [Block]) {
    self.view = view
    self.parent = parent
    self.parentChain = parentChain
  }
}

/// A block whose body the engine wants judged.
package struct CheckWanted: Hashable, Sendable {
  /// The block.
  package let block: Block
  /// The blocks above the final one, up to its parent, ascending.
  package let parentChain: [Block]

  package init(block: Block, parentChain: [Block]) {
    self.block = block
    self.parentChain = parentChain
  }
}

/// Final blocks that a peer wants and memory no longer has.
package struct BlocksWanted: Hashable, Sendable {
  /// The one block that is wanted by its name; `nil` when heights are.
  package let hash: Digest?
  /// The first height.
  package let first: UInt64
  /// How many.
  package let count: Int
  /// The peer.
  package let peer: PeerIndex

  package init(first: UInt64, count: Int, peer: PeerIndex) {
    hash = nil
    self.first = first
    self.count = count
    self.peer = peer
  }

  package init(_ hash: Digest, peer: PeerIndex) {
    self.hash = hash
    first = 0
    count = 1
    self.peer = peer
  }
}

/// News from the engine for operators and others.
package enum BFTNotice: Hashable, Sendable {
  /// An epoch began with these validators: the verifier must know them.
  case epochBegan(UInt64, ValidatorSet)
  /// A quorum confirmed the end of an epoch.
  indirect case handover(Certificate)
  /// More validators lie than can be tolerated. The engine stands still, also after a restart,
  /// and says so in each run.
  indirect case halted(SafetyBreach)
  /// A block vouches for another outcome of execution than this node's. The node votes no more.
  case diverged(height: UInt64, own: Digest, theirs: Digest)
  /// A validator signed what no honest one signs both of.
  indirect case evidence(VoteEvidence)
  /// The node that lost its journal votes again above this view.
  case amnesiaOver(view: UInt64)
}

/// The requests of an engine to its owner. Votes are held back in the core until they are durable.
package struct BFTEffects: Sendable {
  /// Messages, in order per peer.
  package var sends: [(peer: PeerIndex, message: FinalityMessage)] = []
  /// A step to make durable, after all earlier ones.
  package var journal: VoteStep?
  /// Bodies wanted.
  package var bodyWanted: [BodyWanted] = []
  /// Blocks to be judged.
  package var checkWanted: [CheckWanted] = []
  /// Blocks that became final, in order of height without gaps; the last one has a certificate.
  package var finalized: [FinalizedBlock] = []
  /// Blocks to be read for peers.
  package var blocksWanted: [BlocksWanted] = []
  /// Finalizations of views that memory no longer has, each to be compared with the first stored
  /// block of its epoch that is of its view or a later one.
  package var comparisonsWanted: [Certificate] = []
  /// News for operators and others.
  package var notices: [BFTNotice] = []

  package init() {}

  /// Forgets everything and keeps the room.
  package mutating func removeAll() {
    sends.removeAll(keepingCapacity: true)
    journal = nil
    bodyWanted.removeAll(keepingCapacity: true)
    checkWanted.removeAll(keepingCapacity: true)
    finalized.removeAll(keepingCapacity: true)
    blocksWanted.removeAll(keepingCapacity: true)
    comparisonsWanted.removeAll(keepingCapacity: true)
    notices.removeAll(keepingCapacity: true)
  }
}
