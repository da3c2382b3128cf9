package import ExecutionCore
package import Primitives
package import Records
package import ServiceKit
package import SwarmQueries

/// The final ledger of the node as the API needs it.
///
/// Everything is called on the loop thread, and completions are called there too, once each, never
/// before the call that takes them has returned.
package protocol LedgerBackend: ReceiptBackend {
  /// What the node knows of the chain at present; answered from memory.
  var ledgerHead: LedgerHead { get }
  /// The same as `ledgerHead.stopped`, cheap enough for every write.
  var finalityStopReason: String? { get }

  /// Gives final blocks from a height on, ascending and gapless, at most `count` of them (1 to 64);
  /// fewer, or none, where the chain ends.
  func ledgerBlocks(
    from first: UInt64, count: Int,
    completion: @escaping (Result<[FinalBlock], ReadFault>) -> Void)
  /// Gives epochs from a number on, ascending and gapless, at most `count` of them (1 to 64).
  func ledgerEpochs(
    from first: UInt64, count: Int,
    completion: @escaping (Result<[LedgerEpoch], ReadFault>) -> Void)

  /// Gives what the blocks above a height led to, in order: whole blocks, about `limit` events, and
  /// at least one block where there is one. All events up to the height `through` are told then.
  /// `isWhole` is `false` when the node does not know what some of these blocks led to.
  func finalEvents(
    after height: UInt64, limit: Int,
    completion:
      @escaping (
        Result<(events: [FinalEvent], through: UInt64, isWhole: Bool), ReadFault>
      ) -> Void)

  /// Makes the proof that an operation is final, with the handovers that `links` names.
  func ledgerProof(
    of operation: OperationID, links: HandoverLinks,
    completion: @escaping (Result<LedgerProofAnswer, ReadFault>) -> Void)
  /// Makes the proof of what a table of the final state has under a key, absence included. The key
  /// has the number and the types of the table's key columns.
  func ledgerProof(
    ofRowIn table: UInt16, key: [ColumnValue], links: HandoverLinks,
    completion: @escaping (Result<LedgerProofAnswer, ReadFault>) -> Void)

  /// Reads a page of the change feed.
  func changes(
    _ query: any ChangeQuery, completion: @escaping (Result<FeedPage, ReadFault>) -> Void)

  /// Asks the connected hosts when and from whom they received a bundle.
  func hops(of bundle: LanePosition, completion: @escaping (Result<[Hop], ReadFault>) -> Void)

  /// Reads rows of the final state, all queries from one snapshot.
  func finalRows(
    _ queries: [FinalRowQuery],
    completion: @escaping (Result<FinalRows, ReadFault>) -> Void)
}

/// What a node knows of its chain.
package struct LedgerHead: Hashable, Sendable {
  /// The chain.
  package var chain: ChainID
  /// Why nothing becomes final here at present: no validators named, halted, diverged, amnesia;
  /// `nil` while finality runs.
  package var stopped: String?
  /// Whether this node is a validator of the present epoch.
  package var isValidator: Bool
  /// The present epoch.
  package var epoch: UInt64
  /// The validators of the present epoch.
  package var validators: ValidatorSet
  /// The last height of the epoch, as far as is known.
  package var lastHeight: UInt64
  /// Whether a final change of validators ends the epoch there.
  package var isEnding: Bool
  /// Changes of validators that some of them consent to.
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
  /// The last height whose execution root a final block vouches for: proofs are of this height.
  package var provenHeight: UInt64

  package init(
    chain: ChainID, stopped: String?, isValidator: Bool, epoch: UInt64, validators: ValidatorSet,
    lastHeight: UInt64, isEnding: Bool, changes: [ProposedChange], view: UInt64,
    finalized: BlockReference, finalizedMilliseconds: UInt64,
    executedHeight: UInt64, executedRoot: Digest, provenHeight: UInt64
  ) {
    self.chain = chain
    self.stopped = stopped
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

/// What became of the wish for a proof.
package enum LedgerProofAnswer: Hashable, Sendable {
  /// The proof.
  case proof(LedgerProof)
  /// This node holds no such operation.
  case unknown
  /// It is known, and no final block vouches for it yet.
  case notFinal
  /// The state moved on before a final block vouched for it; asked again, it will be there.
  case overtaken
}
