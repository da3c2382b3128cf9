internal import BFTCore
internal import Configuration
internal import SwarmQueries
internal import ControlCore
internal import Primitives
internal import Records
internal import Reactor
internal import Operations
internal import SwarmState
internal import ExecutionCore
internal import LedgerStorage
internal import NodeCore

/// A node's part in retention: it votes for the swarm's setting, proposes due questions in its
/// turn, and has its live tables follow the ledger's tombstones.
struct RetentionDuties {
  var timer: TimerToken?
  fileprivate var isProposing = false
  fileprivate var isFollowing = false
  /// The change up to which no question is waiting to become due, and when to scan from the start
  /// for those that were passed over.
  fileprivate var scan: (cursor: ChangeCursor?, restart: Instant) = (nil, .origin)
  /// The last tombstone or base that the live tables were given.
  fileprivate var followed: ChangeCursor?
}

extension SwarmHost {
  /// Does what is due, and schedules the next call.
  func tendRetention() {
    let isActive = settings[.retentionSeconds] > 0 || isExpiryBehind
    retention.timer = loop.schedule(at: loop.now() + (isActive ? 100_000_000 : 1_000_000_000)) {
      [weak self] in self?.tendRetention()
    }
    guard isRunning, protocolVersion >= RetentionOperation.protocolVersion else { return }
    followExpiry()
    let (own, seconds) = (configuration.node, settings[.retentionSeconds])
    let vote = finality.summary.retention.votes[own] ?? 0
    // A node that is catching up may have an outdated setting.
    guard seconds > 0 || vote > 0, !retention.isProposing, node.catchUp.isCaughtUp,
      finalityHindrance == nil,
      let validators = ask({ $0.finality?.engine.validators }), validators.index(of: own) != nil
    else { return }
    guard vote == seconds else { return propose(.vote(seconds: seconds)) }
    let agreed = finality.summary.retention.seconds(among: validators)
    // By turns of a second, so that no validator can withhold expiry.
    guard agreed > 0, validators.members[Int(wallMilliseconds / 1_000) % validators.count] == own
    else { return }
    findDueQuestions(after: max(seconds, agreed))
  }

  private func propose(_ operation: RetentionOperation) {
    retention.isProposing = true
    submit([.retention(operation)], level: .final, deadlineMilliseconds: 30_000) { [weak self] _ in
      self?.retention.isProposing = false
    }
  }

  private func findDueQuestions(after seconds: UInt64) {
    let (state, cursor) = (
      finality.summary.retention, retention.scan.cursor ?? ChangeCursor(on: setup.chain)
    )
    // Whole seconds, so that a turn makes one proposal unless there is a backlog.
    let time = wallMilliseconds / 1_000 * 1_000
    retention.isProposing = true
    readLedger { reads throws(LedgerError) in
      try reads.dueQuestions(after: cursor, by: state) { state.isDue($0, after: seconds, at: time) }
    } end: { host, result in
      host.retention.isProposing = false
      guard case .success(let found) = result else { return }
      guard found.due.isEmpty else { return host.propose(.expire(found.due)) }
      host.retention.scan.cursor = found.next
      guard found.next == cursor, host.retention.scan.restart <= host.now else { return }
      host.retention.scan = (nil, host.now + .seconds(min(seconds / 16, 3_600)))
    }
  }

  private var isExpiryBehind: Bool {
    let last = finality.summary.retention.lastExpiryHeight
    return last > 0 && last >= ask { $0.tables.nextExpiryHeight }
  }

  private func followExpiry() {
    guard isExpiryBehind, !retention.isFollowing, !ask({ $0.isExpiring }), !isStorageLoaded else {
      return
    }
    let cursor =
      retention.followed ?? ChangeCursor(on: setup.chain, from: ask { $0.tables.nextExpiryHeight })
    retention.isFollowing = true
    readLedger { reads throws(LedgerError) in
      try reads.expiry(after: cursor)
    } end: { host, result in
      host.retention.isFollowing = false
      guard case .success(let found) = result,
        found.height <= host.stores?.snapshots.heldHeight ?? .max
      else { return }
      host.retention.followed = found.next
      host.step(.expired(found.page))
    }
  }

  /// The registered exporters that have used up half of the retention period.
  var exporterLag: String? {
    let (seconds, state) = (settings[.retentionSeconds], finality.summary.retention)
    let late = state.exporters.entries.filter {
      seconds > 0 && $0.value.completeMilliseconds + 500 * seconds < wallMilliseconds
    }
    return late.isEmpty
      ? nil
      : late.map { name, exporter in
        "exporter \(name) has nothing after"
          + " \(CalendarTime.text(milliseconds: exporter.completeMilliseconds))"
          + (exporter.height < state.height ? ", and retention has overtaken it" : "")
      }.joined(separator: "; ")
  }
}

extension LedgerReads {
  /// Scans some questions in the order of their last change, up to the first that is too young.
  fileprivate func dueQuestions(
    after cursor: ChangeCursor, by state: Retention,
    _ isDue: ((height: UInt64, milliseconds: UInt64)) -> Bool
  ) throws(LedgerError) -> (due: [QuestionID], next: ChangeCursor) {
    var (due, next) = ([QuestionID](), cursor)
    for limit in [8, RetentionOperation.questionsMax - 8] {
      for (position, row) in try changes(
        after: next, in: [Ledger.questionStateSchema.number], limit: limit
      ).changes {
        let rows = try rows(for: Ledger.ageSchemas.map { .row(table: $0.number, key: [row[0]]) })
        // Execution reports rows that it cannot decode.
        if let change = try? state.lastChange(rows.flatMap(\.self)),
          let question: QuestionID = try? row.identifier(0)
        {
          // At the floor the order is that of the keys.
          if isDue(change) {
            due.append(question)
          } else if position.height > position.floor {
            return (due, next)
          }
        }
        next = position
      }
    }
    return (due, next)
  }

  /// The next tombstones and bases, at most those of one block, and their height.
  fileprivate func expiry(after cursor: ChangeCursor) throws(LedgerError) -> (
    page: ExpiryPage, next: ChangeCursor, height: UInt64
  ) {
    var page = try changes(
      after: cursor, in: ExpiryPage.tables, limit: cursor.height > floor() ? 8_192 : 256)
    let first = page.changes.first?.cursor
    page.truncate(to: page.changes.count { $0.cursor.height == first?.height })
    do {
      return (
        try ExpiryPage(page.changes.map(\.value), nextHeight: page.next.height), page.next,
        first.map { max($0.height, $0.floor) } ?? 0
      )
    } catch {
      preconditionFailure("a row has its digest and cannot be decoded: \(error)")
    }
  }
}
