internal import Database
internal import Merkle
internal import Platform
internal import Primitives
package import Records
internal import Synchronization
internal import Wire

/// The offline check of a swarm's directory: every hash, signature, link, subtree and row.
///
/// The files are opened read-only, and may be a copy or belong to a running node: the rows are
/// snapshotted before the lanes, so a step committed in between causes no finding. Operations are
/// not re-executed; the rows are compared with the stored rows digest.
package enum Verification {
  /// Checks a directory.
  ///
  /// - Parameters:
  ///   - directory: the path of one swarm's directory.
  ///   - tables: the tables of the live state.
  ///   - threadCount: threads that check lanes, in addition to the one that checks rows.
  /// - Returns: the counters and findings.
  /// - Throws: `SQLiteError` when a file cannot be opened at all.
  package static func run(
    directory: String, tables: [TableSchema], threadCount: Int = 2
  ) throws -> VerificationReport {
    let reports = try runEach(directory: directory, tables: tables, threadCount: threadCount)
    var report = reports.log
    report.rows = reports.state.rows
    report.add(reports.state)
    return report
  }

  /// Checks a directory and returns one report per database.
  package static func runEach(
    directory: String, tables: [TableSchema], threadCount: Int = 2
  ) throws -> (log: VerificationReport, state: VerificationReport) {
    precondition(threadCount > 0, "\(threadCount) threads")
    let start = SystemClock.nanoseconds
    var report = VerificationReport()
    var stateReport = VerificationReport()
    let mark = LaneMark(of: directory)
    let state = try openRows(in: directory, &stateReport)
    check(.rows, in: &stateReport) { () throws(SQLiteError) in try state.map(beginSnapshot) }
    let tail = try TailJournal.read(in: directory)
    // Only now, since a reader of an encrypted database sees no commit after it has opened it.
    let log = try DatabaseFile.log.file(in: directory).open(.reader, cacheBytes: 8 * 1_048_576)
    check(.head, in: &report) { () throws(SQLiteError) in try beginSnapshot(log) }

    _ = FileCheck(connection: log, file: .log, tables: tables).run(&report)
    let check = LogCheck(connection: log, isGrowing: false)
    let lanes = check.lanes(&report)
    report.lanes = lanes.count

    let segments = lanes.map { lane in
      LaneCheck.segments(of: lane, storedCount: check.countBundles(lane, &report))
    }
    let work = LaneCheckQueue(segments.flatMap(\.self))
    let threads = (0..<threadCount).map { _ in
      WorkerThread { work.run(DatabaseFile.log.file(in: directory)) }
    }
    if let state {
      _ = FileCheck(connection: state, file: .state, tables: tables).run(&stateReport)
      StateCheck(connection: state, tables: tables, tail: tail.heads).run(
        heads: lanes.map(\.head), &stateReport)
    }
    for thread in threads {
      thread.join()
    }
    let outcomes = work.outcomes
    for outcome in outcomes {
      report.add(outcome.report)
    }
    checkTrees(check, lanes, segments.map(\.count), outcomes, &report)
    check.checkTables(&report)
    checkTail(in: directory, of: log, &report)
    checkBundles(of: tail, after: lanes.map(\.head), mark, &report)
    report.nanoseconds = SystemClock.nanoseconds - start
    return (report, stateReport)
  }

  private static func openRows(in directory: String, _ report: inout VerificationReport) throws
    -> SQLiteConnection?
  {
    let file = DatabaseFile.state.file(in: directory)
    if file.isLost { report.add(.init(.file, "state.db is missing or empty")) }
    return Files.byteCount(of: file.path) > 0
      ? try file.open(.reader, cacheBytes: 8 * 1_048_576) : nil
  }

  /// Returns the result of `body`, or reports its error as a finding and returns `nil`.
  @discardableResult static func check<Value>(
    _ kind: VerificationReport.Kind, lane: LaneID? = nil, in report: inout VerificationReport,
    _ body: () throws(SQLiteError) -> Value?
  ) -> Value? {
    do throws(SQLiteError) {
      return try body()
    } catch {
      report.add(error, lane: lane, "\(kind.rawValue) unreadable")
      return nil
    }
  }

  private static func checkTail(
    in directory: String, of log: SQLiteConnection, _ report: inout VerificationReport
  ) {
    check(.head, in: &report) { () throws(SQLiteError) in
      try OpenedLog.checkCommits(log)
      // A running node can race with one read, but not with two at the same frame.
      if let corruption = try TailJournal.read(in: directory).corruption,
        try TailJournal.read(in: directory).corruption == corruption
      {
        throw log.corruption("\(corruption)")
      }
    }
  }

  /// Checks and counts the bundles that only the tail has.
  private static func checkBundles(
    of tail: TailJournal.Scan, after heads: [LaneHead], _ mark: LaneMark?,
    _ report: inout VerificationReport
  ) {
    var log = LogAppender(after: heads)
    for bundle in tail.bundles where !log.contains(bundle.header) {
      let (lane, number) = (bundle.header.lane, bundle.header.number)
      guard log.isContinued(by: bundle.header) else {
        // `checkTail` reports corrupt frames.
        if tail.corruption == nil {
          report.add(.init(.gap, lane: lane, number: number, "does not continue the log"))
        }
        break
      }
      log.append(bundle)
      report.bundles += 1
      report.bytes += UInt64(bundle.encoded.count)
      LaneCheck.checkContent(of: bundle, lane: lane, number: number, &report)
    }
    report.lanes = max(report.lanes, log.heads.count)
    if report.isIntact, let loss = mark?.loss(given: log.heads.values) {
      report.add(.init(.gap, loss))
    }
  }

  static func beginSnapshot(_ connection: SQLiteConnection) throws(SQLiteError) {
    try connection.beginRead()
    _ = try connection.isEmpty()
  }

  /// Rebuilds each lane's tree from its headers and compares head, peaks and tiles.
  private static func checkTrees(
    _ check: LogCheck, _ lanes: [LogReader.Lane], _ segmentCounts: [Int],
    _ outcomes: [LaneCheck.Outcome], _ report: inout VerificationReport
  ) {
    var rest = outcomes[...]
    for (lane, count) in zip(lanes, segmentCounts) {
      var tree = LaneTreeBuilder(after: lane.base)
      // A missing bundle is already reported, and prevents rebuilding the tree.
      if rest.prefix(count).allSatisfy({ tree.append($0) }) { check.checkTree(lane, tree, &report) }
      rest = rest.dropFirst(count)
      check.checkSurplus(lane, &report)
    }
  }
}

