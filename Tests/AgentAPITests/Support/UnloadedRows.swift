import ExecutionCore
import Primitives
import Records
import SwarmState

/// The stored rows from which a `TestNode` reads the questions that it has unloaded.
///
/// Safe: a `TestNode` has one thread.
final class UnloadedRows: QuestionStore, SettlementStore, @unchecked Sendable {
  private let database: StateDatabase
  var committedSequence: UInt64 = 0
  var ledgerRows: [Row] = []

  init(_ database: StateDatabase) { self.database = database }

  func question(_ question: QuestionID) -> StoredQuestion? {
    must { try database.question(question) }
  }

  func row(_ key: Row, of table: TableSchema) -> Row? {
    var found: Row?
    must {
      try database.forEachRow(of: table, where: key[0]) { row in
        if Row(removing: row, from: table).encoded == key.encoded { found = row }
      }
    }
    return found
  }

  func settlement(of question: QuestionID) -> QuestionSettlement? {
    let rows = Ledger.settlementSchemas.flatMap { table in
      ledgerRows.filter { $0.table == table.number && $0[0] == .bytes(question.bytes) }
    }
    return must { try Ledger.settlement(rows) }
  }
}
