package import Merkle
package import Primitives
package import Records

/// What executing the blocks up to a height led to.
package struct ExecutedState: Hashable, Sendable {
  /// The height.
  package let height: UInt64
  /// The execution root, which later headers vouch for.
  package let root: Digest
  /// The root over the rows.
  package let rowsRoot: Digest
  /// The root over the lanes.
  package let lanesRoot: Digest

  package init(height: UInt64, root: Digest, rowsRoot: Digest, lanesRoot: Digest) {
    self.height = height
    self.root = root
    self.rowsRoot = rowsRoot
    self.lanesRoot = lanesRoot
  }
}

/// What became of a bundle's operations.
package struct BundleOutcome: Hashable, Sendable {
  /// The lane of the bundle.
  package let lane: LaneID
  /// The bundle's number.
  package let number: UInt64
  /// The height of the block that executed it.
  package let height: UInt64
  /// What executing each operation answered, in the bundle's order; the execution core knows the
  /// codes.
  package let codes: [UInt32]

  package init(lane: LaneID, number: UInt64, height: UInt64, codes: [UInt32]) {
    self.lane = lane
    self.number = number
    self.height = height
    self.codes = codes
  }
}

/// What one or more blocks change in the ledger: all of it or nothing is stored.
package struct LedgerTransaction: Sendable {
  /// New final blocks in ascending order, following the last one that is stored.
  package var blocks: [FinalBlock] = []
  /// Certificates that came later than their blocks, which are stored or among `blocks`.
  package var certificates: [Certificate] = []
  /// What execution led to, height by height, following the last one that is stored.
  package var executed: [ExecutedState] = []
  /// Rows that replace those with their keys. An abridged one has a new key, never changes,
  /// and is removed together with all that share its first column.
  package var rows: [Row] = []
  /// The height of each row by its digest, where that is not the last executed one.
  package var rowHeights: [Digest: UInt64] = [:]
  /// The edit of the tree for each row, which `TreeFile` does not have yet; empty while
  /// there is no such file.
  package var treeChanges: [TrieEdit] = []
  /// The height of a `TreeFile` that took the place of older ones: changes up to it are let go.
  package var treeHeight: UInt64?
  /// What became of bundles.
  package var outcomes: [BundleOutcome] = []
  /// What blocks have led to, for whoever follows the ledger: that of each that is executed.
  package var events: [BlockEvents] = []
  /// Epochs that begin, or whose handover certificate has come.
  package var epochs: [LedgerEpoch] = []
  /// Named values; `nil` removes one.
  package var values: [(name: String, bytes: [UInt8]?)] = []

  /// Makes a transaction that changes nothing.
  package init() {}
}

/// A place where the ledger is not what was written.
package struct LedgerFinding: Hashable, Sendable {
  /// The table in the database.
  package let table: String
  /// Which of its records: a height, a key.
  package let record: String
  /// What is wrong.
  package let finding: String

  init(_ table: String, _ record: String, _ finding: String) {
    self.table = table
    self.record = record
    self.finding = finding
  }
}

extension LedgerFinding: CustomStringConvertible {
  package var description: String { "\(table) \(record): \(finding)" }
}
