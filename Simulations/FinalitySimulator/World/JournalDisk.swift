package import Records
internal import BFTCore
package import Primitives

/// The moment at which a crash strikes a step of the journal.
package enum CrashPoint: String, CaseIterable, Sendable {
  /// Before the disk has the step.
  case beforeJournal
  /// The step is durable, and nothing that waits for it has left.
  case afterJournal
  /// The votes have left.
  case afterSend
}

/// A disk that keeps steps in order, and of those that are not durable may lose any tail.
package struct JournalDisk: Sendable {
  private(set) var durable: [[UInt8]] = []
  private var pending: [VoteStep] = []
  /// Whether the key has ever signed: known apart from the journal, so that it survives a wipe.
  private var hasSigned = false
  /// Whether votes were lost, and no durable step has ended that amnesia.
  private(set) var isAmnesiac = false

  package init() {}

  /// The records that a start finds.
  package var records: [[UInt8]] { durable }

  /// Takes a step; it is durable only after `sync`.
  package mutating func write(_ step: VoteStep) {
    hasSigned = true
    pending.append(step)
  }

  /// Makes every step up to one durable.
  package mutating func sync(through sequence: UInt64) {
    while let step = pending.first, step.sequence <= sequence {
      keep(step)
      pending.removeFirst()
    }
  }

  /// Loses power: some of the unsynced steps survive whole, and one more may be torn: its first
  /// records survive, as the checks over each record let a reader find.
  package mutating func crash(_ random: inout Xoshiro256) {
    let survivors = random.next(below: pending.count + 1)
    for step in pending.prefix(survivors) { keep(step) }
    if survivors < pending.count, !pending[survivors].isCheckpoint {
      let records = pending[survivors].records
      durable += records.prefix(random.next(below: records.count + 1))
    }
    pending.removeAll()
  }

  /// Keeps every unsynced step but the last, and of that the first records.
  mutating func tear(keeping count: Int) {
    guard let last = pending.popLast() else { return }
    for step in pending { keep(step) }
    pending.removeAll()
    if !last.isCheckpoint { durable += last.records.prefix(count) }
  }

  /// Loses power before any unsynced step reached the disk.
  package mutating func loseUnsynced() {
    pending.removeAll()
  }

  /// Everything is gone.
  package mutating func wipe() {
    durable.removeAll()
    pending.removeAll()
    isAmnesiac = hasSigned
  }

  private mutating func keep(_ step: VoteStep) {
    if step.isCheckpoint { durable.removeAll() }
    if step.endsAmnesia { isAmnesiac = false }
    durable += step.records
  }
}
