package import Records

/// The rows of a write-behind buffer, searchable by key.
///
/// A lookup first indexes the new rows of its table, so writes that nobody reads cost nothing here.
/// The buffer's limits bound that work and the memory.
package struct BufferedRows: Sendable {
  /// The start of a row's encoding, up to the end of a column.
  private typealias Prefix = ArraySlice<UInt8>

  private struct Table {
    let keyColumnCount: Int
    /// The number of batches that `groups` reflects.
    var indexedCount = 0
    /// The newest row or removal of each key, by first column and then by key.
    var groups: [Prefix: [Prefix: Row]] = [:]

    mutating func insert(_ row: Row) {
      let first = row.encoded[..<row.field(0).end]
      let key = row.encoded[..<row.field(keyColumnCount - 1).end]
      groups[first, default: [:]][key] = row
    }
  }

  private let schemas: [TableSchema]
  private var batches: [[Row]] = []
  private var tables: [UInt16: Table] = [:]
  /// The number of batches removed so far.
  private(set) var removedCount = 0

  package init(tables: [TableSchema]) { schemas = tables }

  /// Adds rows and removals, each of which replaces earlier ones with its key.
  package mutating func append(_ batch: [Row]) { batches.append(batch) }

  /// Forgets the oldest batches, once they are committed.
  package mutating func removeFirst(_ count: Int) {
    batches.removeFirst(count)
    removedCount += count
    tables = [:]
  }

  /// Forgets every batch.
  package mutating func removeAll() { removeFirst(batches.count) }

  /// Returns the newest row or removal of each key in a range, in any order. O(1) amortized for a
  /// whole key, otherwise linear in the rows that share the first column, or the table.
  package mutating func rows(in range: KeyRange) -> [Row] {
    guard let table = indexed(range.table) else { return [] }
    guard let first = range.prefix.first else { return table.groups.values.flatMap(\.values) }
    guard let group = table.groups[Row.encoded(table: range.table, [first])[...]] else { return [] }
    let prefix = Row.encoded(table: range.table, range.prefix)
    if range.prefix.count == table.keyColumnCount { return group[prefix[...]].map { [$0] } ?? [] }
    return group.values.filter { $0.encoded.starts(with: prefix) }
  }

  /// Whether committing the buffer may change a range of `state.db`.
  mutating func affects(_ range: KeyRange) -> Bool {
    // A commit moves replaced rows into their table's archive, under the same first column.
    if let source = schemas.first(where: { $0.archive == range.table }),
      affects(KeyRange(source, Array(range.prefix.prefix(1))))
    {
      return true
    }
    guard range.prefix.isEmpty else { return !rows(in: range).isEmpty }
    return batches.joined().contains { $0.table == range.table }
  }

  /// Returns the current index of a table; `nil` for an unknown table, which has no rows.
  private mutating func indexed(_ number: UInt16) -> Table? {
    // Taken out of the dictionary, so that it is updated in place.
    guard var table = tables.removeValue(forKey: number) ?? emptyTable(number) else { return nil }
    for row in batches[table.indexedCount...].joined() where row.table == number {
      table.insert(row)
    }
    table.indexedCount = batches.count
    tables[number] = table
    return table
  }

  private func emptyTable(_ number: UInt16) -> Table? {
    schemas.first { $0.number == number }.map { Table(keyColumnCount: $0.keyColumnCount) }
  }
}
