internal import JSONText
internal import ProgramKit
internal import Records
internal import Platform
internal import Configuration

/// The process that copies a swarm's change feed into a sink (docs/export.md).
///
/// It has no state of its own: after any failure it opens the sink again and resumes from the
/// checkpoint there, so it can be killed at any moment. At most two pages are in memory.
struct Exporter {
  /// The number of consecutive failures after which `--once` gives up.
  private static let attemptsMax = 6

  var source: FeedSource
  let selection: FeedSelection
  let open: () throws -> any Sink
  let heartbeat: ExportHeartbeat
  /// A cursor that overrides the sink's, until the first page is written.
  var start: String?
  /// Whether the operator vouches that the swarm continues the sink's, until the first page.
  var acceptsRestore: Bool
  let isOnce: Bool
  let status: Monitor<ExportStatus>
  let console: Console
  var failures = 0
  var hasCaughtUp = false
  var hasSeenOtherChain = false
  /// The number of lost rows that was printed last.
  var reportedLostRows = 0

  /// Whether retrying cannot help.
  static func isPermanent(_ error: any Error) -> Bool {
    if let refusal = error as? APIRefusal {
      return [400, 401, 403, 404, 409, 410, 422].contains(refusal.status)
    }
    return error is WorkFailure || error is OutputError || error is ConfigurationError
  }

  /// Exports continuously, retrying after failures; returns only if `isOnce` is set.
  mutating func run() throws {
    try heartbeat.report()
    heartbeat.start()
    if start == "oldest", heartbeat.name == nil {
      console.error("warning: without --name, rows that expire during the backfill are skipped too")
    }
    var isStandby = false
    while true {
      do {
        try copy()
        break
      } catch is FencedError {
        if !isStandby { console.error("\(FencedError()); standing by") }
        isStandby = true
        failures = 0
        SystemClock.pause(milliseconds: isOnce ? 200 : 3_000)
      } catch {
        failures += 1
        status.update { $0.failures += 1 }
        // The next attempt finds out whether the new chain continues the old one.
        let isRestored =
          (error as? APIRefusal)?.kind == "other-chain" && start == nil && !hasSeenOtherChain
        if isRestored { hasSeenOtherChain = true }
        // Retry even a permanent error once: another node may serve what this one rejected.
        if Self.isPermanent(error), !isRestored, failures > 1 { throw error }
        if isOnce, failures == Self.attemptsMax { throw error }
        if !Self.isPermanent(error) { console.error("\(error); retrying") }
        if failures == 1, let hint = ConnectionHint.text(for: error) { console.error(hint) }
        SystemClock.pause(milliseconds: min(125 << min(failures, 8), 30_000))
      }
    }
    try heartbeat.report()
    try heartbeat.requireRegistration()
  }

  private mutating func copy() throws {
    var sink = try open()
    // `start` is the remedy for a checkpoint that cannot be read.
    let checkpoint = start == nil ? try sink.checkpoint : try? sink.checkpoint
    try checkpoint.map(checkSelection)
    let resumed = try checkpoint.flatMap {
      try source.continuation(of: $0.cursor, isForced: acceptsRestore)
    }
    if let resumed { try announce(resumed, of: sink, from: checkpoint) }
    var cursor = start ?? resumed?.cursor ?? checkpoint?.cursor ?? "0"
    let startedAt = SystemClock.nanoseconds
    let baseline = status.value.rows
    let target = try source.choose(for: cursor)
    if resumed == nil { try migrate(&sink, from: checkpoint) }
    var deadlines = (members: startedAt, progress: startedAt + 2_000_000_000)
    status.update {
      $0.head = target
      $0.cursor = cursor
    }
    var hasSettled = false
    while true {
      let page = try source.page(after: cursor, waitSeconds: isOnce ? 0 : 2)
      if resumed == nil { try checkChain(of: checkpoint, page) }
      if page.next.description != cursor || start != nil {
        try sink.write(
          ExportPage(
            start: cursor, changes: page.changes,
            next: Checkpoint(cursor: page.next.description, selection: source.selection),
            restoredHeight: resumed?.restoredHeight))
      }
      cursor = page.next.description
      start = nil
      failures = 0
      acceptsRestore = false
      hasSeenOtherChain = false
      status.update {
        $0.rows += UInt64(page.changes.count)
        $0.head = max($0.head, page.head)
        $0.cursor = cursor
      }
      let now = SystemClock.nanoseconds
      let isDone = isOnce && page.next.height > target
      if now >= deadlines.members {
        let members: [ResponseDecoder] = try source.node.read("/v1/members").field("members")
        try sink.write(members: members.map(\.json))
        deadlines.members = now + 60_000_000_000
      }
      let isProgressDue = page.isLast ? !hasCaughtUp : now >= deadlines.progress
      if page.isLast, !isDone { hasCaughtUp = true }
      if isDone || isProgressDue {
        printProgress(page, rowsBefore: baseline, nanoseconds: now - startedAt)
        deadlines.progress = now + 2_000_000_000
      }
      if isDone || page.isLast, !hasSettled {
        hasSettled = true
        try reportLostRows(of: sink, isAfterRestore: resumed != nil)
      }
      if isDone { return }
      // Every read makes the node commit its buffered rows.
      if page.isLast { SystemClock.pause(milliseconds: 500) }
    }
  }

