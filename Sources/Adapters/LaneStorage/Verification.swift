internal import Database
internal import Merkle
internal import Platform
internal import Primitives
package import Records
internal import Synchronization
internal import Wire

/// Checks a swarm's directory from the outside: every hash, signature, link, subtree and row.
///
/// The files are opened for reading only and may be a copy, or belong to a node that is running:
/// rows are read as of one moment first and the lanes as of a later one, so that a step committed
/// in between is no finding. It knows the form of lanes and rows but not the rules by which
/// operations lead to rows; the rows are compared with the stored hash over all of them.
package enum Verification {
  /// Checks a directory.
  ///
  /// - Parameters:
  ///   - directory: the path of one swarm's directory.
  ///   - tables: the tables of the live state.
  ///   - threadCount: threads that check lanes, beside the one that checks rows.
  /// - Returns: what was checked and what is wrong.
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

  /// Checks a directory and tells the databases apart.
  package static func runEach(
    directory: String, tables: [TableSchema], threadCount: Int = 2
  ) throws -> (log: VerificationReport, state: VerificationReport) {
    precondition(threadCount > 0, "\(threadCount) threads")
    let start = SystemClock.nanoseconds
    var report = VerificationReport()
    var stateReport = VerificationReport()
    let (mark, state) = (LaneMark(of: directory), try openRows(in: directory, &stateReport))
    let log = try DatabaseFile.log.file(in: directory).open(.reader, cacheBytes: 8 * 1_048_576)
    check(.rows, in: &stateReport) { () throws(SQLiteError) in try state.map(beginSnapshot) }
    let tail = try TailJournal.read(in: directory)
    check(.head, in: &report) { () throws(SQLiteError) in try beginSnapshot(log) }

    _ = FileCheck(connection: log, file: .log, tables: tables).run(&report)
    let check = LogCheck(connection: log, isGrowing: false)
    let lanes = check.lanes(&report)
    report.lanes = lanes.count

    let stretches = lanes.map { lane in
      LaneCheck.stretches(of: lane, held: check.countBundles(lane, &report))
    }
    let work = LaneWork(stretches.flatMap(\.self))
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
    checkTrees(check, lanes, stretches.map(\.count), outcomes, &report)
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

  /// Returns what `body` reads; a failure is a finding, and gives `nil`.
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
      // A running node can overtake one read, but not two at the same frame.
      if let damage = try TailJournal.read(in: directory).damage,
        try TailJournal.read(in: directory).damage == damage
      {
        throw log.corruption("\(damage)")
      }
    }
  }

  /// Checks and counts the bundles that only the tail has.
  private static func checkBundles(
    of tail: TailJournal.Scan, after heads: [LaneHead], _ mark: LaneMark?,
    _ report: inout VerificationReport
  ) {
    var log = LogAppender(after: heads)
    for bundle in tail.bundles where !log.holds(bundle.header) {
      let (lane, number) = (bundle.header.lane, bundle.header.number)
      guard log.isContinued(by: bundle.header) else {
        // Corrupt frames are the finding of `checkTail`.
        if tail.damage == nil {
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
    if report.isSound, let loss = mark?.loss(given: log.heads.values) {
      report.add(.init(.gap, loss))
    }
  }

  static func beginSnapshot(_ connection: SQLiteConnection) throws(SQLiteError) {
    try connection.beginRead()
    _ = try connection.isEmpty()
  }

  /// Grows each lane's tree from its headers and compares head, peaks and tiles.
  private static func checkTrees(
    _ check: LogCheck, _ lanes: [LogReader.Lane], _ stretchCounts: [Int],
    _ outcomes: [LaneCheck.Outcome], _ report: inout VerificationReport
  ) {
    var rest = outcomes[...]
    for (lane, count) in zip(lanes, stretchCounts) {
      var tree = LaneGrowth(after: lane.base)
      // A missing bundle is a finding already, and no tree can be grown over it.
      if rest.prefix(count).allSatisfy({ tree.append($0) }) { check.checkTree(lane, tree, &report) }
      rest = rest.dropFirst(count)
      check.checkSurplus(lane, &report)
    }
  }
}

/// The tree over a lane's headers as it grows, with the subtrees that are stored.
struct LaneGrowth {
  /// The number after which it begins.
  private(set) var start: UInt64
  private(set) var range: MountainRange
  private(set) var tiles: [SubtreeReference: Digest] = [:]
  private(set) var last: Digest?

  /// Begins with the end of what is not held of the lane.
  init(after base: LaneHead?) {
    start = base?.number ?? 0
    range = base?.range ?? MountainRange()
    last = base?.digest
  }

  /// Appends the headers of a stretch; false when one is missing, over which no tree can be grown.
  mutating func append(_ stretch: LaneCheck.Outcome) -> Bool {
    if let base = stretch.base, base.range.count > start {
      // The lane begins later by now, and nobody can tell any more what came before.
      start = base.range.count
      range = base.range
      last = base.digest
      tiles = [:]
    }
    // Threads read at different moments: what this stretch still saw may lie below by now.
    let gone = range.count + 1 - min(range.count + 1, stretch.first)
    for digest in stretch.digests.dropFirst(Int(gone)) {
      guard let digest else { return false }
      range.append(digest) { subtree, hash in
        if subtree.level.isMultiple(of: LaneTile.levelStep) { tiles[subtree] = hash }
      }
      last = digest
    }
    return true
  }
}

/// Stretches of lanes, handed out to threads one by one.
private final class LaneWork: Sendable {
  private let checks: [LaneCheck]
  private let next = Atomic<Int>(0)
  private let results: Mutex<[LaneCheck.Outcome?]>

  init(_ checks: [LaneCheck]) {
    self.checks = checks
    results = Mutex([LaneCheck.Outcome?](repeating: nil, count: checks.count))
  }

  /// Checks stretches until none is left.
  func run(_ log: SQLiteFile) {
    do throws(SQLiteError) {
      let connection = try log.open(.reader)
      while let index = claim() {
        let outcome = checks[index].run(connection)
        results.withLock { $0[index] = outcome }
      }
    } catch {
      // Every stretch that no thread could check says so.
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

  /// What every stretch gave, in order of lane and number.
  var outcomes: [LaneCheck.Outcome] { results.withLock { $0.compactMap(\.self) } }
}
