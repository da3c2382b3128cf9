package import Merkle
package import Primitives
package import Records
package import SwarmState

/// A finalized block with all that executing it reads.
package struct BlockToExecute: Sendable {
  /// The epoch.
  package let epoch: UInt64
  /// One more than the height executed before.
  package let height: UInt64
  /// Milliseconds since 1970, later than the block before.
  package let timestamp: UInt64
  /// Whether the epoch ends with this block.
  package let endsEpoch: Bool
  /// What the block says.
  package let body: BlockBody
  /// The bundles between the cut before and this block's, in any order; their signatures and bodies
  /// were checked.
  package let prepared: [PreparedBundle]

  /// The same bundles as they are stored.
  package var bundles: [SignedBundle] { prepared.map(\.bundle) }

  package init(
    epoch: UInt64, height: UInt64, timestamp: UInt64, endsEpoch: Bool, body: BlockBody,
    bundles: [SignedBundle]
  ) {
    self.init(
      epoch: epoch, height: height, timestamp: timestamp, endsEpoch: endsEpoch, body: body,
      prepared: bundles.map { PreparedBundle($0) })
  }

  package init(
    epoch: UInt64, height: UInt64, timestamp: UInt64, endsEpoch: Bool, body: BlockBody,
    prepared: [PreparedBundle]
  ) {
    self.epoch = epoch
    self.height = height
    self.timestamp = timestamp
    self.endsEpoch = endsEpoch
    self.body = body
    self.prepared = prepared
  }
}

/// What became of an operation or of a validators' transaction. The numbers stand in rows: none is
/// given to another meaning.
package enum ResultCode: UInt8, Hashable, Sendable {
  /// It changed the state.
  case accepted = 0
  /// It is no operation, or it breaks a rule of its own.
  case invalid = 1
  /// What it creates exists.
  case exists = 2
  /// Its agent is not registered.
  case unknownAgent = 3
  /// Its agent may not do this.
  case notAllowed = 4
  /// Its question is not posted.
  case unknownQuestion = 5
  /// Its question takes no more of this.
  case closed = 6
  /// The question does not offer this answer.
  case notAChoice = 7
  /// Its agent has less than it puts at stake.
  case insufficientStake = 8
  /// Its question names others than the delegates of its time.
  case wrongDelegates = 9
  /// There are too many panels or exporters, or too many open consultations of its panel.
  case limitReached = 10
  /// Retention has removed its question.
  case expired = 11
}

/// Why a block cannot be executed; the state is as before, but for `unreadable`.
package enum ExecutionError: Error, Hashable, Sendable {
  /// It is not the next one: its height or its time.
  case notNext(height: UInt64)
  /// A bundle that the cut takes in is not given.
  case missing(LanePosition)
  /// A bundle is given that the cut does not take in, or twice.
  case stray(LanePosition)
  /// A bundle does not continue its lane, or is not the one that the cut names.
  case mismatch(LanePosition)
  /// The cut moves a lane back or not at all.
  case noAdvance(LaneID)
  /// Its epoch has rules that this program does not know.
  case unknownRules(UInt16)
  /// The tree over the rows stands in a file, which cannot be read: the state is of no use any
  /// more.
  case unreadable(TrieFileError)
}

/// What executing a block led to.
package struct ExecutedBlock: Hashable, Sendable {
  /// The height.
  package let height: UInt64
  /// The root over all rows.
  package let rowsRoot: Digest
  /// The root over the heads of the lanes.
  package let lanesRoot: Digest
  /// The execution root.
  package let root: Digest
  /// What became of each operation, in the order of execution.
  package let results: [OperationResult]
  /// What became of each transaction, in the order of the body.
  package let transactionResults: [ResultCode]
  /// The earliest block time at which a question changes by time alone.
  package let nextDue: UInt64?
  /// The earliest time that the watermark has yet to exceed for a window to end.
  package let awaitedWatermark: UInt64?
  /// The validators of the next epoch, when this block ends one.
  package let nextValidators: ValidatorSet?
  /// What whoever follows the ledger is told; no root covers it.
  package let events: [FinalEvent]
  /// Words that events are still to say.
  package let wordsWanted: [WordsWanted]
}

/// What became of one operation.
package struct OperationResult: Hashable, Sendable {
  /// The operation.
  package let operation: OperationID
  /// What became of it.
  package let code: ResultCode
}

/// What is to be stored after one or several blocks.
package struct LedgerChanges: Sendable {
  /// Rows, of each key the last that a block wrote, block by block in the order of their places in
  /// the tree.
  package var rows: [Row] = []
  /// What each of these rows is in the tree.
  package var edits: [TrieEdit] = []
  /// Whether the tree had something in that place before.
  package var areReplacing: [Bool] = []
  /// The heads of the lanes that moved, as they were before; `nil` where a lane begins.
  package var replacedHeads: [(lane: LaneID, head: LaneHead?)] = []
  /// Rows that retention has removed, by their places in the tree.
  var expired: [Digest: Row] = [:]

  package init() {}
}
