internal import Operations
internal import Primitives
package import Records

/// An ask that the ledger accepted, and that the live tables replaced with a refused copy because
/// that has the smaller stamp (I16).
///
/// The copies of an ask that was retried at another node differ in a relative deadline. Judged by
/// the refused copy, answers that the ledger accepts would count nowhere.
package struct DisplacedAsk: Sendable {
  /// The ledger's list of the questions for which such a copy may win. `time` is that of the last
  /// block that refused one, or that accepted the ask after it.
  package static let schema = TableSchema(
    number: 159, name: "displaced_ask",
    columns: [.init("question", .bytes), .init("time", .integer)], keyColumnCount: 1,
    residency: .diskOnly, lifetime: .question)

  fileprivate let question: PreparedQuestion
  fileprivate let stamp: OperationStamp

  /// Reads the ask of a listed question; `nil` if the ledger has accepted none. `read` returns the
  /// ledger's row of a question in a table.
  init?(of id: QuestionID, read: (TableSchema, QuestionID) throws -> Row?) throws {
    guard let postingRow = try read(QuestionRow.schema, id) else { return nil }
    var accepted = try QuestionRow(postingRow)
    accepted.posting.terms = try read(LiveTables.formSchema, id).map {
      try LiveTables.terms(
        $0, policy: read(LiveTables.policySchema, id), labels: read(LiveTables.labelsSchema, id))
    }
    question = PreparedQuestion(accepted.posting, at: accepted.stamp)
    stamp = accepted.stamp
  }
}

/// The fields in which the copies of a retried ask differ.
package struct AskTimes: Sendable {
  package let created: HybridTime
  package let deadlineMilliseconds: UInt64

  package init(_ question: QuestionSummary) {
    created = question.stamp.time
    deadlineMilliseconds = question.deadlineMilliseconds
  }
}

extension LiveTables {
  /// The number of displaced asks that were reinstated since startup.
  package var reinstatedAskCount: Int { expiry.reinstatedAsks }

  /// Begins to apply a displaced ask as an operation of its own, which `resume` completes.
  mutating func reinstate(_ ask: DisplacedAsk, into rows: inout [Row]) {
    let id = ask.question.posting.question
    guard let current = question(id), current.stamp != ask.stamp else { return }
    totals.appliedOperations += 1
    expiry.reinstatedAsks += 1
    work.isStepwise = true
    changeFacts(of: id) { $0.store(ask.question, at: $0.lanes.compact(ask.stamp), into: &rows) }
    work.isStepwise = false
  }
}
