internal import Journal
internal import Platform
internal import Records

/// A read-only scan of the files of a Raft log.
struct DirectoryScan: Sendable {
  /// Whether the directory has never held a Raft log.
  private(set) var isNew = false
  /// The slots of the hard state; `nil` when both are torn.
  private(set) var slots: RecoveredSlots?
  private(set) var snapshot: SnapshotFile?
  private(set) var snapshotBytes = 0
  private(set) var log: LogScan?
  /// Files that are not needed: unfinished ones and older snapshots.
  private(set) var obsoleteFiles: [String] = []
  private(set) var corruptions: [JournalCorruption] = []
  /// The last acknowledged frame and slot counter, according to the `JournalMark`.
  private(set) var mark: (raftIncarnation: UInt64, frame: UInt64, slot: UInt64)?

  /// Reads a directory.
  init(_ directory: Directory) throws(IOError) {
    mark = JournalMark.read(of: directory.path).map { ($0[0], $0[1], $0[2]) }
    let names = try directory.names()
    let segments = names.compactMap(SegmentHeader.number(of:))
    let snapshots = names.compactMap(SnapshotFile.index(of:))
    obsoleteFiles = names.filter { $0.hasSuffix(FileName.temporarySuffix) }
    obsoleteFiles += snapshots.dropLast().map(SnapshotFile.file)
    guard names.contains(HardStateSlot.file) else {
      isNew = segments.isEmpty && snapshots.isEmpty
      if !isNew {
        corruptions.append(JournalCorruption(HardStateSlot.file, "is missing, but a log exists"))
      }
      return
    }
    readSlots(try JournalFile.read(HardStateSlot.file, in: directory))
    guard let slot = slots?.newest else { return }
    if let index = snapshots.last {
      let file = try StoredFile(reading: "\(directory.path)/\(SnapshotFile.file(index))")
      readSnapshot(index, try file.read(at: 0, count: file.byteCount()) ?? [], slot.raftIncarnation)
    }
    var log = LogScan(
      raftIncarnation: slot.raftIncarnation, supersededFrames: snapshot?.supersededFrames ?? 0)
    for number in segments {
      log.add(number, try JournalFile.read(SegmentHeader.file(number), in: directory))
    }
    self.log = log
    if let corruption = log.corruption {
      corruptions.append(corruption)
    } else if corruptions.isEmpty {
      crossCheck(slot, log)
    }
  }

  var durableFrames: UInt64 { max(slots?.newest.durableFrame ?? 0, mark?.frame ?? 0) }

  /// The state that a node starts from; `nil` if the directory is new or corrupt.
  var recovery: ControlRecovery? {
    guard corruptions.isEmpty, let slot = slots?.newest, let log else { return nil }
    var recovery = ControlRecovery(raftIncarnation: slot.raftIncarnation)
    recovery.incarnation = slot.incarnation
    recovery.hardState = slot.state
    recovery.hardState.commit = max(slot.state.commit, log.commit, snapshot?.index ?? 0)
    recovery.snapshot = snapshot?.snapshot
    recovery.entries = log.entries
    return recovery
  }

  private mutating func readSlots(_ bytes: [UInt8]) {
    slots = RecoveredSlots(bytes)
    guard let slots else {
      corruptions.append(
        JournalCorruption(HardStateSlot.file, "both slots fail their checksums: the vote is lost"))
      return
    }
    if slots.areMismatched {
      corruptions.append(
        JournalCorruption(HardStateSlot.file, "the two slots belong to different files"))
    }
  }

  private mutating func readSnapshot(_ index: UInt64, _ bytes: [UInt8], _ raftIncarnation: UInt64) {
    let name = SnapshotFile.file(index)
    guard let file = SnapshotFile.decode(in: bytes), file.index == index else {
      corruptions.append(JournalCorruption(name, "differs from what was written"))
      return
    }
    if file.raftIncarnation != raftIncarnation {
      corruptions.append(JournalCorruption(name, "belongs to another incarnation of the log"))
    }
    snapshot = file
    snapshotBytes = bytes.count
  }

  /// Cross-checks the files to detect a lost tail, which within one file looks like a torn write.
  private mutating func crossCheck(_ slot: HardStateSlot, _ log: LogScan) {
    let snapshotIndex = snapshot?.index ?? 0
    let last = log.entries.last?.index ?? snapshotIndex
    let end = log.activeIndex.map { log.segments[$0] }
    let file = end?.file ?? SegmentHeader.file(1)
    let offset = end?.end ?? 0
    func require(
      _ condition: Bool, _ file: String, _ offset: Int, _ finding: @autoclosure () -> String
    ) {
      if !condition { corruptions.append(JournalCorruption(file, at: offset, finding())) }
    }
    require(
      mark.map { $0.raftIncarnation == slot.raftIncarnation } ?? true, HardStateSlot.file, 0,
      "belongs to another incarnation of the log")
    let counter = max(log.slotCounter, mark?.slot ?? 0)
    let frames = durableFrames
    // With a `JournalMark`, each change is mirrored to both slots, so losing the second write
    // loses no state.
    require(
      counter <= slot.counter + (mark != nil && slots?.other == nil ? 1 : 0), HardStateSlot.file,
      0, "write \(slot.counter) is the newest, but write \(counter) was durable")
    require(
      log.entries.last.map { $0.term <= slot.state.term } ?? true, HardStateSlot.file, 0,
      "term \(slot.state.term) is older than the log's last entry")
    require(
      frames <= log.chain.lastFrame, file, offset,
      "the log ends after frame \(log.chain.lastFrame), "
        + "but \(frames) frames were durable")
    require(
      (snapshot?.supersededFrames ?? 0) <= log.chain.lastFrame, file, offset,
      "the log ends after frame \(log.chain.lastFrame), before what the snapshot replaced")
    require(
      !log.segments.isEmpty || snapshot == nil, file, offset, "the log is missing")
    require(
      (log.entries.first?.index ?? 0) <= snapshotIndex + 1, file, offset,
      "the log begins at entry \(log.entries.first?.index ?? 0), the snapshot ends at "
        + "\(snapshotIndex)"
    )
    require(
      max(slot.state.commit, log.commit) <= max(last, snapshotIndex), file, offset,
      "the log ends at entry \(last), but more was committed")
    require(
      last >= snapshotIndex, file, offset,
      "the log ends at entry \(last), before its own snapshot's \(snapshotIndex)")
  }
}
