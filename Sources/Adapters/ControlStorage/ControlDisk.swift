internal import Journal
internal import Platform
internal import Records

/// The files of a Raft log, owned by its writer thread. A step is one `ControlWrite`; the mark is a
/// separate record of the last acknowledged write.
///
/// Invariants:
/// - D1: a term is durable before any of its entries.
/// - D2: everything up to the stored commit index is stored too, as entries or in a snapshot.
/// - D3: each hard state slot records the preceding log frame, and each frame the preceding slot,
///   so a lost tail in either file is detected from the other.
/// - D4: a file gets its final name only when it is complete and durable.
struct ControlDisk: GroupLog {
  /// The state that the owner and the writer thread share.
  struct SharedState: Sendable {
    /// The `supersededFrames` value that a new snapshot file must record.
    var supersededFrames: UInt64 = 0
    /// The snapshot file written ahead of its step, if any.
    var prepared: PreparedSnapshot?
    var statistics = ControlStorageStatistics()

    mutating func observe(_ disk: borrowing ControlDisk) {
      supersededFrames = disk.supersededFrames
      statistics.syncs = disk.blocks.syncs
      statistics.logBytes = disk.log.byteCount
      statistics.segments = disk.log.segmentCount
      statistics.snapshotBytes = disk.snapshotBytes
    }
  }

  private let directory: Directory
  let raftIncarnation: UInt64
  let blocks: BlockWriter
  /// Lets writes wait for free space when the disk is full.
  private let reserve: DiskReserve?
  private var hardStateFile: HardStateFile
  private let mark: JournalMark?
  private(set) var log: LogWriter
  /// Frames up to this number are superseded by an installed snapshot.
  private(set) var supersededFrames: UInt64
  /// The last index included in the stored snapshot; zero without one.
  private var snapshotIndex: UInt64
  private(set) var snapshotBytes: Int
  /// The highest commit index that the owner has submitted.
  private var commit: UInt64

  /// Opens a directory that a scan has validated; `recovery` is the scan's result.
  init(
    _ directory: Directory, _ scan: DirectoryScan, _ slots: RecoveredSlots, log logScan: LogScan,
    _ recovery: ControlRecovery, segmentBytes: Int, reserve: DiskReserve?
  ) throws(IOError) {
    self.directory = directory
    self.reserve = reserve
    raftIncarnation = slots.newest.raftIncarnation
    blocks = BlockWriter(zeroStepBytes: SegmentPreparation.stepBytes)
    supersededFrames = scan.snapshot?.supersededFrames ?? 0
    snapshotIndex = scan.snapshot?.index ?? 0
    snapshotBytes = scan.snapshotBytes
    commit = recovery.hardState.commit
    hardStateFile = try HardStateFile(directory, blocks, slots)
    log = try LogWriter(
      directory, logScan, raftIncarnation: raftIncarnation, segmentBytes: segmentBytes,
      lastIndex: recovery.entries.last?.index ?? snapshotIndex, blocks, reserve)
    for name in scan.obsoleteFiles { try directory.remove(name) }
    // Directory entries created by a killed process may not be durable yet.
    try directory.sync()
    mark = try JournalMark(of: directory.path)
    try writeMark()
  }

  private func writeMark() throws(IOError) {
    try mark?.write([raftIncarnation, log.lastFrame, hardStateFile.slot.counter])
  }

  static var closed: IOError { IOError("use", "closed storage", code: 0) }

  mutating func write(_ steps: [ControlWrite], for writer: GroupWriter<Self>) throws(IOError) {
    for batch in StepBatch.split(steps) {
      try write(
        batch, prepared: batch.localSnapshot == nil ? nil : writer.update { $0.prepared.take() })
      try writeMark()
      writer.acknowledge(through: batch.lastSequence, stepCount: batch.stepCount) {
        $0.observe(self)
      }
    }
    if log.needsPreparation { try log.prepare() }
  }

  /// Writes a batch of steps, which is durable on return. `prepared` is the file of its local
  /// snapshot, if already written.
  private mutating func write(
    _ batch: StepBatch, prepared: PreparedSnapshot?
  ) throws(IOError) {
    try writeHardState(batch)
    if let snapshot = batch.installedSnapshot { try install(snapshot) }
    if let first = batch.entries.first, let last = batch.entries.last {
      precondition(
        first.index > max(commit, snapshotIndex),
        "entry \(first.index) is committed and cannot be replaced")
      precondition(
        last.term <= hardStateFile.slot.state.term,
        "D1: an entry of term \(last.term) in term \(hardStateFile.slot.state.term)")
      let newCommit = max(commit, batch.hardState?.commit ?? 0)
      try log.append(batch.entries, slotCounter: hardStateFile.slot.counter, commit: newCommit)
    }
    commit = max(commit, batch.hardState?.commit ?? 0)
    guard batch.localSnapshot != nil || batch.compactedThrough != nil else { return }
    try BackgroundJob.snapshot.hold { () throws(IOError) in
      if let snapshot = batch.localSnapshot { try storeLocalSnapshot(snapshot, prepared) }
      if let through = batch.compactedThrough { try log.drop(through: min(through, snapshotIndex)) }
    }
  }

