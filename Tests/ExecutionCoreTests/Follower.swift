import ExecutionCore
import Primitives
import Records
import SwarmState

/// Live tables with their storage, which follow a ledger's rulings as a node's do.
struct Follower {
  private(set) var tables = LiveTables()
  private(set) var storage = LiveRows()
  private var rowsHash: [UInt8] = []

  /// Creates the tables of a node that has applied some bundles.
  init(applying bundles: [SignedBundle] = []) throws {
    tables.followsLedger = true
    for bundle in bundles { try apply(bundle) }
  }

  /// Creates the tables of a node that joins from a snapshot.
  init(joining history: History) throws {
    var restorer = StateRestorer(chain: History.chain, withLiveTables: true)
    let rows = history.stored.entries.map(\.value)
    for row in rows { try restorer.add(row) }
    var changes = rows.filter { Ledger.isLive($0.table) }
    tables = try restorer.finish(into: &changes).tables
    tables.followsLedger = true
    store(changes)
  }

  mutating func apply(_ bundle: SignedBundle) throws {
    var rows: [Row] = []
    try tables.apply(bundle, into: &rows, reading: storage)
    store(rows)
  }

  mutating func apply(_ page: ExpiryPage) throws {
    var rows: [Row] = []
    try tables.expire(page, into: &rows, reading: storage)
    store(rows)
  }

  /// Returns the rulings on the due rivals and on some rows of the ledger's table of refusals.
  func page(_ refusals: [Row], of history: History) throws -> ExpiryPage {
    let reader = RulingReader(
      ledger: RowLookup.reader(of: history.stored.entries.map(\.value)),
      live: { [storage] key, table in storage.rows[key.trieKey(table)] })
    return try reader.page(
      refusals: refusals, rivals: dueRivals(in: history), nextHeight: history.ledger.height + 1)
  }

  /// Applies the rulings on all refusals, and on rivals until none is due.
  mutating func follow(_ history: History) throws {
    try apply(page(history.rows(of: Ledger.refusedSchema), of: history))
    try followRivals(in: history)
  }

  mutating func followRivals(in history: History) throws {
    for _ in 0..<3 where !dueRivals(in: history).isEmpty { try apply(page([], of: history)) }
  }

  func dueRivals(in history: History) -> [Rival] {
    let cut = history.ledger.laneHeads.reduce(into: Frontier()) { $0[$1.lane] = $1.number }
    return tables.dueRivals(below: cut, history.ledger.summary.questions, limit: .max)
  }

  mutating func evict(_ question: QuestionID) {
    tables.evict(question)
    store([])
  }

  mutating func restart() throws {
    tables = try LiveTables(restoring: storage, rowsHash: rowsHash)
    tables.activate(.all)
    tables.followsLedger = true
  }

  private mutating func store(_ rows: [Row]) {
    var batch = StorageBatch(sequence: 1)
    batch.rows = rows
    tables.complete(&batch)
    if !batch.rows.isEmpty { rowsHash = batch.rowsHash }
    for row in batch.rows {
      guard let table = LiveTables.storedSchemas.first(where: { $0.number == row.table }) else {
        preconditionFailure("no table \(row.table)")
      }
      storage.rows[row.trieKey(table)] = row.isRemoval ? nil : row
    }
  }
}

/// The newest live row of each key.
struct LiveRows: RowSource {
  var rows = SortedMap<Digest, Row>()

  func rows(of table: TableSchema) -> [Row] {
    rows.entries.map(\.value).filter { $0.table == table.number }
  }

  func forEachRow(of table: TableSchema, _ body: (Row) throws -> Void) throws {
    try rows(of: table).forEach(body)
  }

  func forEachRow(
    of table: TableSchema, where first: ColumnValue, _ body: (Row) throws -> Void
  ) throws {
    try rows(of: table).filter { $0[0] == first }.forEach(body)
  }

  func firstColumns(of table: TableSchema, where second: ColumnValue) -> [ColumnValue] {
    rows(of: table).filter { $0[1] == second }.map { $0[0] }
  }
}
