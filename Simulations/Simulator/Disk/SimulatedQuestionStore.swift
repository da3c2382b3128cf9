internal import Primitives
internal import Records
internal import Operations
internal import SwarmState

/// The rows of questions on a running node's disk, for tables that evict them.
///
/// Safe: a simulation has one thread.
final class SimulatedQuestionStore: QuestionStore, @unchecked Sendable {
  private static let schemas = StoredQuestion.schemas + [LiveTables.questionTotalsSchema]
  private static let keyedSchemas = MirroredRow.schemas + [MemoryTombstone.schema]

  private(set) var committedSequence: UInt64 = 0
  /// The lookups that found a question.
  private(set) var hitCount = 0
  private var rows: [ColumnValue: [Row]] = [:]
  private var keyedRows: [Row: Row] = [:]

  init(_ disk: SimulatedDisk) {
    add((Self.schemas + Self.keyedSchemas).flatMap { disk.newestRows(of: $0) }, through: 0)
  }

  func add(_ changes: [Row], through sequence: UInt64) {
    committedSequence = sequence
    for row in changes {
      if let schema = Self.keyedSchemas.first(where: { $0.number == row.table }) {
        keyedRows[Row(removing: row, from: schema)] = row.isRemoval ? nil : row
      }
      guard let schema = Self.schemas.first(where: { $0.number == row.table }) else { continue }
      let last = schema.keyColumnCount - 1
      rows[row[0]]?.removeAll { $0.table == row.table && $0[last] == row[last] }
      if !row.isRemoval { rows[row[0], default: []].append(row) }
    }
  }

  func row(_ key: Row, of table: TableSchema) -> Row? { keyedRows[key] }

  func question(_ question: QuestionID) -> StoredQuestion? {
    guard let questionRows = rows[.bytes(question.bytes)] else { return nil }
    hitCount += 1
    do { return try StoredQuestion(question, questionRows) } catch {
      preconditionFailure("the rows of \(question) are invalid: \(error)")
    }
  }
}
