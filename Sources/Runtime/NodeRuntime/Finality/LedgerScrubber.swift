internal import ExecutionCore
internal import FinalityStorage
internal import Merkle
internal import Platform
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

  private struct Queue {
    var isDue: Bool
    var isUrgent = false
    var isStopped = false
  }

  private let queue: Monitor<Queue>
  private let directory: String
  private let chain: ChainID
  private let roundNanoseconds: UInt64
  private let tree: CommittedTree
  private let logger: Logger

  /// Makes a scrubber that begins a round every so many nanoseconds, the first one at once when the
  /// ledger was opened unchecked.
  init(
    directory: String, chain: ChainID, tree: CommittedTree, isUnchecked: Bool,
    roundNanoseconds: UInt64, logger: Logger
  ) {
    self.tree = tree
    queue = Monitor(Queue(isDue: isUnchecked))
    self.directory = directory
    self.chain = chain
    self.roundNanoseconds = roundNanoseconds
    self.logger = logger
  }

  /// Begins a round now, without pauses.
  func scrubNow() { queue.update { $0.isUrgent = true } }

  /// Ends `run`.
  func stop() { queue.update { $0.isStopped = true } }

  /// Works until `stop`, or until damage was found and told.
  func run(onDamage: @Sendable (LedgerDamage) -> Void) {
    while let isUrgent = nextRound() {
      do {
        guard let finding = try round(isUrgent: isUrgent) else { continue }
        return onDamage(finding)
      } catch {
        if let damage = LedgerDamage(error) { return onDamage(damage) }
        logger.log(
          .warning, "the ledger scrub could not finish", [LogField("reason", "\(error)")])
      }
    }
  }

  /// Waits for the next round; whether it has no pauses, or `nil` at the end.
  private func nextRound() -> Bool? {
    let asked = queue.wait(nanoseconds: roundNanoseconds) { queue -> Bool?? in
      if queue.isStopped { return .some(nil) }
      guard queue.isUrgent || queue.isDue else { return nil }
      defer { (queue.isUrgent, queue.isDue) = (false, false) }
      return queue.isUrgent
    }
    return asked ?? false
  }

  /// Reads everything once; what is wrong, if anything is.
  private func round(isUrgent: Bool) throws -> LedgerDamage? {
    let reader = try LedgerReader(directory: directory, chain: chain, tables: Ledger.schemas)
    guard try hasWholeIndex(reader) else { return LedgerDamage.ofIndex }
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
      let isStopped = queue.wait(nanoseconds: isUrgent ? 0 : LedgerScrubber.pauseNanoseconds) {
        $0.isStopped ? true : nil
      }
      if isStopped ?? false { return nil }
    }
    if isUrgent { logger.log(.info, "ledger scrub found no corruption") }
    return nil
  }

  /// Whether the index over the rows has as many as the tree: no step reads what it has lost. True
  /// also when that cannot be told, because too many blocks come or the node ends.
  private func hasWholeIndex(_ reader: LedgerReader) throws -> Bool {
    for _ in 0..<LedgerScrubber.repeatsMax {
      let isWhole = try reader.snapshot { [tree, queue] (reads) throws(LedgerError) -> Bool? in
        let newest = tree.value
        guard try (reads.executedTip()?.height ?? 0) == newest.height else { return nil }
        let count = try reads.rowCount { queue.read { $0.isStopped } }
        return count == nil || count == newest.tree.count
      }
      if let isWhole { return isWhole }
      // The tree follows a moment after the rows.
      let isStopped = queue.wait(nanoseconds: LedgerScrubber.pauseNanoseconds) {
        $0.isStopped ? true : nil
      }
      if isStopped ?? false { return true }
    }
    return true
  }
}
