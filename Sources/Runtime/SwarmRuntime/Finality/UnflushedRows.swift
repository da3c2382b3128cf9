internal import Database
internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Platform
internal import Primitives
internal import Records

/// The ledger's write-behind buffer: the unpersisted results of stored blocks. Startup executes
/// these blocks again.
struct UnflushedRows {
  /// The newest row of each key, and its edit of the tree.
  private(set) var rows: [Row] = []
  private(set) var edits: [TrieEdit] = []
  private(set) var heights: [Digest: UInt64] = [:]
  private(set) var executed: [ExecutedState] = []
  var events: [BlockEvents] = []
  /// The rows of each block that is not durable yet, and so is hidden from readers.
  var unpublished: [[Row]] = []
  /// The number of rows loaded to apply ground truths; they stay in memory until the flush.
  var loadedCount = 0
  private var startNanoseconds: UInt64?
  private var indexes: [Digest: Int] = [:]
  private var byteCount = 0
  private let expectedCount: Int

  /// The first block reserves capacity for `count` rows: growing costs more than filling.
  init(expecting count: Int = 0) { expectedCount = count }

  /// The monotonic time at which a flush is due; `nil` while it is empty.
  var dueNanoseconds: UInt64? {
    startNanoseconds.map { $0 + WriteBehind.delayNanoseconds(rows: rows.count) }
  }

  var isFull: Bool {
    WriteBehind.isFull(rows: rows.count + loadedCount, bytes: byteCount)
      || WriteBehind.isDue(rows: rows.count, steps: executed.count)
      || executed.count >= 3 * ExecutionState.blocksPerCommit
  }

  mutating func add(_ block: ExecutedBlock, _ changes: LedgerChanges) {
    if startNanoseconds == nil {
      startNanoseconds = SystemClock.nanoseconds
      rows.reserveCapacity(expectedCount)
      edits.reserveCapacity(expectedCount)
      heights.reserveCapacity(expectedCount)
      indexes.reserveCapacity(expectedCount)
    }
    executed.append(
      ExecutedState(
        height: block.height, root: block.root, rowsRoot: block.rowsRoot, lanesRoot: block.lanesRoot
      ))
    unpublished.append(changes.rows)
    for (row, edit) in zip(changes.rows, changes.edits) {
      byteCount += row.encoded.count
      heights[row.digest] = block.height
      if let index = indexes[edit.key] {
        (rows[index], edits[index]) = (row, edit)
      } else {
        indexes[edit.key] = rows.count
        rows.append(row)
        edits.append(edit)
      }
    }
  }

  /// Returns the current row for a key, from the buffer or else from the database.
  func row(table: UInt16, key: [ColumnValue], over reads: LedgerReads) throws(LedgerError) -> Row? {
    guard let index = indexes[Row.trieKey(table: table, key)] else {
      return try reads.row(table: table, key: key)
    }
    return rows[index].isRemoval ? nil : rows[index]
  }

  /// Returns a reader of the current rows. O(rows).
  func overlay(on reads: LedgerReads) -> RowLookup.Reader {
    let buffered = RowLookup.reader(of: rows.filter { !$0.isRemoval })
    return { [indexes] lookup in
      try reads.read(lookup).filter { indexes[Ledger.trieKey(of: $0)] == nil } + buffered(lookup)
    }
  }
}
