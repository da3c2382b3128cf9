package import Primitives
package import Records
internal import SwarmState

/// A read of the ledger's stored rows, before a block is executed.
package enum RowLookup: Hashable, Sendable {
  /// Returns the current rows that match, in any order.
  package typealias Reader = (RowLookup) throws -> [Row]

  /// The rows of a table whose key starts with some columns.
  case prefix(UInt16, [ColumnValue])
  /// The operations on a memory, in any space.
  case facts(MemoryID)

  /// The rows of a table whose key starts with an identifier.
  package init<Kind>(_ table: TableSchema, _ id: Identifier<Kind>) {
    self = .prefix(table.number, [.bytes(id.bytes)])
  }

  /// The row of a table that has the key of `row`.
  package init(_ table: TableSchema, keyOf row: Row) {
    self = .prefix(table.number, (0..<table.keyColumnCount).map { row[$0] })
  }

  /// Returns a reader of rows in memory. O(rows).
  package static func reader(of rows: [Row]) -> (RowLookup) -> [Row] {
    let byPrefix = Dictionary(grouping: rows) { $0.encoded[..<$0.field(0).end] }
    let byMemory = Dictionary(
      grouping: rows.filter { $0.table == LiveTables.memoryFactSchema.number }
    ) { $0[MemoryTombstone.factColumn] }
    return { lookup in
      switch lookup {
      case .facts(let memory): return byMemory[.bytes(memory.bytes)] ?? []
      case .prefix(let table, let key):
        let start = Row.encoded(table: table, key)
        return byPrefix[Row.encoded(table: table, [key[0]])[...]]?.filter {
          $0.encoded.starts(with: start)
        } ?? []
      }
    }
  }
}
