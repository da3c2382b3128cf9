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
  private(set) var durableRecords: [[UInt8]] = []
  private var unsyncedSteps: [VoteStep] = []
  /// Whether the key has ever signed. Stored outside the journal, so that it survives a wipe.
  private var hasSigned = false
  /// Whether votes were lost, and no durable step has recorded the end of recovery.
  private(set) var hasLostVotes = false

  package init() {}

  /// The records recovered at startup.
  package var records: [[UInt8]] { durableRecords }

  /// Buffers a step, which is durable only after `sync`.
  package mutating func write(_ step: VoteStep) {
    hasSigned = true
    unsyncedSteps.append(step)
  }

  /// Makes all steps through `sequence` durable.
  package mutating func sync(through sequence: UInt64) {
    while let step = unsyncedSteps.first, step.sequence <= sequence {
      persist(step)
      unsyncedSteps.removeFirst()
    }
  }

  /// Simulates a power loss. A prefix of the unsynced steps survives, and the next may be torn:
  /// only its first records pass their checksums.
  package mutating func crash(_ random: inout Xoshiro256) {
    let survivors = random.next(below: unsyncedSteps.count + 1)
    for step in unsyncedSteps.prefix(survivors) { persist(step) }
    if survivors < unsyncedSteps.count, !unsyncedSteps[survivors].isCheckpoint {
      let records = unsyncedSteps[survivors].records
      durableRecords += records.prefix(random.next(below: records.count + 1))
    }
    unsyncedSteps.removeAll()
  }

  /// Persists all unsynced steps, truncating the last to `count` records.
  mutating func tear(keeping count: Int) {
    guard let last = unsyncedSteps.popLast() else { return }
    for step in unsyncedSteps { persist(step) }
    unsyncedSteps.removeAll()
    if !last.isCheckpoint { durableRecords += last.records.prefix(count) }
  }

  /// Loses power before any unsynced step reached the disk.
  package mutating func loseUnsynced() {
    unsyncedSteps.removeAll()
  }

  /// Erases the journal.
  package mutating func wipe() {
    durableRecords.removeAll()
    unsyncedSteps.removeAll()
    hasLostVotes = hasSigned
  }

  private mutating func persist(_ step: VoteStep) {
    if step.isCheckpoint { durableRecords.removeAll() }
    if step.endsRecovery { hasLostVotes = false }
    durableRecords += step.records
  }
}
