internal import Operations
internal import Primitives
package import Records

/// An operation deferred until its protocol version is active.
package struct PostponedOperation: Sendable {
  let row: PostponedRow
}

/// The on-disk queue of postponed operations.
struct PostponedOperations {
  /// The maximum number of operations in a batch, which is read at once.
  static let batchMax: UInt32 = 64

  /// The first remaining batch.
  var firstBatch: UInt32 = 0
  /// The slot for the next operation.
  var nextSlot: (part: UInt32, index: UInt32) = (0, 0)
  /// The batches below `before` are due for replay once `stored` operations are persisted.
  var due: (before: UInt32, stored: Int) = (0, 0)
  /// The remainder of the batch being replayed, next operation last; `nil` between batches.
  var replayStack: [PostponedRow]?

  var isEmpty: Bool { firstBatch == nextSlot.part && nextSlot.index == 0 && replayStack == nil }
}

/// Postponing: a node may receive an operation before it has executed the block that activates the
/// operation's protocol version (`ActiveVersions`).
///
/// ```
/// operation ── version active? ── yes, and it is later ──► applied
///                   │    └─────── yes, and it is not ────► ignored
///                   ▼ not yet                                  ▲
///             a node-local row ────── version activated ───────┴──► applied
/// ```
///
/// A replayed operation is ordered by its stamp, as if it had arrived late. While any are
/// postponed, the tables may lag those of another node with the same lanes.
extension LiveTables {
  /// Postponed operations, in batches of up to 64.
  package static let postponedSchema = TableSchema(
    of: PostponedRow.self, number: 27, name: "postponed", keyColumnCount: 2, residency: .resident,
    lifetime: .state, isSealed: true)

  /// Whether any operations await their protocol version or their replay.
  package var hasPostponed: Bool { !postponed.isEmpty }

  /// Whether any postponed operations are due for replay.
  package var hasDuePostponed: Bool { isReplaying || postponed.firstBatch < postponed.due.before }

  /// Whether postponed operations are being replayed; nothing else may be applied meanwhile.
  package var isReplaying: Bool { postponed.replayStack != nil }

  /// Sets the active versions from the next operation on, and schedules a replay after an upgrade.
  package mutating func activate(_ versions: ActiveVersions) {
    let isUpgrade = versions.activations != activeVersions.activations
    activeVersions = versions
    if isUpgrade, !postponed.isEmpty { scheduleReplay() }
  }

  /// Schedules all postponed operations for replay once they are persisted.
  private mutating func scheduleReplay() {
    if postponed.nextSlot.index > 0 { postponed.nextSlot = (postponed.nextSlot.part + 1, 0) }
    postponed.due = (postponed.nextSlot.part, totals.appliedOperations)
  }

  /// Postpones an operation whose version is active until all earlier ones are replayed.
  mutating func postponeAgain(
    _ operation: [UInt8], at stamp: OperationStamp, into rows: inout [Row]
  ) {
    postpone(operation, at: stamp, into: &rows)
    scheduleReplay()
  }

  /// Postpones an operation until its protocol version is active.
  mutating func postpone(
    _ operation: [UInt8], at stamp: OperationStamp, into rows: inout [Row]
  ) {
    let (batch, index) = postponed.nextSlot
    let row = PostponedRow(batch: batch, index: index, stamp: stamp, operation: operation)
    rows.append(row.row)
    let isFull = index + 1 == PostponedOperations.batchMax
    postponed.nextSlot = isFull ? (batch + 1, 0) : (batch, index + 1)
  }

  /// Starts replaying the next batch if one is due, given that the first `operations` are
  /// persisted. The batch is then requested through `pendingLoad`.
  package mutating func beginReplay(stored operations: Int) -> Bool {
    guard postponed.firstBatch < postponed.due.before, operations >= postponed.due.stored,
      eviction.current == nil
    else { return false }
    precondition(
      work.readSnapshot == nil && loading.request == nil && postponed.replayStack == nil,
      "deferred operations resume within another one")
    postponed.replayStack = []
    loading.request = .postponed(part: postponed.firstBatch)
    return true
  }

  /// Continues the replay within `budget`; returns true when the batch is done.
  package mutating func replayPostponed(within budget: inout Int, into rows: inout [Row]) -> Bool {
    guard isReplaying else { return true }
    guard resume(within: &budget, into: &rows) else { return false }
    while let row = postponed.replayStack?.last {
      guard budget > 0 else { return false }
      postponed.replayStack?.removeLast()
      rows.append(row.removal)
      guard apply(row.operation, at: row.stamp, within: &budget, into: &rows) else {
        return false
      }
    }
    postponed.replayStack = nil
    return true
  }

  /// Accepts a batch read from storage.
  mutating func loadPostponed(_ batch: [PostponedOperation]) {
    postponed.replayStack = batch.map(\.row).sorted { $0.index > $1.index }
    postponed.firstBatch += 1
  }
}

struct PostponedRow: LiveRow {
  static var schema: TableSchema { LiveTables.postponedSchema }

  var batch: UInt32 = 0
  var index: UInt32 = 0
  var stamp = OperationStamp.none
  var operation: [UInt8] = []

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&batch, "part")
    columns.visit(&index, "place")
    columns.visit(&stamp)
    columns.visit(&operation, "operation")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    let queue = tables.postponed
    tables.postponed.firstBatch = queue.isEmpty ? batch : min(queue.firstBatch, batch)
    tables.postponed.nextSlot = (max(queue.nextSlot.part, batch + 1), 0)
  }
}