/// An incremental builder of a lane's Merkle tree and tiles.
struct LaneTreeBuilder {
  /// The number of the last pruned bundle.
  private(set) var start: UInt64
  private(set) var range: MountainRange
  private(set) var tiles: [SubtreeReference: Digest] = [:]
  private(set) var last: Digest?

  init(after base: LaneHead?) {
    start = base?.number ?? 0
    range = base?.range ?? MountainRange()
    last = base?.digest
  }

  /// Appends a segment's headers; returns false if one is missing.
  mutating func append(_ segment: LaneCheck.Outcome) -> Bool {
    if let base = segment.base, base.range.count > start {
      // The lane was pruned meanwhile, so restart from its new base.
      start = base.range.count
      range = base.range
      last = base.digest
      tiles = [:]
    }
    // Threads read different snapshots, so this segment may include bundles pruned since.
    let prunedCount = range.count + 1 - min(range.count + 1, segment.firstNumber)
    for digest in segment.digests.dropFirst(Int(prunedCount)) {
      guard let digest else { return false }
      range.append(digest) { subtree, hash in
        if subtree.level.isMultiple(of: LaneTile.levelStep) { tiles[subtree] = hash }
      }
      last = digest
    }
    return true
  }
}

/// A work queue of lane segments.
private final class LaneCheckQueue: Sendable {
  private let checks: [LaneCheck]
  private let next = Atomic<Int>(0)
  private let results: Lock<[LaneCheck.Outcome?]>

  init(_ checks: [LaneCheck]) {
    self.checks = checks
    results = Lock([LaneCheck.Outcome?](repeating: nil, count: checks.count))
  }

  /// Checks segments until none is left.
  func run(_ log: SQLiteFile) {
    do throws(SQLiteError) {
      let connection = try log.open(.reader)
      while let index = claim() {
        let outcome = checks[index].run(connection)
        results.withLock { $0[index] = outcome }
      }
    } catch {
      // Report the error for every remaining segment.
      while let index = claim() {
        var outcome = LaneCheck.Outcome()
        outcome.report.add(error, lane: checks[index].lane, "the lanes cannot be opened")
        results.withLock { $0[index] = outcome }
      }
    }
  }

  private func claim() -> Int? {
    let index = next.add(1, ordering: .relaxed).oldValue
    return index < checks.count ? index : nil
  }

  /// The results, ordered by lane and number.
  var outcomes: [LaneCheck.Outcome] { results.withLock { $0.compactMap(\.self) } }
}
