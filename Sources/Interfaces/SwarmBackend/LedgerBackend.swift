package import ExecutionCore
internal import Operations
package import Primitives
package import Records
package import ServiceKit
internal import SwarmQueries

/// The API's interface to the node's final ledger.
///
/// All calls and completions run on the loop thread. Each completion is called exactly once, and
/// never before its call has returned.
package protocol LedgerBackend: ReceiptBackend {
  /// The node's current view of the chain, served from memory.
  var ledgerHead: LedgerHead { get }
  /// The value of `ledgerHead.stopReason`, cheap enough to read on every write.
  var finalityStopReason: String? { get }

  /// The time after an erasure within which its texts leave this node's files.
  var erasureMilliseconds: UInt64 { get }

  /// Returns up to `count` (1 to 64) consecutive final blocks, starting at height `first`; fewer,
  /// or none, at the end of the chain.
  func ledgerBlocks(
    from first: UInt64, count: Int,
    completion: @escaping (Result<[FinalBlock], ReadFault>) -> Void)
  /// Returns up to `count` (1 to 64) consecutive epochs, starting at `first`.
  func ledgerEpochs(
    from first: UInt64, count: Int,
    completion: @escaping (Result<[LedgerEpoch], ReadFault>) -> Void)

  /// Returns the events of the blocks above a height, in order: complete blocks, about `limit`
  /// events, and at least one block if any exists. The result covers all events up to the height
  /// `through`. Its flag is `false` if the node lacks the events of some of these blocks.
  func finalEvents(
    after height: UInt64, limit: Int,
    completion:
      @escaping (
        Result<(events: [FinalEvent], through: UInt64, isComplete: Bool), ReadFault>
      ) -> Void)

  /// Builds the proof that an operation is final, with the handovers that `links` names.
  func ledgerProof(
    of operation: OperationID, links: HandoverLinks,
    completion: @escaping (Result<LedgerProofResult, ReadFault>) -> Void)
  /// Builds an inclusion or absence proof for a key in a table of the final state. The key must
  /// match the table's key columns in count and types.
  func ledgerProof(
    ofRowIn table: UInt16, key: [ColumnValue], links: HandoverLinks,
    completion: @escaping (Result<LedgerProofResult, ReadFault>) -> Void)
  /// Builds the proof of all rows that the receipt of a question's decision has.
  func decisionProof(
    on question: QuestionID, completion: @escaping (Result<DecisionProofResult, ReadFault>) -> Void)

  /// Reads a page of the change feed.
  func changes(
    _ query: any ChangeQuery, completion: @escaping (Result<FeedPage, ReadFault>) -> Void)

  /// Finds what retention would remove if it kept nothing up to a time; `nil` if this node's ledger
  /// may be incomplete.
  func history(
    upToMilliseconds cutoff: UInt64,
    completion: @escaping (Result<OldHistory?, ReadFault>) -> Void)

  /// Asks the connected hosts when and from whom they received a bundle.
  func hops(of bundle: LanePosition, completion: @escaping (Result<[Hop], ReadFault>) -> Void)
}

/// The part of a ledger that is older than some time.
package struct OldHistory: Hashable, Sendable {
  /// The questions that were settled, and got any ground truth, by then.
  package var questionCount = 0
  /// Whether the count has covered all questions, and so is more than a lower bound.
  package var isCountExact = true
  /// Whether the chain, or one that it was restored from, may have begun by then.
  package var hasBlocks = false
  /// The names of the exporters that retention waits for.
  package var exporters: [String] = []

  package init() {}
}

/// A node's view of its chain.
package struct LedgerHead: Hashable, Sendable {
  package var chain: ChainID
  /// The state that the chain was restored from, if any.
  package var base: GenesisBase?
  /// The reason that finality has stopped on this node: no validators configured, halted, diverged,
  /// or vote journal lost; `nil` while finality runs.
  package var stopReason: String?
  /// Whether this node is a validator of the current epoch.
  package var isValidator: Bool
  package var epoch: UInt64
  /// The validators of the current epoch.
  package var validators: ValidatorSet
  /// The last height of the epoch, as far as is known.
  package var lastHeight: UInt64
  /// Whether a final change of validators ends the epoch there.
  package var isEnding: Bool
  /// The proposed validator changes that some validators have approved.
  package var changes: [ProposedChange]
  /// The view that this node is in.
  package var view: UInt64
  /// The last final block; height 0 before the first.
  package var finalized: BlockReference
  /// The last final block's time in milliseconds since 1970; 0 before the first.
  package var finalizedMilliseconds: UInt64
  /// The last height that is executed here, and durable.
  package var executedHeight: UInt64
  /// The execution root at that height; zero at height 0.
  package var executedRoot: Digest
  /// The last height whose execution root a final block certifies. Proofs refer to this height.
  package var provenHeight: UInt64
  /// The active protocol version, if it has been looked up.
  package var protocolVersion: UInt16?

  package init(
    chain: ChainID, base: GenesisBase? = nil, stopReason: String?, isValidator: Bool, epoch: UInt64,
    validators: ValidatorSet,
    lastHeight: UInt64, isEnding: Bool, changes: [ProposedChange], view: UInt64,
    finalized: BlockReference, finalizedMilliseconds: UInt64,
    executedHeight: UInt64, executedRoot: Digest, provenHeight: UInt64
  ) {
    self.chain = chain
    self.base = base
    self.stopReason = stopReason
    self.isValidator = isValidator
    self.epoch = epoch
    self.validators = validators
    self.lastHeight = lastHeight
    self.isEnding = isEnding
    self.changes = changes
    self.view = view
    self.finalized = finalized
    self.finalizedMilliseconds = finalizedMilliseconds
    self.executedHeight = executedHeight
    self.executedRoot = executedRoot
    self.provenHeight = provenHeight
  }
}

/// The result of a request for a decision's proof.
package enum DecisionProofResult: Hashable, Sendable {
  /// The proof.
  case proof(LedgerProof)
  /// This node's ledger has not ended the question, or no longer has it.
  case notSettled
  /// No final block certifies its current rows yet.
  case notFinal
  /// The rows still have a text of this erased agent.
  case partlyErased(AgentID)
}

/// The result of a proof request.
package enum LedgerProofResult: Hashable, Sendable {
  /// The proof.
  case proof(LedgerProof)
  /// This node holds no such operation.
  case unknown
  /// The subject is known, but no final block certifies it yet.
  case notFinal
  /// The state advanced before a final block certified it; a retry will succeed.
  case overtaken
}
