internal import Primitives
package import Records

/// The marker that replaces all operations on a deleted or expired memory. Later ones are ignored,
/// so a late copy of its card cannot bring it back.
package struct MemoryTombstone: LiveRow, StoredRow, Hashable {
  package static let schema = TableSchema(
    of: MemoryTombstone.self, number: 143, name: "expired_memory", keyColumnCount: 2,
    residency: .cached, lifetime: .tombstone, hasAscendingRowIDs: true)
  /// The column of `LiveTables.memoryFactSchema` that has the memory.
  package static let factColumn = 5

  package private(set) var memory = MemoryID(high: 0, low: 0)
  package private(set) var space = SpaceID(high: 0, low: 0)
  /// The expiry time of its card, under which replicas have indexed the text.
  package private(set) var expiresMilliseconds: UInt64 = 0

  init() {}

  package init(_ memory: MemoryID, in space: SpaceID, expiresMilliseconds: UInt64 = 0) {
    self.memory = memory
    self.space = space
    self.expiresMilliseconds = expiresMilliseconds
  }

  package init(columns: [ColumnValue]) throws(RestoreError) { try self.init(stored: columns) }

  package var storedRow: Row { row }
  package var key: [ColumnValue] { [memory.column, space.column] }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&memory, "memory")
    columns.visit(&space, "space")
    columns.visit(&expiresMilliseconds, "expires")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    try tables.restoreStored(row, of: Self.schema)
  }
}

extension LiveTables {
  func hasTombstone(_ memory: MemoryTombstone) -> Bool {
    totals.memoryTombstones > 0 && storedRow(memory.row, of: MemoryTombstone.schema) != nil
  }
}
