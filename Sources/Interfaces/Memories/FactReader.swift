internal import Primitives
package import Records
package import SwarmState

/// Runs a query over the rows of the live state: its text, its parameters, and how many rows to
/// read at most.
package typealias RowReading = (String, [ColumnValue], Int) throws -> [[ColumnValue]]

/// Reads what the live tables keep about memories.
///
/// Rows of these tables are never replaced, so they stand in the order in which they came: whoever
/// knows the last row it has seen reads only what is new.
package struct FactReader {
  /// A fact with the number of its row.
  package typealias Found = (row: Int64, fact: StoredFact)

  let rows: RowReading

  /// Reads through a function that runs queries.
  package init(rows: @escaping RowReading) { self.rows = rows }

  /// The next facts of a table behind a row.
  package func facts(in table: TableSchema, after row: Int64, limit: Int) throws -> [Found] {
    try read(table, "rowid > ? ORDER BY rowid", [.integer(row)], limit: limit)
  }

  /// The fact about a memory in a row, if there is one.
  func fact(at row: Int64) throws -> [Found] {
    try read(LiveTables.memoryFactSchema, "rowid = ?", [.integer(row)], limit: 1)
  }

  /// The facts about the memories of a space from that in a row on, the latest first.
  func latestFacts(of space: SpaceID, from row: Int64?, limit: Int) throws -> [Found] {
    let table = LiveTables.memoryFactSchema
    let names = table.columns[1..<table.keyColumnCount].map(\.name)
    let key = names.joined(separator: ", ")
    let from =
      row == nil ? "" : "AND (\(key)) <= (SELECT \(key) FROM \(table.name) WHERE rowid = ?)"
    let values = [ColumnValue.bytes(space.bytes)] + (row.map { [.integer($0)] } ?? [])
    let order = names.map { "\($0) DESC" }.joined(separator: ", ")
    return try read(table, "space = ? \(from) ORDER BY \(order)", values, limit: limit)
  }

  /// The next facts about the memories of a space, in the order of their keys.
  package func facts(of space: SpaceID, afterRow row: Int64?, limit: Int) throws -> [Found] {
    let table = LiveTables.memoryFactSchema
    let key = table.columns[1..<table.keyColumnCount].map(\.name).joined(separator: ", ")
    let after =
      row == nil ? "" : "AND (\(key)) > (SELECT \(key) FROM \(table.name) WHERE rowid = ?)"
    let values = [ColumnValue.bytes(space.bytes)] + (row.map { [.integer($0)] } ?? [])
    return try read(table, "space = ? \(after) ORDER BY \(key)", values, limit: limit)
  }

  /// What is said of a space as a whole.
  func facts(about space: SpaceID) throws -> [Found] {
    try read(LiveTables.spaceFactSchema, "space = ?", [.bytes(space.bytes)], limit: .max)
  }

  /// What is said of a memory, wherever it is.
  func facts(about memory: MemoryID, limit: Int) throws -> [Found] {
    try read(LiveTables.memoryFactSchema, "memory = ?", [.bytes(memory.bytes)], limit: limit)
  }

  /// What is said of a memory, without its uses, links, observations and supporters (operations 15
  /// to 17, 23 and 52), of which there can be any number.
  package func lifecycle(of memory: MemoryID) throws -> [Found] {
    try read(
      LiveTables.memoryFactSchema,
      "memory = ? AND substr(operation, 1, 1) NOT IN (x'0f', x'10', x'11', x'17', x'34')",
      [.bytes(memory.bytes)], limit: .max)
  }

  /// Every memory of a space of which something is said.
  func memories(in space: SpaceID) throws -> [MemoryID] {
    let sql = "SELECT DISTINCT +memory FROM \(LiveTables.memoryFactSchema.name) WHERE space = ?"
    return try rows(sql, [.bytes(space.bytes)], .max).compactMap { row in
      if case .bytes(let name) = row[0] { MemoryID(name) } else { nil }
    }
  }

  /// The last row of a table; 0 when it is empty.
  func lastRow(of table: TableSchema) throws -> Int64 {
    let found = try rows("SELECT max(rowid) FROM \(table.name)", [], 1)
    guard case .integer(let row)?? = found.first?.first else { return 0 }
    return row
  }

  private func read(
    _ table: TableSchema, _ condition: String, _ values: [ColumnValue], limit: Int
  ) throws -> [Found] {
    let sql = "SELECT rowid, * FROM \(table.name) WHERE \(condition)"
    return try rows(sql, values, limit).map { row in
      guard case .integer(let number) = row[0],
        let stored = Row(checking: Array(row.dropFirst()), of: table)
      else { throw RestoreError(table.number, .badValue(column: 0)) }
      return (number, try StoredFact(stored))
    }
  }
}
