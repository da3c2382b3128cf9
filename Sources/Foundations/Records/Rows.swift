/// The type of a column.
package enum ColumnType: Hashable, Sendable {
  /// A signed 64-bit integer.
  case integer
  /// Text in UTF-8.
  case text
  /// Bytes.
  case bytes
}

/// One value of a row.
///
/// Two texts are equal when their bytes are: Swift's own equality of strings calls composed and
/// decomposed letters equal, and their digests would still differ.
package enum ColumnValue: Sendable {
  /// No value.
  case null
  /// A signed 64-bit integer.
  case integer(Int64)
  /// Text in UTF-8.
  case text(String)
  /// Bytes.
  case bytes([UInt8])
}

extension ColumnValue: Hashable {
  package static func == (left: ColumnValue, right: ColumnValue) -> Bool {
    switch (left, right) {
    case (.null, .null): true
    case (.integer(let left), .integer(let right)): left == right
    case (.text(let left), .text(let right)): left.utf8.elementsEqual(right.utf8)
    case (.bytes(let left), .bytes(let right)): left == right
    case (.null, _), (.integer, _), (.text, _), (.bytes, _): false
    }
  }

  package func hash(into hasher: inout Hasher) {
    switch self {
    case .null: hasher.combine(0)
    case .integer(let value): hasher.combine(value)
    case .text(let value): hasher.combine(value)
    case .bytes(let value): hasher.combine(value)
    }
  }

  /// Whether a column of `type` may hold this value; null fits every type.
  package func fits(_ type: ColumnType) -> Bool {
    switch (self, type) {
    case (.null, _), (.integer, .integer), (.text, .text), (.bytes, .bytes): true
    case (.integer, _), (.text, _), (.bytes, _): false
    }
  }
}

/// A table of the live state: what storage creates and every row of it must fit.
package struct TableSchema: Hashable, Sendable {
  /// The number under which rows name their table; never reused.
  package let number: UInt16
  /// The name in SQL: lower-case letters and underscores.
  package let name: String
  /// The columns in order, key columns first.
  package let columns: [Column]
  /// How many of the first columns form the primary key.
  package let keyColumnCount: Int
  /// Secondary indexes: the columns of each, in order.
  package let indexes: [[String]]
  /// Whether the rows are a node's own: not under the hash over all rows, each of them has a seal
  /// over its other columns in the last one.
  package let isSealed: Bool
  /// The sealed table that keeps replaced rows of this one: the digest of each, and its encoding.
  package var archive: UInt16?
  /// Whether many rows share their first column and are written at about the same time.
  package var isGrouped = false

  /// A column's name and type.
  package struct Column: Hashable, Sendable {
    /// The name in SQL.
    package let name: String
    /// The type.
    package let type: ColumnType

    package init(_ name: String, _ type: ColumnType) {
      self.name = name
      self.type = type
    }
  }

  /// Whether values are a key of the table: as many, each of its column's type, none of them null.
  package func isKey(_ values: [ColumnValue]) -> Bool {
    values.count == keyColumnCount && !values.contains(.null)
      && zip(columns, values).allSatisfy { $1.fits($0.type) }
  }

  /// Declares a table.
  package init(
    number: UInt16, name: String, columns: [Column], keyColumnCount: Int,
    indexes: [[String]] = [], isSealed: Bool = false
  ) {
    precondition(
      keyColumnCount > 0 && keyColumnCount <= columns.count,
      "table \(name) of \(columns.count) columns has a key of \(keyColumnCount)")
    precondition(
      indexes.joined().allSatisfy { name in columns.contains { $0.name == name } },
      "table \(name) indexes a column that it lacks")
    self.number = number
    self.name = name
    self.columns = columns
    self.keyColumnCount = keyColumnCount
    self.indexes = indexes
    self.isSealed = isSealed
  }
}
