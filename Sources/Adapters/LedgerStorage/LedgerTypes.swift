package import Merkle
package import Primitives
package import Records

/// The state roots after executing the blocks up to a height.
package struct ExecutedState: Hashable, Sendable {
  package let height: UInt64
  /// The execution root, which later headers certify.
  package let root: Digest
  package let rowsRoot: Digest
  package let lanesRoot: Digest

  package init(height: UInt64, root: Digest, rowsRoot: Digest, lanesRoot: Digest) {
    self.height = height
    self.root = root
    self.rowsRoot = rowsRoot
    self.lanesRoot = lanesRoot
  }
}

/// The results of a bundle's operations.
package struct BundleOutcome: Hashable, Sendable {
  package let lane: LaneID
  package let number: UInt64
  /// The height of the block that executed it.
  package let height: UInt64
  /// The result code of each operation, in bundle order; the execution core defines them.
  package let codes: [UInt32]

  package init(lane: LaneID, number: UInt64, height: UInt64, codes: [UInt32]) {
    self.lane = lane
    self.number = number
    self.height = height
    self.codes = codes
  }
}

/// The changes of one or more blocks, stored atomically.
package struct LedgerTransaction: Sendable {
  /// New final blocks in ascending order, following the last one that is stored.
  package var blocks: [FinalBlock] = []
  /// Certificates that arrived after their blocks, which are stored or in `blocks`.
  package var certificates: [Certificate] = []
  /// The executed state of each height after the last stored one.
  package var executed: [ExecutedState] = []
  /// Rows to upsert. An abridged row (one without its texts) always has a new key, never changes,
  /// and is removed together with all rows that share its first column.
  package var rows: [Row] = []
  /// The removals of abridged rows that a full row of `rows` replaces after all.
  package var unpackedKeys: [Row] = []
  /// The height below which blocks, roots, result codes and events are deleted.
  package var firstHeight: UInt64?
  /// The height at which each row changed, by digest; the default is the last executed height.
  package var rowHeights: [Digest: UInt64] = [:]
  /// The trie edit for each row, not yet in `TreeFile`; empty while that file does not exist.
  package var treeChanges: [TrieEdit] = []
  /// The height of a newly written `TreeFile`; edits up to it are deleted.
  package var treeHeight: UInt64?
  package var outcomes: [BundleOutcome] = []
  /// The events of each executed block, for subscribers.
  package var events: [BlockEvents] = []
  /// New epochs, and epochs whose handover certificate has arrived.
  package var epochs: [LedgerEpoch] = []
  /// Metadata updates; `nil` removes a key.
  package var metadata: [(name: String, bytes: [UInt8]?)] = []

  package init() {}
}

/// A corrupt record of the ledger.
package struct LedgerFinding: Hashable, Sendable {
  /// The table in the database.
  package let table: String
  /// The record's height or key.
  package let record: String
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
