internal import Primitives
internal import Records
internal import SwarmState

extension TableSchema {
  /// Returns the select list of all columns; `replacing` maps a column to an expression to select
  /// instead.
  func selection(_ alias: String = "", replacing: [String: String] = [:]) -> String {
    columns.map { replacing[$0.name] ?? alias + $0.name }.joined(separator: ", ")
  }
}

extension ColumnValue {
  static func id<Kind>(_ identifier: Identifier<Kind>) -> ColumnValue { .bytes(identifier.bytes) }
  static func int(_ number: some BinaryInteger) -> ColumnValue {
    .integer(Int64(truncatingIfNeeded: number))
  }
}

/// Typed access to results that have no row type: projections, aggregates and ledger accounts.
extension [ColumnValue] {
  func integer(_ column: Int) throws(RestoreError) -> Int64 {
    guard column < count, case .integer(let number) = self[column] else { throw badValue(column) }
    return number
  }

  func text(_ column: Int) throws(RestoreError) -> String {
    guard column < count, case .text(let text) = self[column] else { throw badValue(column) }
    return text
  }

  func bytes(_ column: Int) throws(RestoreError) -> [UInt8] {
    guard column < count, case .bytes(let bytes) = self[column] else { throw badValue(column) }
    return bytes
  }

  func identifier<Kind>(_ column: Int) throws(RestoreError) -> Identifier<Kind> {
    guard let identifier = Identifier<Kind>(try bytes(column)) else { throw badValue(column) }
    return identifier
  }

  func badValue(_ column: Int) -> RestoreError { RestoreError(0, .badValue(column: column)) }
}
