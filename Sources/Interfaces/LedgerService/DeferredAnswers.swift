internal import ExecutionCore
internal import Operations
internal import Records
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// The order of the change feed for a reader who may not see concealed answers: the answers to a
/// question with respondents come just before its decision, which is written once, when it settles.
///
/// The order depends on the final rows alone, so every node continues a cursor. No row is lost, and
/// an open question holds back no other row.
struct DeferredAnswers {
  private static let answerTable = LiveTables.answerSchema.number
  static let decisionTable = Ledger.decisionSchema.number

  /// The cursor of the request.
  let start: ChangeCursor
  /// Whether the reader has asked for the decisions themselves.
  let includesDecisions: Bool
  let limit: Int

  /// Reorders a page that has the changes of both tables. `read` uses the page's snapshot.
  func arranged<Failure>(
    _ stored: ChangePage, reading read: ([FinalRowQuery]) throws(Failure) -> [[Row]]
  ) throws(Failure) -> ChangePage {
    let deferred = try questionsWithRespondents(in: stored, reading: read)
    // Once a reader has passed an answer, it must keep this order, whatever its token.
    let mark = start.deferredCount == nil && deferred.isEmpty ? nil : 0
    var page = stored
    page.changes = []
    page.next.deferredCount = stored.changes.isEmpty ? stored.next.deferredCount : mark
    for (position, row) in stored.changes where page.changes.count <= limit {
      var cursor = position
      cursor.deferredCount = mark
      if row.table == Self.answerTable, deferred.contains(row[0]), !Self.isErased(row) { continue }
      if row.table == Self.decisionTable, deferred.contains(row[0]) {
        page.changes += try answers(before: row, at: cursor, reading: read)
      }
      if row.table != Self.decisionTable || includesDecisions { page.changes.append((cursor, row)) }
    }
    page.truncate(to: limit)
    return page
  }

  private func questionsWithRespondents<Failure>(
    in page: ChangePage, reading read: ([FinalRowQuery]) throws(Failure) -> [[Row]]
  ) throws(Failure) -> Set<ColumnValue> {
    let rows = page.changes.map(\.value).filter {
      $0.table == Self.answerTable || $0.table == Self.decisionTable
    }
    let lookups = Set(rows.map { $0[0] }).map {
      FinalRowQuery.row(table: LiveTables.formSchema.number, key: [$0])
    }
    return Set(try read(lookups).joined().filter(Self.hasRespondents).map { $0[0] })
  }

  /// Returns the answers that precede a decision, except those that the reader has.
  private func answers<Failure>(
    before decision: Row, at cursor: ChangeCursor,
    reading read: ([FinalRowQuery]) throws(Failure) -> [[Row]]
  ) throws(Failure) -> [(cursor: ChangeCursor, value: Row)] {
    let lookup = FinalRowQuery.rows(
      table: Self.answerTable, prefix: [decision[0]], limit: OperationLimits.respondents.upperBound)
    let resumed = start.at(floor: cursor.floor)
    let readCount = resumed.position == cursor.position ? resumed.deferredCount ?? 0 : 0
    return try read([lookup])[0].enumerated().dropFirst(readCount).map { index, answer in
      var cursor = cursor
      cursor.deferredCount = index + 1
      return (cursor, answer)
    }
  }

  private static func hasRespondents(_ form: Row) -> Bool {
    // Terms that cannot be read only delay their answers.
    guard let terms = try? LiveTables.terms(among: [form]) else { return true }
    return !terms.respondents.isEmpty
  }

  /// An erasure changes an answer after its decision, so the row must come at its own place.
  private static func isErased(_ answer: Row) -> Bool {
    // Rendering reports a row that cannot be read.
    (try? AnswerRow(columns: answer.values))?.posting.erasure != nil
  }
}
