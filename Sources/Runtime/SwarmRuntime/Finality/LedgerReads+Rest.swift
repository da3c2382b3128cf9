internal import ExecutionCore
internal import LedgerStorage
internal import Primitives
internal import Records
internal import Wire

extension LedgerReads {
  /// The answers to a question, and what they stake.
  func rows(of question: QuestionID) throws(LedgerError) -> [Row] {
    var rows: [Row] = []
    for table in Ledger.evictableTables {
      rows += try self.rows(table: table, beginningWith: .bytes(question.bytes))
    }
    return rows
  }

  /// The value by which a commit of a height says how many rows the next start wants.
  static func rowsWanted(
    _ count: Int, at height: UInt64
  ) -> (name: String, bytes: [UInt8]?) {
    var writer = WireWriter()
    writer.write(height)
    writer.write(UInt64(count))
    return ("rows.wanted", writer.bytes)
  }
}
