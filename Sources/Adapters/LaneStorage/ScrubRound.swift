internal import Database
internal import Platform
internal import Records

/// One scrub of a live directory. It opens its own connections, to bypass the page caches of the
/// writer and the readers.
///
/// Rows are read from one snapshot, since one digest covers them all. Lanes grow at one end and may
/// be pruned at the other, so they are read in short segments, between which checkpoints can run.
struct ScrubRound {
  let directory: String
  let tables: [TableSchema]
  /// Called periodically with the fraction of the lanes checked and whether a snapshot is open;
  /// false cancels the round.
  let pace: (_ progress: Double, _ holdsSnapshot: Bool) -> Bool

  /// The result of a round.
  struct Outcome: Sendable {
    /// Whether everything was read.
    var isComplete = false
    /// Bytes of the files that were read.
    var bytes: UInt64 = 0
    /// The corruption found in one database; the lanes take precedence.
    var corruption: StorageCorruption?
    /// The reason that something could not be checked.
    var interruption: String?
  }

  /// Checks the rows, then the lanes, and stops at the first corruption.
  func run() -> Outcome {
    var outcome = Outcome()
    // Snapshot the rows first, so that the lanes never lag them.
    let state = snapshot(of: .state, &outcome)
    do {
      let tail = try TailJournal.read(in: directory).heads
      if let log = snapshot(of: .log, &outcome), let state { run(state, tail, log, &outcome) }
    } catch {
      outcome.interruption = "\(error)"
    }
    return outcome
  }

  private func run(
    _ state: SQLiteConnection, _ tail: Frontier, _ log: SQLiteConnection, _ outcome: inout Outcome
  ) {
    let check = LogCheck(connection: log, isGrowing: true)
    var logReport = VerificationReport()
    let lanes = check.lanes(&logReport)

    var report = VerificationReport()
    var isStopped = false
    if FileCheck(connection: state, file: .state, tables: tables).run(&report) {
      let rows = StateCheck(connection: state, tables: tables, tail: tail) { _ in
        isStopped = isStopped || !pace(0, true)
        return !isStopped
      }
      rows.run(heads: lanes.map(\.head), &report)
    }
    state.endRead()
    if isStopped { return }
    record(report, .state, &outcome)
    if outcome.corruption != nil { return }
    outcome.bytes += Files.byteCount(of: "\(directory)/\(DatabaseFile.state.name)")

    if FileCheck(connection: log, file: .log, tables: tables).run(&logReport) {
      check.checkTables(&logReport)
    }
    log.endRead()
    isStopped = !readLanes(check, lanes, &logReport)
    record(logReport, .log, &outcome)
    if isStopped { return }
    outcome.bytes += Files.byteCount(of: "\(directory)/\(DatabaseFile.log.name)")
    outcome.isComplete = outcome.interruption == nil
  }

  private func snapshot(of file: DatabaseFile, _ outcome: inout Outcome) -> SQLiteConnection? {
    do throws(SQLiteError) {
      let connection = try file.file(in: directory).open(.reader)
      try Verification.beginSnapshot(connection)
      return connection
    } catch  where error.isCorruptOrMismatched || !file.file(in: directory).exists {
      outcome.corruption = StorageCorruption(file, ["\(error)"])
    } catch {
      outcome.interruption = "\(error)"
    }
    return nil
  }

  /// Checks each lane; returns false if the round was cancelled.
  private func readLanes(
    _ check: LogCheck, _ lanes: [LogReader.Lane], _ report: inout VerificationReport
  ) -> Bool {
    let total = lanes.reduce(1.0) { $0 + Double($1.head.number) }
    var done = 0.0
    for lane in lanes {
      var tree = LaneTreeBuilder(after: lane.base)
      var isComplete = true
      for segment in LaneCheck.segments(of: lane, storedCount: lane.head.number) {
        let outcome = segment.run(check.connection)
        report.add(outcome.report)
        isComplete = isComplete && tree.append(outcome)
        if report.findingCount > report.interruptionCount { return true }
        done += Double(segment.numbers.count)
        guard pace(done / total, false) else { return false }
      }
      if isComplete { check.checkTree(lane, tree, &report) }
    }
    return true
  }

  private func record(
    _ report: VerificationReport, _ file: DatabaseFile, _ outcome: inout Outcome
  ) {
    guard !report.isIntact else { return }
    let findings = report.findings.map(\.description)
    guard report.findingCount > report.interruptionCount else {
      outcome.interruption = findings.first
      return
    }
    // Rows ahead of a lane's head mean that the log lost data: their checksum proves that the
    // bundles were applied.
    let isLogAtFault = report.findings.allSatisfy { $0.kind == .applied }
    outcome.corruption = StorageCorruption(isLogAtFault ? .log : file, findings)
  }
}
