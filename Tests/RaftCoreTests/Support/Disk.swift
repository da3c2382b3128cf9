import RaftCore
import Records

/// A simulated disk that loses unsynced writes when its node crashes.
struct Disk {
  /// The durable state.
  private(set) var recovery: ControlRecovery
  /// In-flight writes, oldest first.
  private var pending: [ControlWrite] = []

  init(incarnation: UInt64 = 0) {
    recovery = ControlRecovery(raftIncarnation: incarnation)
  }

  init(_ recovery: ControlRecovery) {
    self.recovery = recovery
  }

  mutating func begin(_ write: ControlWrite) {
    pending.append(write)
  }

  /// Makes all writes through `sequence` durable.
  mutating func sync(through sequence: UInt64) {
    while let first = pending.first, first.sequence <= sequence {
      Disk.apply(first, on: &recovery)
      pending.removeFirst()
    }
  }

  /// Drops in-flight writes except the first `survivors`, which persist without being acknowledged.
  mutating func crash(survivors: Int) {
    for write in pending.prefix(survivors) { Disk.apply(write, on: &recovery) }
    pending.removeAll()
  }

  var pendingCount: Int { pending.count }

  var lastIndex: UInt64 {
    max(recovery.entries.last?.index ?? 0, recovery.snapshot?.metadata.index ?? 0)
  }

  /// Returns whether an entry is durable, in the log or in a snapshot.
  func holds(_ index: UInt64, term: UInt64) -> Bool {
    if let snapshot = recovery.snapshot, index <= snapshot.metadata.index { return true }
    guard let first = recovery.entries.first, index >= first.index,
      index - first.index < UInt64(recovery.entries.count)
    else { return false }
    return recovery.entries[Int(index - first.index)].term == term
  }

  private static func apply(_ write: ControlWrite, on recovery: inout ControlRecovery) {
    if let hardState = write.hardState { recovery.hardState = hardState }
    if let installed = write.installedSnapshot {
      recovery.snapshot = installed
      recovery.entries.removeAll()
    }
    if let first = write.entries.first {
      recovery.entries.removeAll { $0.index >= first.index }
      recovery.entries.append(contentsOf: write.entries)
    }
    if let taken = write.localSnapshot { recovery.snapshot = taken }
    if let through = write.compactedThrough {
      recovery.entries.removeAll { $0.index <= through }
    }
  }
}
