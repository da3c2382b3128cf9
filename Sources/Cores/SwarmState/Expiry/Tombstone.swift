package import AnswerCore
package import Records
internal import Primitives
internal import Operations

/// The marker that replaces a question removed by retention.
package struct Tombstone: LiveRow, Hashable {
  static var schema: TableSchema { LiveTables.tombstoneSchema }

  package private(set) var question = QuestionID(high: 0, low: 0)
  /// The question's last phase.
  package private(set) var phase = QuestionPhase.closed
  /// The winning answer or ground truth; zeros for none.
  private var winner = AnswerKey(high: 0, low: 0)
  /// The time of the block that removed it.
  package private(set) var milliseconds: UInt64 = 0

  init() {}

  package init(of question: QuestionID, _ lifecycle: QuestionLifecycle?, at milliseconds: UInt64) {
    self.question = question
    phase = lifecycle?.phase ?? .closed
    self.milliseconds = milliseconds
    winner = lifecycle?.winner ?? winner
  }

  package init(decoding row: Row) throws(RestoreError) { try self.init(row) }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&phase, "phase")
    columns.visit(&winner, "winner")
    columns.visit(&milliseconds, "expired")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let index = Int(tables.index(of: question))
    guard tables.questions[index].tombstone == nil else { throw Self.repeatedKey }
    tables.questions[index].tombstone = self
    tables.totals.tombstones += 1
    tables.rowHash.replace(nil, with: digest)
  }
}

extension QuestionPhase: ColumnCoded {}

extension LiveTables {
  /// The tombstones of questions.
  package static let tombstoneSchema = TableSchema(
    of: Tombstone.self, number: 121, name: "expired_question", keyColumnCount: 1,
    residency: .unloadable, lifetime: .tombstone)

  /// The number of questions that have expired here.
  package var tombstoneCount: Int { totals.tombstones }

  /// The tombstone of a question, if it has expired here.
  package func tombstone(of question: QuestionID) -> Tombstone? {
    guard totals.tombstones > 0 else { return nil }
    guard let index = indexes.questions[question] else { return stored(question)?.tombstone }
    return questions[Int(index)].tombstone
  }

  /// Adds the tombstones of a snapshot, which the ledger's own tables never hold.
  package mutating func restore(_ tombstones: [Tombstone]) throws(RestoreError) {
    for tombstone in tombstones { try restore(tombstone.row) }
    restoration.isActive = false
  }
}
