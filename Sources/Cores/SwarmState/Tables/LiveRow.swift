internal import Primitives
internal import Records

/// A row of a live table as values.
///
/// Its columns are named once, in `visit`: the table's schema, the rows of facts and how stored
/// ones are read follow from that, and no two of these can part.
protocol LiveRow: Sendable {
  static var schema: TableSchema { get }

  /// The bytes to reserve for its encoding.
  var capacity: Int { get }

  init()

  /// Visits the columns in order, those of the key first.
  mutating func visit(_ columns: inout Columns)

  /// Puts the row into tables that are being loaded; `digest` is that of all its columns.
  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError)
}

extension LiveRow {
  /// The row as it is stored.
  var row: Row {
    var copy = self
    var columns = Columns(writing: RowBuilder(table: Self.schema.number, capacity: capacity))
    copy.visit(&columns)
    if Self.schema.isChecksummed { columns.builder?.appendChecksum() }
    guard let row = columns.builder?.row else { preconditionFailure("nothing was written") }
    return row
  }

  var capacity: Int { 160 }

  /// What takes the row with the same key out.
  var removal: Row {
    Row(removing: row, from: Self.schema)
  }

  /// Reads a stored row, refusing values that no row of ours has.
  init(_ row: Row) throws(RestoreError) {
    self.init()
    let (count, schema) = (row.columnCount, Self.schema)
    guard count == schema.columns.count else { throw Self.bad(count) }
    if schema.isChecksummed && !row.hasValidChecksum { throw Self.bad(count - 1) }
    var columns = Columns(.decode(row))
    visit(&columns)
    if let column = columns.fault { throw Self.bad(column) }
  }

  /// Decodes the values of all columns.
  init(stored: [ColumnValue]) throws(RestoreError) {
    self.init()
    guard stored.count == Self.schema.columns.count else { throw Self.bad(stored.count) }
    var columns = Columns(.read, stored)
    visit(&columns)
    if let column = columns.fault { throw Self.bad(column) }
  }

  static func restore(_ row: Row, into tables: inout LiveTables) throws(RestoreError) {
    try Self(row).restore(into: &tables, row.digest)
  }

  static var repeatedKey: RestoreError { RestoreError(schema.number, .repeatedKey) }

  /// Refuses the value of a column.
  private static func bad(_ column: Int) -> RestoreError {
    RestoreError(schema.number, .badValue(column: column))
  }

  /// Refuses a value that does not go with the others.
  static func bad(_ name: String) -> RestoreError {
    bad(schema.columns.prefix { $0.name != name }.count)
  }
}

extension TableSchema {
  /// Declares the table of rows of a type.
  init<Fact: LiveRow>(
    of _: Fact.Type, number: UInt16, name: String, keyColumnCount: Int,
    indexes: [[String]] = [], isSealed: Bool = false, isGrouped: Bool = false,
    archive: TableSchema? = nil
  ) {
    var blank = Fact()
    var columns = Columns(.declare)
    blank.visit(&columns)
    self.init(
      number: number, name: name,
      columns: columns.declared + (isSealed ? [Column("seal", .integer)] : []),
      keyColumnCount: keyColumnCount, indexes: indexes, isChecksummed: isSealed)
    self.isGrouped = isGrouped
    self.archive = archive?.number
  }
}
