internal import Crypto
package import Primitives
internal import Wire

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

/// A row of the live state that replaces the row with the same key, if any, or takes it out.
package struct Row: Hashable, Sendable {
  /// The number of the table.
  package let table: UInt16
  /// The values, one per column.
  package let values: [ColumnValue]
  /// The digest of the row: table and every value, each with its type.
  ///
  /// The bytes are the table's number and per value a type byte (0 null, 1 integer, 2 text, 3
  /// bytes) with eight little-endian bytes of two's complement, or a length and the bytes. Kept,
  /// because tables, tries and databases each want it.
  package let digest: Digest
  /// The bytes that `digest` is the hash of; kept, because the ledger's database stores them.
  package let encoded: [UInt8]

  /// Makes a row of `schema`; the values must fit its columns, and no key column may be null.
  package init(_ schema: TableSchema, _ values: [ColumnValue]) {
    precondition(
      values.count == schema.columns.count,
      "table \(schema.name) has \(schema.columns.count) columns, not \(values.count)")
    for (column, value) in zip(schema.columns, values) {
      precondition(
        value.fits(column.type), "column \(schema.name).\(column.name) does not take \(value)")
    }
    precondition(
      !values.prefix(schema.keyColumnCount).contains(.null), "table \(schema.name) has a null key")
    self.init(table: schema.number, values)
  }

  /// Makes a row of a sealed table of the values of all columns but the last.
  package init(sealing values: [ColumnValue], in schema: TableSchema) {
    precondition(schema.isSealed, "table \(schema.name) has no seals")
    self.init(schema, values + [Row.seal(table: schema.number, values[...])])
  }

  /// Whether the last value is the seal over the others.
  package var hasSeal: Bool { values.last == Row.seal(table: table, values.dropLast()) }

  private static func seal(table: UInt16, _ values: ArraySlice<ColumnValue>) -> ColumnValue {
    let digest = Blake2b.hash(encoded(table: table, values), .row)
    return .integer(Int64(bitPattern: digest.words.0))
  }

  private init(table: UInt16, _ values: [ColumnValue]) {
    self.table = table
    self.values = values
    encoded = Row.encoded(table: table, values[...])
    digest = Blake2b.hash(encoded, .row)
  }

  /// Takes out the row with a key: its other columns are left out.
  package init(removing key: [ColumnValue], from schema: TableSchema) {
    precondition(schema.isKey(key), "\(key) is no key of table \(schema.name)")
    table = schema.number
    values = key
    encoded = []
    digest = .zero
  }

  /// Whether the row with this key is to be taken out.
  package var isRemoval: Bool { encoded.isEmpty }

  /// Makes a row of values from outside; `nil` when they do not fit the columns of `schema`.
  package init?(checking values: [ColumnValue], of schema: TableSchema) {
    guard Row.fit(values, schema) else { return nil }
    self.init(table: schema.number, values)
  }

  /// Makes a row of the values that `encoded` holds, so that they need not be encoded to be hashed;
  /// `nil` when they do not fit the columns of `schema`. `digest` is that of `encoded`, when known.
  package init?(
    checking values: [ColumnValue], of schema: TableSchema, encoded: [UInt8], digest: Digest? = nil
  ) {
    guard Row.fit(values, schema) else { return nil }
    table = schema.number
    self.values = values
    self.encoded = encoded
    self.digest = digest ?? Blake2b.hash(encoded, .row)
  }

  private static func fit(_ values: [ColumnValue], _ schema: TableSchema) -> Bool {
    values.count == schema.columns.count
      && zip(schema.columns, values).allSatisfy { $1.fits($0.type) }
      && !values.prefix(schema.keyColumnCount).contains(.null)
  }

  /// About how much memory the row takes.
  var memoryByteCount: Int {
    values.reduce(64 + encoded.count) { sum, value in
      switch value {
      case .null, .integer: sum + 8
      case .text(let text): sum + text.utf8.count
      case .bytes(let bytes): sum + bytes.count
      }
    }
  }

  /// The digest of the row of a table with these values.
  package static func digest(table: UInt16, _ values: [ColumnValue]) -> Digest {
    Blake2b.hash(encoded(table: table, values[...]), .row)
  }

  /// A table's number and values in the form that is hashed.
  static func encoded(table: UInt16, _ values: ArraySlice<ColumnValue>) -> [UInt8] {
    let byteCount = values.reduce(2) { sum, value in
      switch value {
      case .null: sum + 1
      case .integer: sum + 9
      case .text(let text): sum + 1 + WireWriter.byteCount(ofBytes: text.utf8.count)
      case .bytes(let bytes): sum + 1 + WireWriter.byteCount(ofBytes: bytes.count)
      }
    }
    var writer = WireWriter(capacity: byteCount)
    writer.write(table)
    for value in values {
      switch value {
      case .null:
        writer.write(UInt8(0))
      case .integer(let number):
        writer.write(UInt8(1))
        writer.write(UInt64(bitPattern: number))
      case .text(let text):
        writer.write(UInt8(2))
        writer.writeText(text)
      case .bytes(let bytes):
        writer.write(UInt8(3))
        writer.writeBytes(bytes)
      }
    }
    return writer.bytes
  }
}
