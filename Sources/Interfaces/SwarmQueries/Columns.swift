internal import Primitives
internal import Records
internal import SwarmState

extension TableSchema {
  /// The select list of all columns, with an expression in place of those that are not to be read.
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
    guard column < count, case .integer(let number) = self[column] else { throw bad(column) }
    return number
  }

  func text(_ column: Int) throws(RestoreError) -> String {
    guard column < count, case .text(let text) = self[column] else { throw bad(column) }
    return text
  }

  func bytes(_ column: Int) throws(RestoreError) -> [UInt8] {
    guard column < count, case .bytes(let bytes) = self[column] else { throw bad(column) }
    return bytes
  }

  func identifier<Kind>(_ column: Int) throws(RestoreError) -> Identifier<Kind> {
    guard let identifier = Identifier<Kind>(try bytes(column)) else { throw bad(column) }
    return identifier
  }

  func bad(_ column: Int) -> RestoreError { RestoreError(0, .badValue(column: column)) }
}
