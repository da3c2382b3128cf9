internal import Primitives
internal import Records

/// The simulated disk of a node's Raft log. Writes become durable in order, by group commit.
///
/// As in the real storage, a crash keeps a prefix of the in-flight group, and a prefix of the next
/// write's parts, in the order in which `ControlWrite` declares them.
struct SimulatedControlDisk {
  /// The Raft member that owns the disk.
  private(set) var member: RaftMember

  // The durable state.
  private(set) var recovery: ControlRecovery

  // Writes that wait for the next group; lost in a crash.
  private(set) var queued: [ControlWrite] = []
  private(set) var inFlight: [ControlWrite] = []

  init(_ member: RaftMember) {
    self.member = member
    recovery = ControlRecovery(raftIncarnation: member.incarnation)
  }

  /// The last entry that is durable.
  var lastIndex: UInt64 { recovery.entries.last?.index ?? recovery.snapshot?.metadata.index ?? 0 }

  /// The durable entry at an index.
  func entry(_ index: UInt64) -> RaftEntry? {
    guard let first = recovery.entries.first, index >= first.index, index <= lastIndex else {
      return nil
    }
    return recovery.entries[Int(index - first.index)]
  }

  /// Whether an entry is durable, by itself or as part of a snapshot.
  func holds(_ entry: RaftEntry) -> Bool {
    if let head = recovery.snapshot?.metadata, head.index >= entry.index { return true }
    return self.entry(entry.index) == entry
  }

  /// Queues a write. Returns true if the disk is idle, so the caller must start a group.
  mutating func submit(_ write: ControlWrite) -> Bool {
    queued.append(write)
    return inFlight.isEmpty
  }

  /// Starts a commit of everything queued; false when there is nothing.
  mutating func startGroup() -> Bool {
    precondition(inFlight.isEmpty, "a group is started while one is under way")
    guard !queued.isEmpty else { return false }
    swap(&queued, &inFlight)
    return true
  }

  /// Makes the in-flight group durable, and returns its last sequence number.
  mutating func finishGroup() -> UInt64 {
    guard let last = inFlight.last else { preconditionFailure("no group is under way") }
    // Swapped out, so that the disk is not copied while it is written.
    var group: [ControlWrite] = []
    swap(&group, &inFlight)
    for write in group { store(write, parts: .max, entries: .max) }
    group.removeAll(keepingCapacity: true)
    swap(&group, &inFlight)
    return last.sequence
  }

  /// Drops a random suffix of the unsynced data. Returns true if a write was torn.
  mutating func crash(_ random: inout Xoshiro256) -> Bool {
    let survivorCount = random.next(below: inFlight.count + 1)
    for write in inFlight.prefix(survivorCount) { store(write, parts: .max, entries: .max) }
    var isTorn = false
    if survivorCount < inFlight.count {
      let write = inFlight[survivorCount]
      let parts = random.next(below: 4)
      let entries = random.next(below: write.entries.count + 1)
      isTorn = parts > 0
      store(write, parts: parts, entries: entries)
    }
    inFlight.removeAll()
    queued.removeAll()
    return isTorn
  }

  /// Stores the initial write of a restored cluster's log.
  mutating func begin(with step: ControlWrite) { store(step, parts: .max, entries: .max) }

  /// Erases the disk and starts a new incarnation.
  mutating func wipe(incarnation: UInt64) {
    self = SimulatedControlDisk(RaftMember(node: member.node, incarnation: incarnation))
  }

  private mutating func store(_ write: ControlWrite, parts: Int, entries: Int) {
    guard parts > 0 else { return }
    if let incarnation = write.incarnation { recovery.incarnation = incarnation }
    if let hardState = write.hardState { recovery.hardState = hardState }
    guard parts > 1 else { return }
    if let snapshot = write.installedSnapshot {
      recovery.snapshot = snapshot
      recovery.entries.removeAll()
    }
    guard parts > 2 else { return }
    append(write.entries.prefix(entries))
    guard parts > 3 else { return }
    if let snapshot = write.localSnapshot { recovery.snapshot = snapshot }
    if let index = write.compactedThrough {
      recovery.entries.removeAll { $0.index <= index }
    }
  }

  private mutating func append(_ entries: some Collection<RaftEntry>) {
    guard let first = entries.first else { return }
    while let last = recovery.entries.last, last.index >= first.index {
      recovery.entries.removeLast()
    }
    recovery.entries.append(contentsOf: entries)
  }
}
