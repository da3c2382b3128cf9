package import Records
internal import BFTCore
package import Primitives

/// The point in a journal step at which a node crashes.
package enum CrashPoint: String, CaseIterable, Sendable {
  /// Before the step is durable.
  case beforeJournal
  /// After the step is durable, before the messages that depend on it are sent.
  case afterJournal
  /// After the votes are sent.
  case afterSend
}

/// A simulated disk that persists steps in order and may lose any unsynced suffix.
package struct JournalDisk: Sendable {
  private(set) var durable: [[UInt8]] = []
  private var pending: [VoteStep] = []
  /// Whether the key has ever signed. Stored outside the journal, so that it survives a wipe.
  private var hasSigned = false
  /// Whether votes were lost, and no durable step has ended that amnesia.
  private(set) var isAmnesiac = false

  package init() {}

  /// The records recovered at startup.
  package var records: [[UInt8]] { durable }

  /// Buffers a step, which is durable only after `sync`.
  package mutating func write(_ step: VoteStep) {
    hasSigned = true
    pending.append(step)
  }

  /// Makes all steps through `sequence` durable.
  package mutating func sync(through sequence: UInt64) {
    while let step = pending.first, step.sequence <= sequence {
      persist(step)
      pending.removeFirst()
    }
  }

  /// Simulates a power loss. A prefix of the unsynced steps survives, and the next may be torn:
  /// only its first records pass their checksums.
  package mutating func crash(_ random: inout Xoshiro256) {
    let survivors = random.next(below: pending.count + 1)
    for step in pending.prefix(survivors) { persist(step) }
    if survivors < pending.count, !pending[survivors].isCheckpoint {
      let records = pending[survivors].records
      durable += records.prefix(random.next(below: records.count + 1))
    }
    pending.removeAll()
  }

  /// Persists all unsynced steps, truncating the last to `count` records.
  mutating func tear(keeping count: Int) {
    guard let last = pending.popLast() else { return }
    for step in pending { persist(step) }
    pending.removeAll()
    if !last.isCheckpoint { durable += last.records.prefix(count) }
  }

  /// Loses power before any unsynced step reached the disk.
  package mutating func loseUnsynced() {
    pending.removeAll()
  }

  /// Erases the journal.
  package mutating func wipe() {
    durable.removeAll()
    pending.removeAll()
    isAmnesiac = hasSigned
  }

  private mutating func persist(_ step: VoteStep) {
    if step.isCheckpoint { durable.removeAll() }
    if step.endsRecovery { isAmnesiac = false }
    durable += step.records
  }
}
