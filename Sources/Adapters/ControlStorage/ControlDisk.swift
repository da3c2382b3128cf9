internal import Journal
internal import Platform
internal import Records

/// The files of a control log, as the one thread that writes holds them.
///
/// Invariants:
/// - D1: a term is durable before any entry of it.
/// - D2: what the files say is committed is in them too, in entries or a snapshot.
/// - D3: a slot of the hard state names the last frame before it, a frame the last slot before it:
///   what either file has lost at its end shows in the other.
/// - D4: a file gets its final name when it is whole and durable.
struct ControlDisk: GroupLog {
  /// The state that the owner and the writer thread share.
  struct Shared: Sendable {
    /// The number that a snapshot's file must state now.
    var voidFrames: UInt64 = 0
    /// The snapshot whose file waits for its step.
    var prepared: PreparedSnapshot?
    var statistics = ControlStorageStatistics()

    mutating func observe(_ disk: borrowing ControlDisk) {
      voidFrames = disk.voidFrames
      statistics.syncs = disk.blocks.syncs
      statistics.logBytes = disk.log.byteCount
      statistics.segments = disk.log.segmentCount
      statistics.snapshotBytes = disk.snapshotBytes
    }
  }

  private let directory: Directory
  let life: UInt64
  let blocks: BlockWriter
  /// Where writes wait when the disk is full.
  private let reserve: DiskReserve?
  private var hard: HardStateFile
  private let mark: JournalMark?
  private(set) var log: LogWriter
  /// Frames up to this one do not count.
  private(set) var voidFrames: UInt64
  /// What the stored snapshot reflects; zero when there is none.
  private var snapshotIndex: UInt64
  private(set) var snapshotBytes: Int
  /// The newest commit that the owner named.
  private var commit: UInt64

  /// Opens what a scan has found sound; `recovery` is what it led to.
  init(
    _ directory: Directory, _ scan: DirectoryScan, _ slots: FoundSlots, log found: LogScan,
    _ recovery: ControlRecovery, segmentBytes: Int, reserve: DiskReserve?
  ) throws(IOError) {
    self.directory = directory
    self.reserve = reserve
    life = slots.newest.life
    blocks = BlockWriter(zeroStepBytes: SegmentPreparation.stepBytes)
    voidFrames = scan.snapshot?.voidFrames ?? 0
    snapshotIndex = scan.snapshot?.index ?? 0
    snapshotBytes = scan.snapshotBytes
    commit = recovery.hardState.commit
    hard = try HardStateFile(directory, blocks, slots)
    log = try LogWriter(
      directory, found, life: life, segmentBytes: segmentBytes,
      lastIndex: recovery.entries.last?.index ?? snapshotIndex, blocks, reserve)
    for name in scan.obsolete { try directory.remove(name) }
    // Names that a killed process has given may not be durable yet.
    try directory.sync()
    mark = try JournalMark(of: directory.path)
    try writeMark()
  }

  private func writeMark() throws(IOError) {
    try mark?.write([life, log.lastFrame, hard.slot.counter])
  }

  static var closed: IOError { IOError("use", "closed storage", code: 0) }

  mutating func write(_ steps: [ControlWrite], for writer: GroupWriter<Self>) throws(IOError) {
    for run in WriteRun.split(steps) {
      try write(
        run, prepared: run.takenSnapshot == nil ? nil : writer.update { $0.prepared.take() })
      try writeMark()
      writer.acknowledge(through: run.lastSequence, stepCount: run.stepCount) { $0.observe(self) }
    }
    if log.needsPreparation { try log.prepare() }
  }

  /// Carries out the steps of a run; all of it is durable when this returns. The file of a snapshot
  /// that was taken may be `prepared`.
  private mutating func write(
    _ run: WriteRun, prepared: PreparedSnapshot?
  ) throws(IOError) {
    try writeHardState(run)
    if let snapshot = run.installedSnapshot { try install(snapshot) }
    if let first = run.entries.first, let last = run.entries.last {
      precondition(
        first.index > max(commit, snapshotIndex),
        "entry \(first.index) is committed and cannot be replaced")
      precondition(
        last.term <= hard.slot.state.term,
        "D1: an entry of term \(last.term) in term \(hard.slot.state.term)")
      let newCommit = max(commit, run.hardState?.commit ?? 0)
      try log.append(run.entries, hardCounter: hard.slot.counter, commit: newCommit)
    }
    commit = max(commit, run.hardState?.commit ?? 0)
    if let snapshot = run.takenSnapshot { try take(snapshot, prepared) }
    if let through = run.compactedThrough { try log.drop(through: min(through, snapshotIndex)) }
  }

