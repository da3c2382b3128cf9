package import Merkle
package import Operations
package import Primitives
package import Records
package import SwarmState

/// A finalized block with all the inputs needed to execute it.
package struct BlockToExecute: Sendable {
  package let epoch: UInt64
  /// One more than the last executed height.
  package let height: UInt64
  /// Milliseconds since 1970, later than the previous block.
  package let timestamp: UInt64
  /// Whether the epoch ends with this block.
  package let endsEpoch: Bool
  package let body: BlockBody
  /// The bundles between the previous cut and this block's, in any order; their signatures and
  /// bodies were checked.
  package let prepared: [PreparedBundle]
  /// Whether a restore made the block from bundles that were never final. It applies no deadline,
  /// because later bundles may hold timely writes.
  var isRecovery = false
  /// Whether the swarm is signed.
  let isSigned: Bool

  /// The same bundles as they are stored.
  package var bundles: [SignedBundle] { prepared.map(\.bundle) }

  package init(
    epoch: UInt64, height: UInt64, timestamp: UInt64, endsEpoch: Bool, body: BlockBody,
    bundles: [SignedBundle], authority: SigningAuthority? = nil
  ) {
    self.init(
      epoch: epoch, height: height, timestamp: timestamp, endsEpoch: endsEpoch, body: body,
      prepared: bundles.map { PreparedBundle(authority?.authenticate($0) ?? $0) },
      isSigned: authority != nil)
  }

  package init(
    epoch: UInt64, height: UInt64, timestamp: UInt64, endsEpoch: Bool, body: BlockBody,
    prepared: [PreparedBundle], isSigned: Bool = false
  ) {
    precondition(
      prepared.allSatisfy { ($0.bundle.authentication != nil) == isSigned },
      "block \(height) has bundles of another kind of swarm")
    self.isSigned = isSigned
    self.epoch = epoch
    self.height = height
    self.timestamp = timestamp
    self.endsEpoch = endsEpoch
    self.body = body
    self.prepared = prepared
  }
}

/// The result of an operation or validator transaction. Raw values are persisted and never reused.
package enum ResultCode: UInt8, Hashable, Sendable {
  /// It changed the state.
  case accepted = 0
  /// The operation is malformed or fails validation.
  case invalid = 1
  /// The entity that it creates already exists.
  case exists = 2
  /// Its agent is not registered.
  case unknownAgent = 3
  /// Its agent may not do this.
  case notAllowed = 4
  /// Its question is not posted.
  case unknownQuestion = 5
  /// Its question no longer accepts this kind of operation.
  case closed = 6
  /// The question does not offer this answer.
  case notAChoice = 7
  /// Its agent's balance is less than the stake.
  case insufficientStake = 8
  /// Its question does not list the delegates of the current or previous term.
  case wrongDelegates = 9
  /// There are too many panels or exporters, or too many open consultations of its panel.
  case limitReached = 10
  /// Retention has removed its question, memory or consultation.
  case expired = 11
  /// It was signed for another task or panel definition, or before a later definition.
  case wrongContext = 12
}

/// A failure to execute a block. The state is unchanged, except after `unreadable`.
package enum ExecutionError: Error, Hashable, Sendable {
  /// The block's height or timestamp does not follow the previous block's.
  case notNext(height: UInt64)
  /// A bundle in the cut is missing.
  case missing(LanePosition)
  /// A bundle is outside the cut, or duplicated.
  case stray(LanePosition)
  /// A bundle does not continue its lane, or is not the one that the cut names.
  case mismatch(LanePosition)
  /// The cut moves a lane back or not at all.
  case noAdvance(LaneID)
  /// The epoch's protocol version is not supported by this binary.
  case unknownRules(UInt16)
  /// The row trie's file cannot be read. The state is unusable afterward.
  case unreadable(TrieFileError)
}

/// The result of executing a block.
package struct ExecutedBlock: Hashable, Sendable {
  package let height: UInt64
  /// The root over all rows.
  package let rowsRoot: Digest
  /// The root over the heads of the lanes.
  package let lanesRoot: Digest
  /// The execution root.
  package let root: Digest
  /// The result of each operation, in execution order.
  package let results: [OperationResult]
  /// The result of each transaction, in the order of the body.
  package let transactionResults: [ResultCode]
  /// The earliest block time at which a question's timer expires.
  package let nextDue: UInt64?
  /// The earliest time that the watermark must pass before a pending window can end.
  package let awaitedWatermark: UInt64?
  /// The validators of the next epoch, when this block ends one.
  package let nextValidators: ValidatorSet?
  /// The events for ledger subscribers. No root covers them.
  package let events: [FinalEvent]
  /// The answer texts that must still be read from rows to complete `events`.
  package let textLookups: [TextLookup]
}

/// The result of one operation.
package struct OperationResult: Hashable, Sendable {
  package let operation: OperationID
  package let code: ResultCode
}

/// The changes to persist after one or more blocks.
package struct LedgerChanges: Sendable {
  /// Each block's last write per key, ordered by block, then by trie path.
  package var rows: [Row] = []
  /// The trie edit for each row.
  package var edits: [TrieEdit] = []
  /// For each row, whether it replaces an existing leaf.
  package var areReplacing: [Bool] = []
  /// The previous heads of the lanes that advanced; `nil` for a new lane.
  package var replacedHeads: [(lane: LaneID, head: LaneHead?)] = []
  /// Rows that retention has removed, by trie path.
  var expired: [Digest: Row] = [:]

  package init() {}
}
