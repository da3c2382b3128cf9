internal import Primitives
internal import Records

/// A row of a live table as values.
///
/// Its columns are named once, in `visit`: the table's schema, the rows of facts and how stored
/// ones are read follow from that, and no two of these can part.
protocol LiveRow: Sendable {
  static var schema: TableSchema { get }

  init()

  /// Visits the columns in order, those of the key first.
  mutating func visit(_ columns: inout Columns)

  /// Puts the row into tables that are being loaded; `digest` is that of all its columns.
  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError)
}

extension LiveRow {
  /// The row as it is stored.
  var row: Row {
    let schema = Self.schema
    return schema.isSealed ? Row(sealing: stored, in: schema) : Row(schema, stored)
  }

  /// What takes the row with the same key out.
  var removal: Row {
    Row(removing: Array(stored.prefix(Self.schema.keyColumnCount)), from: Self.schema)
  }

  private var stored: [ColumnValue] {
    var copy = self
    var columns = Columns(.write)
    copy.visit(&columns)
    return columns.stored
  }

  /// Reads a stored row, refusing values that no row of ours has.
  init(_ row: Row) throws(RestoreError) {
    // order: an array of columns, no hash table.
    let stored = row.values
    if Self.schema.isSealed && stored.count == Self.schema.columns.count && !row.hasSeal {
      throw Self.bad(stored.count - 1)
    }
    try self.init(stored: stored)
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
    indexes: [[String]] = [], isSealed: Bool = false
  ) {
    var blank = Fact()
    var columns = Columns(.declare)
    blank.visit(&columns)
    self.init(
      number: number, name: name,
      columns: columns.declared + (isSealed ? [Column("seal", .integer)] : []),
      keyColumnCount: keyColumnCount, indexes: indexes, isSealed: isSealed)
  }
}
