internal import Configuration
internal import ExecutionCore
internal import LedgerStorage
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import ServiceKit

/// Proposals: a validator scans the ledger for due questions, then for due rows of the purged
/// tables, and submits both together.
extension RetentionDriver {
  /// The positions of the scans.
  struct ProposalProgress {
    /// Whether a scan or a submission is running.
    fileprivate(set) var isInFlight = false
    fileprivate var questions = Scan()
    /// One for each table of `PurgePlan.schemas`.
    fileprivate var tables = PurgePlan.schemas.map { _ in Scan() }
  }

  /// A scan of a table in the order of last change.
  fileprivate struct Scan {
    /// The position up to which no row is waiting to become due; `nil` at the start.
    var cursor: ChangeCursor?
    /// The earliest time to start over, which finds the rows that were skipped.
    var restartAt = Instant.origin
  }

  func propose(_ operations: [RetentionOperation]) {
    guard !operations.isEmpty else { return }
    proposals.isInFlight = true
    swarm.submit(operations.map { .retention($0) }, level: .final, deadlineMilliseconds: 30_000) {
      [weak swarm] _ in
      swarm?.retention.proposals.isInFlight = false
    }
  }

  /// Proposes the questions that are older than `seconds`, and the rows that are due for purging.
  func proposeDueRows(after seconds: UInt64) {
    let state = finalState
    let cursor = proposals.questions.cursor ?? ChangeCursor(on: swarm.setup.chain)
    // Whole seconds, so that each slot makes one proposal unless there is a backlog.
    let time = clockMilliseconds / 1_000 * 1_000
    let heldHeight = heldHeight
    proposals.isInFlight = true
    swarm.readLedger { reads throws(LedgerError) in
      try reads.dueQuestions(after: cursor, by: state) {
        $0.height < heldHeight && state.isDue($0, after: seconds, at: time)
      }
    } end: { swarm, result in
      swarm.retention.proposals.isInFlight = false
      guard case .success(let page) = result else { return }
      swarm.retention.finishQuestionScan(page, from: cursor, periodSeconds: seconds)
    }
  }

  private func finishQuestionScan(
    _ page: DueQuestions, from cursor: ChangeCursor, periodSeconds: UInt64
  ) {
    guard page.questions.isEmpty else { return proposePurge(with: [.expire(page.questions)]) }
    proposePurge(with: [])
    proposals.questions.cursor = page.next
    guard page.next == cursor, proposals.questions.restartAt <= swarm.now else { return }
    proposals.questions = Scan(restartAt: swarm.now + .seconds(min(periodSeconds / 16, 3_600)))
  }

  /// Proposes the rows that are due for purging, together with other operations.
  private func proposePurge(with others: [RetentionOperation]) {
    guard let (seconds, time) = advancePurgeCutoff(), let ledger = swarm.stores?.reader else {
      return propose(others)
    }
    let state = finalState
    let heldHeight = heldHeight
    let cursors = proposals.tables.map { $0.cursor ?? ChangeCursor(on: swarm.setup.chain) }
    proposals.isInFlight = true
    swarm.read { _ in
      try ledger.read { reads in
        try zip(PurgePlan.schemas, cursors).map { table, cursor in
          try reads.dueRows(
            in: table, after: cursor, below: table == PanelTables.index ? heldHeight : .max,
            by: PurgePlan(state, seconds: seconds, at: time))
        }
      }
    } end: { swarm, result in
      swarm.retention.proposals.isInFlight = false
      guard case .success(let pages) = result else { return swarm.retention.propose(others) }
      swarm.retention.advanceTableScans(past: pages, periodSeconds: seconds)
      swarm.retention.propose(others + pages.flatMap(\.operations))
    }
  }

  private func advanceTableScans(past pages: [DueRows], periodSeconds: UInt64) {
    for (index, page) in pages.enumerated() {
      proposals.tables[index].cursor = page.next
      guard page.isAtEnd, proposals.tables[index].restartAt <= swarm.now else { continue }
      proposals.tables[index] = Scan(
        restartAt: swarm.now + .seconds(min(periodSeconds / 4, 86_400)))
    }
  }
}