  private func printProgress(_ page: FeedSource.Page, rowsBefore: UInt64, nanoseconds: UInt64) {
    let rows = status.value.rows
    console.error(
      "exported \(rows) rows (\((rows - rowsBefore) * 1_000 / max(nanoseconds / 1_000_000, 1))/s), "
        + "up to height \(max(page.next.height, 1) - 1) of \(page.head)")
  }

  private func announce(
    _ restore: FeedSource.Continuation, of sink: any Sink, from checkpoint: Checkpoint?
  ) throws {
    console.error("the swarm was restored; exporting its rows again")
    guard let height = restore.restoredHeight else {
      return console.error(
        "warning: the height of the restore is unknown, so the rows that it "
          + "lost stay among the others until they are replaced")
    }
    guard let old = checkpoint.flatMap({ ChangeCursor($0.cursor) }), old.isBeyond(height) else {
      return
    }
    try sink.describeLoss(above: height, of: old).map(console.error)
  }

  private mutating func reportLostRows(of sink: any Sink, isAfterRestore: Bool) throws {
    guard let counts = try sink.settleLostRows() else { return }
    let total = counts.reduce(0) { $0 + $1.count }
    guard total != reportedLostRows || isAfterRestore else { return }
    reportedLostRows = total
    let tables = counts.map { "\($0.count) of \($0.table)" }.joined(separator: ", ")
    console.error(
      "\(total) rows that restores have lost are in the table lost_rows"
        + (counts.isEmpty ? "" : ": \(tables)"))
  }

  /// Backfills the tables and columns that the sink lacks. The checkpoint changes only at the end,
  /// so an interrupted migration starts again.
  private func migrate(_ sink: inout any Sink, from checkpoint: Checkpoint?) throws {
    guard let checkpoint, let missing = selection.backfill(for: checkpoint), start != "0",
      start != "oldest"
    else { return }
    if !missing.tables.isEmpty {
      console.error("adding new tables and columns to the sink")
      // The sink lacks parts of every question, so none may expire.
      status.update { $0.cursor = "0" }
      try heartbeat.report()
      var backfill = FeedSource(
        heartbeat.endpoints, heartbeat.credentials, selection: missing.query)
      var cursor = "oldest"
      let head = try backfill.choose(for: cursor)
      while (ChangeCursor(cursor)?.height ?? 0) <= head {
        let page = try backfill.page(after: cursor, waitSeconds: 0)
        try checkChain(of: checkpoint, page)
        try sink.write(
          ExportPage(start: checkpoint.cursor, changes: page.changes, next: checkpoint))
        cursor = page.next.description
      }
    }
    let next = Checkpoint(cursor: checkpoint.cursor, selection: selection.query)
    try sink.write(ExportPage(start: checkpoint.cursor, changes: [], next: next))
  }

  /// With `start` no node sees the sink's cursor, and heights of two chains are not comparable.
  private func checkChain(of checkpoint: Checkpoint?, _ page: FeedSource.Page) throws {
    if let old = checkpoint.flatMap({ ChangeCursor($0.cursor) }), old.chain != page.next.chain {
      throw FeedSource.otherChain
    }
  }

  private func checkSelection(of checkpoint: Checkpoint) throws {
    guard checkpoint.selection.contains("noText") == source.selection.contains("noText") else {
      throw WorkFailure("--no-text differs from the earlier runs: keep it, or use an empty sink")
    }
    // Any other cursor would skip the earlier rows of added tables.
    guard
      start == "0" || start == "oldest"
        || checkpoint.selection == selection.query || selection.backfill(for: checkpoint) != nil
    else {
      throw WorkFailure(
        "the sink was filled with \(checkpoint.selection): keep them, or use --after oldest")
    }
  }
}