  /// Writes a slot if the term, vote or incarnation changed. A change of the commit index alone
  /// waits for the next write: it may lag (`RaftHardState`), and would cost a sync.
  private mutating func writeHardState(_ batch: StepBatch) throws(IOError) {
    let old = hardStateFile.slot
    let new = batch.hardState ?? old.state
    precondition(new.term >= old.state.term, "term \(new.term) after \(old.state.term)")
    precondition(
      new.term > old.state.term || old.state.vote == nil || new.vote == old.state.vote,
      "a second vote in term \(new.term)")
    let incarnation = max(batch.incarnation ?? 0, old.incarnation)
    let isChanged =
      new.term != old.state.term || new.vote != old.state.vote || incarnation != old.incarnation
    guard isChanged else { return }
    try writeSlot { slot in
      slot.incarnation = incarnation
      slot.state.term = new.term
      slot.state.vote = new.vote
    }
  }

  /// Writes a slot with the commit index of earlier batches. This batch's index may cover entries
  /// that are not written yet, and the stale entries that they replace would then appear committed.
  private mutating func writeSlot(
    _ change: (inout HardStateSlot) -> Void
  ) throws(IOError) {
    let (commit, frame) = (min(commit, log.lastIndex), log.lastFrame)
    try hardStateFile.write { slot in
      slot.state.commit = max(slot.state.commit, commit)
      slot.durableFrame = frame
      change(&slot)
    }
  }

  /// Replaces the log with a leader's snapshot. The commit point is the rename of the snapshot
  /// file, which records how many frames it supersedes.
  private mutating func install(_ snapshot: RaftSnapshot) throws(IOError) {
    precondition(
      snapshot.metadata.index >= snapshotIndex,
      "a snapshot of \(snapshot.metadata.index) after \(snapshotIndex)")
    supersededFrames = log.lastFrame
    try reserve.retryWhileFull(\.isDiskFull) { () throws(IOError) in try store(snapshot) }
    try log.discardEntries(before: snapshot.metadata.index)
  }

  /// Stores a snapshot taken by this node, and keeps the log.
  private mutating func storeLocalSnapshot(
    _ snapshot: RaftSnapshot, _ prepared: PreparedSnapshot?
  ) throws(IOError) {
    precondition(
      snapshot.metadata.index <= log.lastIndex,
      "a snapshot of \(snapshot.metadata.index) while the log ends at \(log.lastIndex)")
    guard snapshot.metadata.index > snapshotIndex else { return }
    do throws(IOError) {
      // A file prepared before an install records too few superseded frames.
      if let prepared, prepared.index == snapshot.metadata.index,
        prepared.supersededFrames == supersededFrames
      {
        try publish(prepared.index, byteCount: prepared.byteCount)
      } else {
        try store(snapshot)
      }
    } catch  where error.isDiskFull {
      // The log holds the same state, and is kept until there is space for a snapshot.
    }
  }

  private mutating func store(_ snapshot: RaftSnapshot) throws(IOError) {
    let file = SnapshotFile(
      raftIncarnation: raftIncarnation, supersededFrames: supersededFrames, snapshot: snapshot)
    let byteCount = try blocks.measure { () throws(IOError) in
      try file.prepare(in: directory)
    }
    try publish(file.index, byteCount: byteCount)
  }

  private mutating func publish(
    _ index: UInt64, byteCount: Int
  ) throws(IOError) {
    try SnapshotFile.publish(index, in: directory)
    if snapshotIndex > 0 && snapshotIndex != index {
      try directory.remove(SnapshotFile.file(snapshotIndex))
    }
    snapshotIndex = index
    snapshotBytes = byteCount
  }

  var hasIdleWork: Bool { log.wantsPreparation }

  /// Prepares the next segment in steps.
  mutating func idle() throws(IOError) {
    try BackgroundJob.checkpoint.hold { () throws(IOError) in try log.prepare() }
  }

  /// Writes final slots, so that recovery knows where the log ended.
  mutating func finish(for writer: GroupWriter<Self>) throws(IOError) {
    let slot = hardStateFile.slot
    let storedCommit = min(commit, log.lastIndex)
    if slot.durableFrame != log.lastFrame || slot.state.commit < storedCommit {
      try writeSlot { _ in }
    }
    try mark?.sync()
    writer.update { $0.observe(self) }
  }
}

/// A snapshot file that is complete and durable, but still has its temporary name.
struct PreparedSnapshot: Hashable, Sendable {
  let index: UInt64
  let supersededFrames: UInt64
  let byteCount: Int
}
