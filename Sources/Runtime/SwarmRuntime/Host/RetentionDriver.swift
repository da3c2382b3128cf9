internal import BFTCore
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import ExecutionCore
internal import LedgerStorage
internal import NodeCore
internal import Operations
internal import Platform
internal import Primitives
internal import Reactor
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState
internal import Telemetry

/// A node's state for retention: it votes for the swarm's setting, proposes due questions in
/// rotation, and applies the ledger's tombstones to its live tables.
struct RetentionDriver {
  var timer: TimerToken?
  fileprivate var safeguard = ExpiryGuard()
  fileprivate var hasStarted = false
  var isProposing = false
  var isApplyingExpiry = false
  var purge = PurgeDriver()
  /// The cursor up to which no question is waiting to become due, and the time to rescan from the
  /// start for skipped questions.
  fileprivate var scan: (cursor: ChangeCursor?, restart: Instant) = (nil, .origin)
  /// The position of the last tombstone or track record base applied to the live tables.
  fileprivate var appliedCursor: ChangeCursor?
}

extension SwarmHost {
  /// Runs the retention work that is due and schedules the next tick.
  func tickRetention() {
    let isActive = retentionSeconds > 0 || isExpiryBehind || areRequestsBehind
    retention.timer = loop.schedule(at: loop.now() + (isActive ? 100_000_000 : 1_000_000_000)) {
      [weak self] in BackgroundJob.expiry.hold { self?.tickRetention() }
    }
    // A lost ledger is at the first protocol version.
    if isRunning { rejoinIfBlocksArePruned() }
    guard isRunning, protocolVersion >= RetentionOperation.protocolVersion else { return }
    retention.purge.prefersRequests.toggle()
    if retention.purge.prefersRequests || !isExpiryBehind { reconcileRequests() }
    applyExpiry()
    updateSafeguard()
    pruneBlocks()
    let (localNode, seconds) = (configuration.node, retentionSeconds)
    let vote = finality.summary.retention.votes[localNode] ?? 0
    // A node that is catching up may have an outdated setting.
    guard seconds > 0 || vote > 0, !retention.isProposing, node.catchUp.isCaughtUp,
      finalityBlocker == nil,
      let validators = withMachine({ $0.finality?.engine.validators }),
      validators.index(of: localNode) != nil
    else { return }
    let coversAll =
      seconds > 0 && settings.isOn(.retentionScope)
      && protocolVersion >= RetentionOperation.purgeVersion
    guard vote == seconds, coversAll == (finality.summary.retention.purgeVotes[localNode] != nil)
    else {
      return propose([.vote(seconds: seconds, coversAll: coversAll)])
    }
    let agreedSeconds = finality.summary.retention.seconds(among: validators)
    // The proposer rotates every second, so that no validator can withhold expiry.
    guard agreedSeconds > 0, !isExpiryPaused,
      validators.members[Int(wallMilliseconds / 1_000) % validators.count] == localNode
    else { return }
    findDueQuestions(after: max(seconds, agreedSeconds))
  }

  /// The period for which this node votes. Raft alone must not expire a signed swarm's questions.
  var retentionSeconds: UInt64 {
    let seconds = settings[.retentionSeconds]
    guard authority != nil, seconds > 0 else { return seconds }
    return configuration.settings.signedRetentionSecondsMin.map { max(seconds, UInt64($0)) } ?? 0
  }

  var absence: TimeSpan { .seconds(UInt64(configuration.settings.absenceSeconds)) }

  /// Cluster time never goes back, so it keeps a jump after the host clock has been corrected.
  var expiryMilliseconds: UInt64 { min(wallMilliseconds, moment.wallMilliseconds) }

  var isExpiryPaused: Bool {
    retention.safeguard.isPaused(
      at: now, periodSeconds: retentionSeconds, grace: absence)
  }

  private func updateSafeguard() {
    let (seconds, now, time) = (retentionSeconds, now, wallMilliseconds)
    let vote = finality.summary.retention.votes[configuration.node] ?? 0
    // A start a whole period after the last block cannot be told from one with a wrong clock.
    if !exchange(&retention.hasStarted, with: true), vote > 0,
      case let last = withMachine({ $0.finality?.engine.finalizedTimestamp ?? 0 }),
      last + 1_000 * vote <= time
    {
      _ = retention.safeguard.observe(now, milliseconds: last)
    }
    if retention.safeguard.observe(now, milliseconds: time), max(seconds, vote) > 0 {
      setup.logger.log(.warning, "expiry is paused", ["reason": "the clock has jumped ahead"])
    }
    // Without finality, no report arrives.
    let isReachable = seconds > 0 && node.catchUp.isCaughtUp && finalityBlocker == nil
    let state = finality.summary.retention
    let overdue = state.exporters.entries.filter { _, exporter in
      isReachable && !state.isCaughtUp(exporter)
        && max(exporter.reportMilliseconds, exporter.completeMilliseconds) + 1_000 * seconds <= time
    }
    retention.safeguard.observe(now, overdue: overdue.map(\.key))
  }

