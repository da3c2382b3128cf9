internal import AnswerCore
internal import Operations
internal import Primitives
internal import Records

/// A value that can be stored in a column.
protocol ColumnCoded {
  static var columnType: ColumnType { get }
  /// The value as it is stored.
  var column: ColumnValue { get }
  /// Decodes a stored value; `nil` if it is invalid.
  init?(column: ColumnValue)
  /// Reads it from a row.
  init?(_ field: Row.Field, of row: Row)
  /// Appends the value to a row.
  func append(to row: inout RowBuilder?)
}

extension ColumnCoded {
  init?(_ field: Row.Field, of row: Row) { self.init(column: row.value(of: field)) }

  func append(to row: inout RowBuilder?) { row?.append(column) }
}

extension String: ColumnCoded {
  static var columnType: ColumnType { .text }
  var column: ColumnValue { .text(self) }
  init?(column: ColumnValue) {
    guard case .text(let text) = column else { return nil }
    self = text
  }
}

extension [UInt8]: ColumnCoded {
  static var columnType: ColumnType { .bytes }
  var column: ColumnValue { .bytes(self) }
  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column else { return nil }
    self = bytes
  }
}

extension Identifier: ColumnCoded {
  init?(_ field: Row.Field, of row: Row) {
    guard field.type == .bytes, field.content.count == 16 else { return nil }
    self.init(high: row.word(0, in: field), low: row.word(1, in: field))
  }

  static var columnType: ColumnType { .bytes }
  var column: ColumnValue { .bytes(bytes) }

  func append(to row: inout RowBuilder?) { row?.append(self) }
  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column else { return nil }
    self.init(bytes)
  }
}

extension Digest: ColumnCoded {
  init?(_ field: Row.Field, of row: Row) {
    guard field.type == .bytes, field.content.count == 32 else { return nil }
    self.init(
      words: row.word(0, in: field), row.word(1, in: field), row.word(2, in: field),
      row.word(3, in: field))
  }

  static var columnType: ColumnType { .bytes }
  var column: ColumnValue { .bytes(bytes) }

  func append(to row: inout RowBuilder?) { row?.append(self) }
  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column else { return nil }
    self.init(bytes)
  }
}

extension UInt8: ColumnCoded {}
extension UInt32: ColumnCoded {}
extension UInt64: ColumnCoded {}
extension Int64: ColumnCoded {}
extension Int: ColumnCoded {}

/// Unsigned 64-bit integers are stored by bit pattern.
extension ColumnCoded where Self: FixedWidthInteger {
  static var columnType: ColumnType { .integer }
  var column: ColumnValue { .integer(Int64(truncatingIfNeeded: self)) }
  init?(_ field: Row.Field, of row: Row) {
    guard field.type == .integer else { return nil }
    self.init(column: .integer(row.integer(in: field)))
  }
  init?(column: ColumnValue) {
    guard case .integer(let number) = column else { return nil }
    self.init(truncatingIfNeeded: number)
    if Int64(truncatingIfNeeded: self) != number { return nil }
  }
}

extension AnswerFormat.TypeCode: ColumnCoded {}
extension Capabilities: ColumnCoded {}
extension CollectionPolicy: ColumnCoded {}
extension MemberRole: ColumnCoded {}
extension QuestionCategory: ColumnCoded {}
extension QuestionMode: ColumnCoded {}
extension DebateMessageKind: ColumnCoded {}

/// Enums and option sets are stored as their raw values.
extension ColumnCoded where Self: RawRepresentable, RawValue: ColumnCoded {
  static var columnType: ColumnType { RawValue.columnType }
  var column: ColumnValue { rawValue.column }
  init?(column: ColumnValue) {
    guard let raw = RawValue(column: column) else { return nil }
    self.init(rawValue: raw)
  }
}
