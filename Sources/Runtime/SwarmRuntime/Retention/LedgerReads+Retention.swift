internal import ExecutionCore
internal import LedgerStorage
internal import Operations
internal import Primitives
internal import Records
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// A page of a scan for questions to expire.
struct DueQuestions {
  var questions: [QuestionID] = []
  var next: ChangeCursor
}

/// A page of a scan for rows to purge.
struct DueRows {
  let operations: [RetentionOperation]
  /// The position before the first proposed row, in case the block has no room for it.
  let next: ChangeCursor
  let isAtEnd: Bool
}

extension LedgerReader {
  /// Like `snapshot`, for a `body` that throws any error.
  func read<Value: Sendable>(_ body: @Sendable (LedgerReads) throws -> Value) throws -> Value {
    try snapshot { reads throws(LedgerError) in Result { try body(reads) } }.get()
  }
}

/// The scans of `RetentionDriver`, which run on reader threads.
extension LedgerReads {
  /// The size of a scan's first read. It is small because most scans find nothing due.
  private static let probeRows = 8
  private static let purgePageRows = 1_024
  /// The limit on the pages of questions that a request counts.
  private static let countedPagesMax = 16

  /// Scans a page of questions in order of last change, up to the first that is not yet due.
  func dueQuestions(
    after cursor: ChangeCursor, by state: Retention,
    _ isDue: ((height: UInt64, milliseconds: UInt64)) -> Bool
  ) throws(LedgerError) -> DueQuestions {
    var due = DueQuestions(next: cursor)
    for limit in [Self.probeRows, RetentionOperation.questionsMax - Self.probeRows] {
      let page = try changes(after: due.next, in: [Ledger.questionStateSchema.number], limit: limit)
      for (position, row) in page.changes {
        let rows = try rows(for: Ledger.ageSchemas.map { .row(table: $0.number, key: [row[0]]) })
        // Execution reports rows that it cannot decode.
        if let change = try? state.lastChange(rows.flatMap(\.self)),
          let question: QuestionID = try? row.identifier(0)
        {
          // At the floor, changes are in key order.
          if isDue(change) {
            due.questions.append(question)
          } else if position.height > position.floor {
            return due
          }
        }
        due.next = position
      }
    }
    return due
  }

  /// Counts the questions that last changed up to a time, and dates the start of the chain.
  func history(upToMilliseconds cutoff: UInt64, of head: LedgerHead, by state: Retention)
    throws(LedgerError) -> OldHistory
  {
    var history = OldHistory()
    history.exporters = state.exporters.entries.map(\.key)
    let first = try blocks(from: 1, count: 1).first { $0.block.header.height == 1 }
    let isStartUnknown = head.base != nil || (first == nil && head.executedHeight > 0)
    history.hasBlocks = isStartUnknown || first.map { $0.block.header.timestamp <= cutoff } ?? false
    var cursor = ChangeCursor(on: head.chain)
    for _ in 0..<Self.countedPagesMax {
      let page = try dueQuestions(after: cursor, by: state) { $0.milliseconds <= cutoff }
      history.questionCount += page.questions.count
      if page.next == cursor { return history }
      cursor = page.next
    }
    history.isCountExact = false
    return history
  }

  /// Scans a page of rows in order of last change, up to the first that is not yet due.
  func dueRows(
    in table: TableSchema, after cursor: ChangeCursor, below heldHeight: UInt64,
    by plan: consuming PurgePlan
  ) throws -> DueRows {
    var keys: [[UInt8]] = []
    var next = cursor
    var last = cursor
    var isAtEnd = false
    for limit in [Self.probeRows, Self.purgePageRows - Self.probeRows] where !isAtEnd {
      let page = try changes(after: last, in: [table.number], limit: limit).changes
      for (position, row) in page where !isAtEnd && !plan.isFull {
        let height = try max(position.height, position.floor, outcomeHeight(of: row))
        let verdict = height < heldHeight ? try plan.add(row, changedAt: height, read) : .tooRecent
        // At the floor, changes are in key order.
        isAtEnd = verdict == .tooRecent && position.height > position.floor
        if verdict == .purged { keys.append(Row(removing: row, from: table).encoded) }
        if keys.isEmpty, !isAtEnd { next = position }
        last = position
      }
      if page.count < limit { isAtEnd = true }
    }
    let height = max(plan.retentionHeight, 1) - 1
    let operations = stride(from: 0, to: keys.count, by: RetentionOperation.keysMax).map {
      RetentionOperation.purge(
        Array(keys[$0...].prefix(RetentionOperation.keysMax)), height: height)
    }
    return DueRows(operations: operations, next: next, isAtEnd: isAtEnd)
  }

  /// Returns the next page of tombstones and bases, with the height of its last block. It has whole
  /// blocks, and more than one only up to `limit`.
  func expiry(after cursor: ChangeCursor, upTo limit: UInt64) throws(LedgerError) -> (
    page: ExpiryPage, next: ChangeCursor, height: UInt64
  ) {
    var page = try changes(
      after: cursor, in: ExpiryPage.tables, limit: cursor.height > floor() ? 8_192 : 256)
    let firstHeight = page.changes.first?.cursor.height ?? 0
    let preferredHeight = page.changes.prefix(256).last?.cursor.height ?? 0
    let completeHeight = max(page.next.height, 1) - 1
    let lastHeight = max(firstHeight, min(limit, preferredHeight, completeHeight))
    page.truncate(to: page.changes.count { $0.cursor.height <= lastHeight })
    do {
      let removals = try ExpiryPage(page.changes.map(\.value), nextHeight: page.next.height)
      let height = page.changes.last.map { max($0.cursor.height, $0.cursor.floor) } ?? 0
      return (removals, page.next, height)
    } catch {
      preconditionFailure("a row has its digest and cannot be decoded: \(error)")
    }
  }

  /// The height at which the consultation of an index entry was last exported; 0 for other rows.
  private func outcomeHeight(of row: Row) throws(LedgerError) -> UInt64 {
    guard row.table == PanelTables.index.number else { return 0 }
    return try changeHeight(table: PanelTables.outcome.number, key: [row[3]])
  }
}
