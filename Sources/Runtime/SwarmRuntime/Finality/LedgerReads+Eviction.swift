internal import ExecutionCore
internal import LedgerStorage
internal import Primitives
internal import Records
internal import Wire

extension LedgerReads {
  /// Returns the rows of a question's answers and their stakes.
  func rows(of question: QuestionID) throws(LedgerError) -> [Row] {
    var rows: [Row] = []
    for table in Ledger.evictableTables {
      rows += try self.rows(table: table, beginningWith: .bytes(question.bytes))
    }
    return rows
  }

  /// Encodes the metadata in which a commit records how many rows the next startup must load.
  static func expectedRowCount(
    _ count: Int, at height: UInt64
  ) -> (name: String, bytes: [UInt8]?) {
    var writer = WireWriter()
    writer.write(height)
    writer.write(UInt64(count))
    return ("rows.wanted", writer.bytes)
  }
}
