internal import Journal
internal import Platform
internal import Records

/// The content of the files of a control log, read without changing any.
struct DirectoryScan: Sendable {
  /// Whether no control log was ever begun here.
  private(set) var isNew = false
  /// The slots of the hard state; `nil` when both are torn.
  private(set) var slots: FoundSlots?
  private(set) var snapshot: SnapshotFile?
  private(set) var snapshotBytes = 0
  private(set) var log: LogScan?
  /// Files that are not needed: unfinished ones and older snapshots.
  private(set) var obsolete: [String] = []
  private(set) var damages: [JournalDamage] = []
  /// The last frame and write of a slot that were acknowledged, if a mark says so.
  private(set) var marked: (life: UInt64, frame: UInt64, slot: UInt64)?

  /// Reads a directory.
  init(_ directory: Directory) throws(IOError) {
    marked = JournalMark.read(of: directory.path).map { ($0[0], $0[1], $0[2]) }
    let names = try directory.names()
    let segments = names.compactMap(SegmentHeader.number(of:))
    let snapshots = names.compactMap(SnapshotFile.index(of:))
    obsolete = names.filter { $0.hasSuffix(FileName.unfinished) }
    obsolete += snapshots.dropLast().map(SnapshotFile.file)
    guard names.contains(HardStateSlot.file) else {
      isNew = segments.isEmpty && snapshots.isEmpty
      if !isNew {
        damages.append(JournalDamage(HardStateSlot.file, "is missing, but a log exists"))
      }
      return
    }
    readSlots(try JournalFile.read(HardStateSlot.file, in: directory))
    guard let slot = slots?.newest else { return }
    if let index = snapshots.last {
      let file = try StoredFile(reading: "\(directory.path)/\(SnapshotFile.file(index))")
      readSnapshot(index, try file.read(at: 0, count: file.byteCount()) ?? [], slot.life)
    }
    var log = LogScan(life: slot.life, voidFrames: snapshot?.voidFrames ?? 0)
    for number in segments {
      log.add(number, try JournalFile.read(SegmentHeader.file(number), in: directory))
    }
    self.log = log
    if let damage = log.damage {
      damages.append(damage)
    } else if damages.isEmpty {
      compare(slot, log)
    }
  }

  var durableFrames: UInt64 { max(slots?.newest.durableFrame ?? 0, marked?.frame ?? 0) }

  /// What a node starts from; `nil` when the directory is new or damaged.
  var recovery: ControlRecovery? {
    guard damages.isEmpty, let slot = slots?.newest, let log else { return nil }
    var recovery = ControlRecovery(raftIncarnation: slot.life)
    recovery.incarnation = slot.incarnation
    recovery.hardState = slot.state
    recovery.hardState.commit = max(slot.state.commit, log.commit, snapshot?.index ?? 0)
    recovery.snapshot = snapshot?.snapshot
    recovery.entries = log.entries
    return recovery
  }

  private mutating func readSlots(_ bytes: [UInt8]) {
    slots = FoundSlots(bytes)
    guard let slots else {
      damages.append(
        JournalDamage(HardStateSlot.file, "both slots fail their checksums: the vote is lost"))
      return
    }
    if slots.areForeign {
      damages.append(JournalDamage(HardStateSlot.file, "the two slots belong to different files"))
    }
  }

  private mutating func readSnapshot(_ index: UInt64, _ bytes: [UInt8], _ life: UInt64) {
    let name = SnapshotFile.file(index)
    guard let file = SnapshotFile.found(in: bytes), file.index == index else {
      damages.append(JournalDamage(name, "differs from what was written"))
      return
    }
    if file.life != life {
      damages.append(JournalDamage(name, "belongs to another incarnation of the log"))
    }
    snapshot = file
    snapshotBytes = bytes.count
  }

  /// Compares the files with each other: each shows what the others have lost at their ends, which
  /// by itself looks like a write that a crash has torn.
  private mutating func compare(_ slot: HardStateSlot, _ log: LogScan) {
    let reflected = snapshot?.index ?? 0
    let last = log.entries.last?.index ?? reflected
    let end = log.activeIndex.map { log.segments[$0] }
    let file = end?.file ?? SegmentHeader.file(1)
    let place = end?.end ?? 0
    func require(_ holds: Bool, _ file: String, _ place: Int, _ finding: @autoclosure () -> String)
    {
      if !holds { damages.append(JournalDamage(file, at: place, finding())) }
    }
    require(
      marked.map { $0.life == slot.life } ?? true, HardStateSlot.file, 0,
      "belongs to another incarnation of the log")
    let (counter, frames) = (max(log.hardCounter, marked?.slot ?? 0), durableFrames)
    // Programs that keep a mark write both slots, so the second write adds nothing.
    require(
      counter <= slot.counter + (marked != nil && slots?.other == nil ? 1 : 0), HardStateSlot.file,
      0, "write \(slot.counter) is the newest, but write \(counter) was durable")
    require(
      log.entries.last.map { $0.term <= slot.state.term } ?? true, HardStateSlot.file, 0,
      "term \(slot.state.term) is older than the log's last entry")
    require(
      frames <= log.chain.lastFrame, file, place,
      "the log ends after frame \(log.chain.lastFrame), "
        + "but \(frames) frames were durable")
    require(
      (snapshot?.voidFrames ?? 0) <= log.chain.lastFrame, file, place,
      "the log ends after frame \(log.chain.lastFrame), before what the snapshot replaced")
    require(
      !log.segments.isEmpty || snapshot == nil, file, place, "the log is missing")
    require(
      (log.entries.first?.index ?? 0) <= reflected + 1, file, place,
      "the log begins at entry \(log.entries.first?.index ?? 0), the snapshot ends at \(reflected)")
    require(
      max(slot.state.commit, log.commit) <= max(last, reflected), file, place,
      "the log ends at entry \(last), but more was committed")
    require(
      last >= reflected, file, place,
      "the log ends at entry \(last), before its own snapshot's \(reflected)")
  }
}
