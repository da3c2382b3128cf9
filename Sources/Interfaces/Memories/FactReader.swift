internal import Primitives
package import Records
package import SwarmState

/// Runs a query over the live tables, given its SQL, parameters and row limit.
package typealias RowReading = (String, [ColumnValue], Int) throws -> [[ColumnValue]]

/// Reads facts, the stored operations on memories and spaces, from the live tables.
///
/// These tables replace no row and reuse no ID, so IDs are in insertion order and a caller can read
/// incrementally from the last row it has seen.
package struct FactReader {
  /// A fact with its row ID.
  package typealias FactRow = (row: Int64, fact: StoredFact)

  let rows: RowReading

  package init(rows: @escaping RowReading) { self.rows = rows }

  /// Returns the facts of a table after `row`.
  package func facts(in table: TableSchema, after row: Int64, limit: Int) throws -> [FactRow] {
    try read(table, "rowid > ? ORDER BY rowid", [.integer(row)], limit: limit)
  }

  /// Returns the memory fact in `row`, if there is one.
  func fact(at row: Int64) throws -> [FactRow] {
    try read(LiveTables.memoryFactSchema, "rowid = ?", [.integer(row)], limit: 1)
  }

  /// Returns a space's memory facts, newest first, starting at `row`.
  func latestFacts(of space: SpaceID, from row: Int64?, limit: Int) throws -> [FactRow] {
    let table = LiveTables.memoryFactSchema
    let names = table.columns[1..<table.keyColumnCount].map(\.name)
    let key = names.joined(separator: ", ")
    let from =
      row == nil ? "" : "AND (\(key)) <= (SELECT \(key) FROM \(table.name) WHERE rowid = ?)"
    let values = [ColumnValue.bytes(space.bytes)] + (row.map { [.integer($0)] } ?? [])
    let order = names.map { "\($0) DESC" }.joined(separator: ", ")
    return try read(table, "space = ? \(from) ORDER BY \(order)", values, limit: limit)
  }

  /// Returns the next page of a space's memory facts, in key order.
  package func facts(of space: SpaceID, afterRow row: Int64?, limit: Int) throws -> [FactRow] {
    let table = LiveTables.memoryFactSchema
    let key = table.columns[1..<table.keyColumnCount].map(\.name).joined(separator: ", ")
    let after =
      row == nil ? "" : "AND (\(key)) > (SELECT \(key) FROM \(table.name) WHERE rowid = ?)"
    let values = [ColumnValue.bytes(space.bytes)] + (row.map { [.integer($0)] } ?? [])
    return try read(table, "space = ? \(after) ORDER BY \(key)", values, limit: limit)
  }

  /// Returns the facts about the space itself.
  func facts(about space: SpaceID) throws -> [FactRow] {
    try read(LiveTables.spaceFactSchema, "space = ?", [.bytes(space.bytes)], limit: .max)
  }

  /// Returns the facts about a memory, in any space.
  func facts(about memory: MemoryID, limit: Int) throws -> [FactRow] {
    try read(LiveTables.memoryFactSchema, "memory = ?", [.bytes(memory.bytes)], limit: limit)
  }

  /// Returns the facts about a memory, without its uses, links, observations and supporters
  /// (operations 15 to 17, 23 and 52), of which there can be any number.
  package func lifecycle(of memory: MemoryID) throws -> [FactRow] {
    try read(
      LiveTables.memoryFactSchema,
      "memory = ? AND substr(operation, 1, 1) NOT IN (x'0f', x'10', x'11', x'17', x'34')",
      [.bytes(memory.bytes)], limit: .max)
  }

  /// Returns every memory of a space that has at least one fact.
  func memories(in space: SpaceID) throws -> [MemoryID] {
    let sql = "SELECT DISTINCT +memory FROM \(LiveTables.memoryFactSchema.name) WHERE space = ?"
    return try rows(sql, [.bytes(space.bytes)], .max).compactMap { row in
      if case .bytes(let name) = row[0] { MemoryID(name) } else { nil }
    }
  }

  /// Returns the tombstones after `row`.
  func tombstones(after row: Int64, limit: Int) throws -> [(row: Int64, tombstone: MemoryTombstone)]
  {
    let sql = "SELECT rowid, * FROM \(MemoryTombstone.schema.name) WHERE rowid > ? ORDER BY rowid"
    return try rows(sql, [.integer(row)], limit).map { row in
      guard case .integer(let number) = row[0] else { preconditionFailure("a row ID of \(row[0])") }
      return (number, try MemoryTombstone(columns: Array(row.dropFirst())))
    }
  }

  /// Whether retention has removed a memory with this ID, in one space or in any.
  package func hasTombstone(_ memory: MemoryID, in space: SpaceID? = nil) throws -> Bool {
    try !rows(
      "SELECT 1 FROM \(MemoryTombstone.schema.name) WHERE memory = ? AND space = ifnull(?, space)",
      [.bytes(memory.bytes), space.map { .bytes($0.bytes) } ?? .null], 1
    ).isEmpty
  }

  /// Returns a table's last row ID, or 0 if it is empty.
  func lastRow(of table: TableSchema) throws -> Int64 {
    let found = try rows("SELECT max(rowid) FROM \(table.name)", [], 1)
    guard case .integer(let row)?? = found.first?.first else { return 0 }
    return row
  }

  private func read(
    _ table: TableSchema, _ condition: String, _ values: [ColumnValue], limit: Int
  ) throws -> [FactRow] {
    let sql = "SELECT rowid, * FROM \(table.name) WHERE \(condition)"
    return try rows(sql, values, limit).map { row in
      guard case .integer(let number) = row[0],
        let stored = Row(checking: Array(row.dropFirst()), of: table)
      else { throw RestoreError(table.number, .badValue(column: 0)) }
      return (number, try StoredFact(stored))
    }
  }
}
