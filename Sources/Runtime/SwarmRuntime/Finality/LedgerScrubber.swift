internal import Platform
internal import Database
internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Records
internal import Telemetry

/// The periodic, incremental check of the ledger for corruption, on a dedicated thread.
///
/// Each round opens a new connection, because a warm cache would hide data that the disk has lost.
final class LedgerScrubber: Sendable {
  private static let recordsPerStep = 256
  /// The limit on retries of a step that races with new blocks.
  private static let retriesMax = 16
  /// The pause after each step of a background round.
  private static let pauseNanoseconds: UInt64 = 20_000_000

  private let schedule: Scrubber<Void>
  private let directory: String
  private let chain: ChainID
  private let tree: CommittedTree
  private let snapshots: SnapshotService
  private let logger: Logger

  /// Creates a scrubber that starts a round every `roundNanoseconds`. The first starts immediately
  /// if the ledger was opened unchecked.
  init(
    directory: String, chain: ChainID, tree: CommittedTree, snapshots: SnapshotService,
    isUnchecked: Bool,
    roundNanoseconds: UInt64, logger: Logger
  ) {
    self.tree = tree
    self.snapshots = snapshots
    schedule = Scrubber(
      firstNanoseconds: isUnchecked ? 0 : roundNanoseconds, intervalNanoseconds: roundNanoseconds)
    self.directory = directory
    self.chain = chain
    self.logger = logger
  }

  /// Begins a round now, without pauses.
  func scrubNow() { _ = schedule.request { _ in } }

  /// Ends `run`.
  func stop() { schedule.stop() }

  /// Runs until `stop`, or until it has found and reported corruption.
  func run(onCorruption: @Sendable (LedgerCorruption) -> Void) {
    schedule.run(whenStopped: ()) { round in
      var corruption: LedgerCorruption?
      do {
        corruption = try check(in: round)
      } catch {
        corruption = LedgerCorruption(error)
        if corruption == nil {
          logger.log(.warning, "the ledger scrub could not finish", ["reason": "\(error)"])
        }
      }
      guard let corruption else { return }
      schedule.stop()
      onCorruption(corruption)
    }
  }

  /// Scans the ledger once and returns the first corruption found.
  private func check(in round: Scrubber<Void>.Round) throws -> LedgerCorruption? {
    guard Files.exists("\(directory)/ledger.db") else {
      return LedgerCorruption(finding: "ledger.db was deleted")
    }
    let reader = try LedgerReader(directory: directory, chain: chain, tables: Ledger.schemas)
    guard try isIndexComplete(reader, round) else { return LedgerCorruption.incompleteIndex }
    var scrub = LedgerScrub()
    var retries = 0
    while scrub.passCount == 0 {
      let before = scrub
      let (after, step, height) = try reader.snapshot { (reads) throws(LedgerError) in
        var scrub = before
        let step = try scrub.step(reads, limit: LedgerScrubber.recordsPerStep)
        return (scrub, step, try reads.executedTip()?.height)
      }
      if let finding = step.findings.first { return LedgerCorruption(finding: finding.description) }
      let latestCommit = tree.value
      if try step.leaves.allSatisfy({ try latestCommit.tree.value(of: $0.key) == $0.value }) {
        scrub = after
        retries = 0
      } else if latestCommit.height == height {
        return LedgerCorruption(
          finding: "a row of height \(latestCommit.height) is not the latest version")
      } else {
        // Blocks were committed between the two reads. Rows that change with every block are read
        // by execution anyway.
        retries += 1
        if retries == LedgerScrubber.retriesMax {
          scrub = after
          retries = 0
        }
      }
      guard round.pause(nanoseconds: LedgerScrubber.pauseNanoseconds) else { return nil }
    }
    snapshots.scrub { round.pause(nanoseconds: LedgerScrubber.pauseNanoseconds) }
    if round.isRequested { logger.log(.info, "ledger scrub found no corruption") }
    return nil
  }

  /// Whether the row index has as many entries as the tree; the scan cannot see rows that the index
  /// has lost. Also true if inconclusive, because blocks arrive too fast or the node is stopping.
  private func isIndexComplete(_ reader: LedgerReader, _ round: Scrubber<Void>.Round) throws -> Bool
  {
    for _ in 0..<LedgerScrubber.retriesMax {
      let isComplete = try reader.snapshot {
        [tree, schedule] (reads) throws(LedgerError) -> Bool? in
        let latestCommit = tree.value
        guard try (reads.executedTip()?.height ?? 0) == latestCommit.height else { return nil }
        let count = try reads.rowCount { schedule.isStopped }
        return count == nil || count == latestCommit.tree.count
      }
      if let isComplete { return isComplete }
      // The tree is published shortly after the rows are committed.
      guard round.wait(nanoseconds: LedgerScrubber.pauseNanoseconds) else { return true }
    }
    return true
  }
}