  /// Writes a slot when term, vote or incarnation changed. A commit alone waits for the next write:
  /// it may lag behind (`RaftHardState`), and each would cost a sync.
  private mutating func writeHardState(_ run: WriteRun) throws(IOError) {
    let old = hard.slot
    let new = run.hardState ?? old.state
    precondition(new.term >= old.state.term, "term \(new.term) after \(old.state.term)")
    precondition(
      new.term > old.state.term || old.state.vote == nil || new.vote == old.state.vote,
      "a second vote in term \(new.term)")
    let incarnation = max(run.incarnation ?? 0, old.incarnation)
    let isChanged =
      new.term != old.state.term || new.vote != old.state.vote || incarnation != old.incarnation
    guard isChanged else { return }
    try writeSlot { slot in
      slot.incarnation = incarnation
      slot.state.term = new.term
      slot.state.vote = new.vote
    }
  }

  /// Writes a slot with the commit of the steps before. That of this run may be about entries that
  /// are not written yet, in the place of which others may still stand: they would be taken for
  /// committed.
  private mutating func writeSlot(
    _ change: (inout HardStateSlot) -> Void
  ) throws(IOError) {
    let (commit, frame) = (min(commit, log.lastIndex), log.lastFrame)
    try hard.write { slot in
      slot.state.commit = max(slot.state.commit, commit)
      slot.durableFrame = frame
      change(&slot)
    }
  }

  /// Puts a leader's snapshot in the place of everything. The moment is the renaming of its file,
  /// which says how many frames it makes void.
  private mutating func install(_ snapshot: RaftSnapshot) throws(IOError) {
    precondition(
      snapshot.metadata.index >= snapshotIndex,
      "a snapshot of \(snapshot.metadata.index) after \(snapshotIndex)")
    voidFrames = log.lastFrame
    try reserve.whenRoom(\.isDiskFull) { () throws(IOError) in try store(snapshot) }
    try log.voidEntries(before: snapshot.metadata.index)
  }

  /// Stores a snapshot that this node made; the log stays.
  private mutating func take(
    _ snapshot: RaftSnapshot, _ prepared: PreparedSnapshot?
  ) throws(IOError) {
    precondition(
      snapshot.metadata.index <= log.lastIndex,
      "a snapshot of \(snapshot.metadata.index) while the log ends at \(log.lastIndex)")
    guard snapshot.metadata.index > snapshotIndex else { return }
    do throws(IOError) {
      // One that was prepared before an install states too few void frames.
      if let prepared, prepared.index == snapshot.metadata.index, prepared.voidFrames == voidFrames {
        try publish(prepared.index, byteCount: prepared.byteCount)
      } else {
        try store(snapshot)
      }
    } catch  where error.isDiskFull {
      // The log says the same, and stays until there is room for a snapshot.
    }
  }

  private mutating func store(_ snapshot: RaftSnapshot) throws(IOError) {
    let file = SnapshotFile(life: life, voidFrames: voidFrames, snapshot: snapshot)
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

  var idleDelay: UInt64? { log.wantsPreparation ? 0 : mark?.idleDelay }

  /// Prepares the next segment in steps, and then syncs the mark.
  mutating func idle() throws(IOError) {
    if log.wantsPreparation { try log.prepare() } else { try mark?.sync() }
  }

  /// Writes last slots, so that the next opening knows how far the log went.
  mutating func finish(for writer: GroupWriter<Self>) throws(IOError) {
    let slot = hard.slot
    let reached = min(commit, log.lastIndex)
    if slot.durableFrame != log.lastFrame || slot.state.commit < reached {
      try writeSlot { _ in }
    }
    try mark?.sync()
    writer.update { $0.observe(self) }
  }
}

/// A snapshot whose file is whole and durable, and has no name yet.
struct PreparedSnapshot: Hashable, Sendable {
  let index: UInt64
  let voidFrames: UInt64
  let byteCount: Int
}