  func propose(_ operations: [RetentionOperation]) {
    guard !operations.isEmpty else { return }
    retention.isProposing = true
    submit(operations.map { .retention($0) }, level: .final, deadlineMilliseconds: 30_000) {
      [weak self] _ in
      self?.retention.isProposing = false
    }
  }

  /// The first height that an exporter still needs.
  var heldHeight: UInt64 {
    finality.summary.retention.exporters.entries.filter {
      retention.safeguard.isHolding($0.key, at: now, grace: absence)
    }.map(\.value.height).min() ?? .max
  }

  private func findDueQuestions(after seconds: UInt64) {
    let (state, cursor) = (
      finality.summary.retention, retention.scan.cursor ?? ChangeCursor(on: setup.chain)
    )
    // Whole seconds, so that each slot makes one proposal unless there is a backlog.
    let time = expiryMilliseconds / 1_000 * 1_000
    let heldHeight = heldHeight
    retention.isProposing = true
    readLedger { reads throws(LedgerError) in
      try reads.dueQuestions(after: cursor, by: state) {
        $0.height < heldHeight && state.isDue($0, after: seconds, at: time)
      }
    } end: { host, result in
      host.retention.isProposing = false
      guard case .success(let batch) = result else { return }
      host.proposePurge(with: batch.due.isEmpty ? [] : [.expire(batch.due)])
      guard batch.due.isEmpty else { return }
      host.retention.scan.cursor = batch.next
      guard batch.next == cursor, host.retention.scan.restart <= host.now else { return }
      host.retention.scan = (nil, host.now + .seconds(min(seconds / 16, 3_600)))
    }
  }

  private var isExpiryBehind: Bool {
    let last = finality.summary.retention.lastExpiryHeight
    return last > 0 && last >= withMachine { $0.tables.nextExpiryHeight }
  }

  /// Whether the live tables can take a page. They must have applied all that the ledger has.
  var canApplyExpiry: Bool {
    !retention.isApplyingExpiry && !isStorageBacklogged
      && !withMachine { $0.isExpiring || $0.tables.hasDuePostponed }
  }

  private func applyExpiry() {
    guard isExpiryBehind, canApplyExpiry else { return }
    let cursor =
      retention.appliedCursor
      ?? ChangeCursor(on: setup.chain, from: withMachine { $0.tables.nextExpiryHeight })
    retention.isApplyingExpiry = true
    readLedger { [limit = stores?.snapshots.pinnedHeight ?? .max] reads throws(LedgerError) in
      try reads.expiry(after: cursor, upTo: limit)
    } end: { host, result in
      host.retention.isApplyingExpiry = false
      guard case .success(let batch) = result,
        batch.height <= host.stores?.snapshots.pinnedHeight ?? .max
      else { return }
      host.retention.appliedCursor = batch.next
      host.step(.expired(batch.page))
    }
  }

  /// The registered exporters that have used up half of the retention period.
  var exporterLag: String? {
    let (seconds, state) = (retentionSeconds, finality.summary.retention)
    let lagging = state.exporters.entries.filter {
      seconds > 0 && !state.isCaughtUp($0.value)
        && $0.value.completeMilliseconds + 500 * seconds < wallMilliseconds
    }
    return lagging.isEmpty
      ? nil
      : lagging.map { name, exporter in
        "exporter \(name) has nothing after"
          + " \(CalendarTime.text(milliseconds: exporter.completeMilliseconds))"
          + (exporter.height < state.height ? ", and retention has overtaken it" : "")
      }.joined(separator: "; ")
  }
}

extension LedgerReads {
  /// Scans a batch of questions in order of last change, up to the first that is not yet due.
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
          // At the floor, changes are in key order.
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

  /// Returns the next page of tombstones and bases, with the height of its last block. It has whole
  /// blocks, and more than one only up to `limit`.
  fileprivate func expiry(after cursor: ChangeCursor, upTo limit: UInt64) throws(LedgerError) -> (
    page: ExpiryPage, next: ChangeCursor, height: UInt64
  ) {
    var page = try changes(
      after: cursor, in: ExpiryPage.tables, limit: cursor.height > floor() ? 8_192 : 256)
    let first = page.changes.first?.cursor.height ?? 0
    let end = max(
      first,
      min(limit, page.changes.prefix(256).last?.cursor.height ?? 0, max(page.next.height, 1) - 1))
    page.truncate(to: page.changes.count { $0.cursor.height <= end })
    do {
      return (
        try ExpiryPage(page.changes.map(\.value), nextHeight: page.next.height), page.next,
        page.changes.last.map { max($0.cursor.height, $0.cursor.floor) } ?? 0
      )
    } catch {
      preconditionFailure("a row has its digest and cannot be decoded: \(error)")
    }
  }
}
