internal import Platform
internal import Database
internal import ExecutionCore
internal import LedgerStorage
internal import Merkle
internal import Records
internal import Telemetry

/// Reads the ledger again and again on a thread of its own, a little at a time.
///
/// Every round has a connection of its own: one that was used before would answer from memory what
/// the disk has lost.
final class LedgerScrubber: Sendable {
  /// Records that are checked at once.
  private static let stepCount = 256
  /// Times that a step is done again because the ledger has moved on.
  private static let repeatsMax = 16
  /// The pause after each step of a round that nobody waits for.
  private static let pauseNanoseconds: UInt64 = 20_000_000

  private let schedule: Scrubber<Void>
  private let directory: String
  private let chain: ChainID
  private let tree: CommittedTree
  private let snapshots: SnapshotService
  private let logger: Logger

  /// Makes a scrubber that begins a round every so many nanoseconds, the first one at once when the
  /// ledger was opened unchecked.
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

  /// Works until `stop`, or until damage was found and told.
  func run(onDamage: @Sendable (LedgerDamage) -> Void) {
    schedule.run(whenStopped: ()) { round in
      var damage: LedgerDamage?
      do {
        damage = try check(in: round)
      } catch {
        damage = LedgerDamage(error)
        if damage == nil {
          logger.log(.warning, "the ledger scrub could not finish", ["reason": "\(error)"])
        }
      }
      guard let damage else { return }
      schedule.stop()
      onDamage(damage)
    }
  }

  /// Reads everything once; what is wrong, if anything is.
  private func check(in round: Scrubber<Void>.Round) throws -> LedgerDamage? {
    guard Files.exists("\(directory)/ledger.db") else {
      return LedgerDamage(finding: "ledger.db was deleted")
    }
    let reader = try LedgerReader(directory: directory, chain: chain, tables: Ledger.schemas)
    guard try hasWholeIndex(reader, round) else { return LedgerDamage.ofIndex }
    var scrub = LedgerScrub()
    var repeats = 0
    while scrub.passCount == 0 {
      let before = scrub
      let (after, step, height) = try reader.snapshot { (reads) throws(LedgerError) in
        var scrub = before
        let step = try scrub.step(reads, limit: LedgerScrubber.stepCount)
        return (scrub, step, try reads.executedTip()?.height)
      }
      if let finding = step.findings.first { return LedgerDamage(finding: finding.description) }
      let newest = tree.value
      if try step.leaves.allSatisfy({ try newest.tree.value(of: $0.key) == $0.value }) {
        (scrub, repeats) = (after, 0)
      } else if newest.height == height {
        return LedgerDamage(finding: "a row of height \(newest.height) is not the latest version")
      } else {
        // Blocks came between the two. What they always change is read by executing them.
        repeats += 1
        if repeats == LedgerScrubber.repeatsMax { (scrub, repeats) = (after, 0) }
      }
      guard round.pause(nanoseconds: LedgerScrubber.pauseNanoseconds) else { return nil }
    }
    snapshots.scrub { round.pause(nanoseconds: LedgerScrubber.pauseNanoseconds) }
    if round.isRequested { logger.log(.info, "ledger scrub found no corruption") }
    return nil
  }

  /// Whether the index over the rows has as many as the tree: no step reads what it has lost. True
  /// also when that cannot be told, because too many blocks come or the node ends.
  private func hasWholeIndex(_ reader: LedgerReader, _ round: Scrubber<Void>.Round) throws -> Bool {
    for _ in 0..<LedgerScrubber.repeatsMax {
      let isWhole = try reader.snapshot { [tree, schedule] (reads) throws(LedgerError) -> Bool? in
        let newest = tree.value
        guard try (reads.executedTip()?.height ?? 0) == newest.height else { return nil }
        let count = try reads.rowCount { schedule.isStopped }
        return count == nil || count == newest.tree.count
      }
      if let isWhole { return isWhole }
      // The tree follows a moment after the rows.
      guard round.wait(nanoseconds: LedgerScrubber.pauseNanoseconds) else { return true }
    }
    return true
  }
}
