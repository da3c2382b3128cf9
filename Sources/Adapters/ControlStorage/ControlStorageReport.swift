package import Journal
package import Platform
package import Records
internal import Wire

/// The result of an offline check of a control log's directory.
package struct ControlStorageReport: Hashable, Sendable {
  /// Whether no control log was ever begun there.
  package internal(set) var isNew = false
  /// The life of the log.
  package internal(set) var life: UInt64?
  /// The last incarnation that may have been announced.
  package internal(set) var incarnation: UInt64 = 0
  /// Term, vote and commit.
  package internal(set) var hardState = RaftHardState()
  /// What the snapshot is, if there is one.
  package internal(set) var snapshot: RaftSnapshotMetadata?
  /// Who takes part in the log, by its last word on that; `nil` when it says nothing.
  package internal(set) var configuration: RaftConfiguration?
  /// The indexes of the entries that are held.
  package internal(set) var entries: ClosedRange<UInt64>?
  /// The term of the first and of the last entry.
  package internal(set) var terms: ClosedRange<UInt64>?
  /// The log's segments, with one that is prepared.
  package internal(set) var segments = 0
  /// A write that a crash has torn and that the next opening drops: no damage.
  package internal(set) var tornWrite: JournalDamage?
  /// What is wrong; empty when a node can start from the directory.
  package internal(set) var damages: [JournalDamage] = []
  /// Corrupt blocks that the next opening restores.
  package internal(set) var flaws: [JournalFlaw] = []
}

extension ControlStorage {
  /// The blocks before the frames of one of its journal files; `nil` for any other file.
  package static func headerBlocks(of name: String) -> Int? {
    name == HardStateSlot.file ? HardStateSlot.count : SegmentHeader.number(of: name).map { _ in 1 }
  }

  /// Checks a directory without changing it: a copy, or that of a node that does not run.
  package static func inspect(
    _ directory: String
  ) throws(IOError) -> ControlStorageReport {
    let scan = try DirectoryScan(Directory(directory))
    var report = ControlStorageReport()
    report.isNew = scan.isNew
    report.damages = scan.damages
    report.snapshot = scan.snapshot?.snapshot.metadata
    if let slot = scan.slots?.newest {
      report.life = slot.life
      report.incarnation = slot.incarnation
      report.hardState = scan.recovery?.hardState ?? slot.state
    }
    report.configuration = report.snapshot?.configuration
    guard let log = scan.log else { return report }
    if let last = log.entries.last(where: { $0.kind == .configuration }),
      last.index > report.snapshot?.index ?? 0
    {
      // What does not decode is found by whoever starts from it.
      report.configuration = try? RaftConfiguration(decoding: last.payload)
    }
    report.flaws = log.chain.flaws.filter { $0.frame <= scan.durableFrames }
    report.segments = log.segments.count
    if let first = log.entries.first, let last = log.entries.last {
      report.entries = first.index...last.index
      report.terms = min(first.term, last.term)...max(first.term, last.term)
    }
    if let torn = log.torn, log.damage == nil {
      report.tornWrite = JournalDamage(torn.file, at: torn.end, "a torn write")
    } else if let slots = scan.slots, slots.other == nil, scan.damages.isEmpty {
      report.tornWrite = JournalDamage(HardStateSlot.file, "a torn slot")
    }
    return report
  }

  /// Reads what a node would start from, without changing anything: of a copy, or of a node that
  /// does not run. `nil` when no control log was begun there, or it is damaged, which `inspect`
  /// tells.
  package static func recovery(
    in directory: String
  ) throws(IOError) -> ControlRecovery? {
    try DirectoryScan(Directory(directory)).recovery
  }
}
