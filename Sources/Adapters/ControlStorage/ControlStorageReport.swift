package import Journal
package import Platform
package import Records
internal import Wire

/// The result of an offline check of a Raft log's directory.
package struct ControlStorageReport: Hashable, Sendable {
  /// Whether the directory has never held a Raft log.
  package internal(set) var isNew = false
  package internal(set) var raftIncarnation: UInt64?
  /// The last membership incarnation that may have been announced.
  package internal(set) var incarnation: UInt64 = 0
  /// Term, vote and commit.
  package internal(set) var hardState = RaftHardState()
  /// The snapshot's metadata, if there is one.
  package internal(set) var snapshot: RaftSnapshotMetadata?
  /// The latest Raft configuration in the log or snapshot, if any.
  package internal(set) var configuration: RaftConfiguration?
  /// The indexes of the stored entries.
  package internal(set) var entries: ClosedRange<UInt64>?
  /// The term of the first and of the last entry.
  package internal(set) var terms: ClosedRange<UInt64>?
  /// The number of segments, including a preallocated one.
  package internal(set) var segments = 0
  /// A write torn by a crash, which recovery drops; not corruption.
  package internal(set) var tornWrite: JournalCorruption?
  /// Empty if a node can start from the directory.
  package internal(set) var corruptions: [JournalCorruption] = []
  /// Corrupt blocks that recovery restores.
  package internal(set) var restorableBlocks: [RestorableBlock] = []
}

extension ControlStorage {
  /// Returns the number of blocks before the frames of a journal file; `nil` for any other file.
  package static func headerBlocks(of name: String) -> Int? {
    name == HardStateSlot.file ? HardStateSlot.count : SegmentHeader.number(of: name).map { _ in 1 }
  }

  /// Checks the directory of a stopped node, or a copy, without changing it.
  package static func inspect(
    _ directory: String
  ) throws(IOError) -> ControlStorageReport {
    let scan = try DirectoryScan(Directory(directory))
    var report = ControlStorageReport()
    report.isNew = scan.isNew
    report.corruptions = scan.corruptions
    report.snapshot = scan.snapshot?.snapshot.metadata
    if let slot = scan.slots?.newest {
      report.raftIncarnation = slot.raftIncarnation
      report.incarnation = slot.incarnation
      report.hardState = scan.recovery?.hardState ?? slot.state
    }
    report.configuration = report.snapshot?.configuration
    guard let log = scan.log else { return report }
    if let last = log.entries.last(where: { $0.kind == .configuration }),
      last.index > report.snapshot?.index ?? 0
    {
      // A decoding error is reported when a node starts from this log.
      report.configuration = try? RaftConfiguration(decoding: last.payload)
    }
    report.restorableBlocks = log.chain.restorableBlocks.filter { $0.frame <= scan.durableFrames }
    report.segments = log.segments.count
    if let first = log.entries.first, let last = log.entries.last {
      report.entries = first.index...last.index
      report.terms = min(first.term, last.term)...max(first.term, last.term)
    }
    if let torn = log.tornSegment, log.corruption == nil {
      report.tornWrite = JournalCorruption(torn.file, at: torn.end, "a torn write")
    } else if let slots = scan.slots, slots.other == nil, scan.corruptions.isEmpty {
      report.tornWrite = JournalCorruption(HardStateSlot.file, "a torn slot")
    }
    return report
  }

  /// Reads the state that a node would start from, without changing the directory, which must not
  /// be in use. Returns `nil` if it is new or corrupt; `inspect` distinguishes the two.
  package static func recovery(
    in directory: String
  ) throws(IOError) -> ControlRecovery? {
    try DirectoryScan(Directory(directory)).recovery
  }
}
