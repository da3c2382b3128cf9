internal import AnswerCore
package import Operations
internal import Primitives
package import Records
package import SwarmState

/// A reader of the ledger's rows and the live ones, which makes pages of rulings from them.
package struct RulingReader: RulingSource {
  package static let lateCode = ResultCode.closed.rawValue

  private let read: RowLookup.Reader
  private let readLive: (Row, TableSchema) throws -> Row?
  private let complete: (Row) throws -> Row?

  /// `live` returns the live row with a key, and `complete` an abridged row with its texts.
  package init(
    ledger: @escaping RowLookup.Reader, live: @escaping (Row, TableSchema) throws -> Row?,
    complete: @escaping (Row) throws -> Row? = { $0 }
  ) {
    read = ledger
    readLive = live
    self.complete = complete
  }

  /// Rules on the slots of rivals, and of the rows of `Ledger.refusedSchema` that complete those
  /// below `nextHeight`.
  package func page(refusals: [Row], rivals: [Rival], nextHeight: UInt64) throws -> ExpiryPage {
    try ExpiryPage(
      ruling: refusals.compactMap(Self.operation), rivals, nextHeight: nextHeight, from: self)
  }

  private static func operation(in refusal: Row) throws -> RefusedOperation? {
    let (stamp, bytes) = try Ledger.refused(FinalColumns(row: refusal))
    return SwarmOperation.validated(bytes).map { RefusedOperation($0, at: stamp) }
  }

  private static func code(in refusal: Row) throws -> UInt8 {
    UInt8(try FinalColumns(row: refusal).count(4, limit: 255))
  }

  /// Returns the stored live row with a key.
  package func liveRow(_ key: Row, of table: TableSchema) throws -> Row? {
    try readLive(key, table)
  }

  /// Returns the ledger's row with a key.
  package func finalRow(_ key: [ColumnValue], of table: TableSchema) throws -> Row? {
    try read(.prefix(table.number, key)).first
  }

  /// Returns a row with its texts.
  package func completed(_ row: Row) throws -> Row? { try complete(row) }

  /// Returns the code of a refused operation.
  package func refusal(of stamp: OperationStamp) throws -> UInt8? {
    try finalRow(stamp.positionColumns, of: Ledger.refusedSchema).map(Self.code)
  }

  /// Returns the refused operations on a question.
  package func refusals(on question: QuestionID) throws -> [RefusedOperation] {
    try read(RowLookup(Ledger.refusalIndexSchema, question)).compactMap { entry in
      try finalRow([entry[1], entry[2], entry[3]], of: Ledger.refusedSchema).flatMap(Self.operation)
    }
  }

  /// Whether a question's reveals have not ended.
  package func acceptsReveals(to question: QuestionID) throws -> Bool {
    let state = try read(RowLookup(Ledger.questionStateSchema, question)).first
    return try state.map(Ledger.lifecycle)?.acceptsReveals ?? false
  }
}
