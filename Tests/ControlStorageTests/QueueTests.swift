import ControlStorage
import Glibc
import Journal
import Platform
import Records
import StorageTestKit
import Synchronization
import Testing

@Suite struct QueueTests {
  @Test func `queued writes are group-committed and reported in order`() throws {
    let directory = try TemporaryDirectory()
    let reports = CallbackLog()
    let barrier = WriterBarrier()
    let storage = try ControlStorage.open(
      directory.control, reports, interception: barrier.interception
    ).storage
    try storage.write(.step(1, term: 1, entries: RaftEntry.run(1...1, term: 1)))
    barrier.arm()
    #expect(
      storage.submit(.step(2, term: 1, entries: RaftEntry.run(2...2, term: 1))) == .accepted)
    barrier.waitForArrival()
    for index in UInt64(3)...50 {
      let entries = RaftEntry.run(index...index, term: 1)
      #expect(storage.submit(.step(index, term: 1, entries: entries)) == .accepted)
    }
    #expect(storage.statistics.queue.queuedSteps >= 48)
    let before = storage.statistics
    barrier.open()
    try storage.flush()
    try storage.close()
    let after = storage.statistics
    #expect(after.queue.groups <= before.queue.groups + 2)
    #expect(after.syncs.count <= before.syncs.count + 2 + 3, "two groups, and the slots at closing")
    #expect(after.queue.steps == 50)
    #expect(reports.durable == reports.durable.sorted())
    #expect(reports.lastDurable == 50)
    let recovery = try ControlStorage.open(directory.control).recovery
    #expect(recovery.entries == RaftEntry.run(1...50, term: 1))
  }

  @Test func `a full queue rejects writes, and an empty one accepts an oversized write`() throws {
    let directory = try TemporaryDirectory()
    let barrier = WriterBarrier()
    let storage = try ControlStorage.open(
      directory.control, interception: barrier.interception
    ) { options in
      options.queuedStepsMax = 4
      options.queuedBytesMax = 1_000
    }.storage
    try storage.write(
      .step(1, term: 1, entries: RaftEntry.run(1...4, term: 1, byteCount: 9_000)))
    barrier.arm()
    #expect(
      storage.submit(.step(2, term: 1, entries: RaftEntry.run(5...5, term: 1))) == .accepted)
    barrier.waitForArrival()
    var sequence: UInt64 = 3
    while storage.submit(.step(sequence)) == .accepted { sequence += 1 }
    #expect(sequence <= 8)
    #expect(storage.isFull)
    #expect(storage.submit(.step(sequence)) == .busy)
    #expect(storage.statistics.queue.refusals == 2)
    barrier.open()
    try storage.flush()
    #expect(!storage.isFull)
    #expect(storage.submit(.step(sequence)) == .accepted)
    try storage.close()
    #expect(storage.submit(.step(sequence + 1)) == .stopped)
  }

  @Test func `a term is durable before its entries, even in a group commit`() throws {
    let directory = try TemporaryDirectory()
    let crash = CrashInjector(after: nil)
    let storage = try ControlStorage.open(
      directory.control, interception: crash.interception
    ).storage
    for term in UInt64(1)...40 {
      let entries = RaftEntry.run(term...term, term: term)
      #expect(storage.submit(.step(term, term: term, entries: entries)) == .accepted)
    }
    try storage.close()
    var writes = crash.operations.compactMap { operation -> String? in
      guard case .write(let file, _, _, let isDurable) = operation, isDurable else { return nil }
      return file
    }
    #expect(writes.first == "hard-state")
    while let position = writes.firstIndex(where: { $0.hasPrefix("log-") }) {
      #expect(writes[..<position].contains("hard-state"))
      writes.removeSubrange(...position)
    }
  }

  @Test func `a temporary file is synced before its rename, and other writes are synchronous`()
    throws
  {
    let directory = try TemporaryDirectory()
    let crash = CrashInjector(after: nil)
    let storage = try ControlStorage.open(
      directory.control, interception: crash.interception
    ).storage
    for index in UInt64(1)...80 {
      let entries = RaftEntry.run(index...index, term: 1)
      try storage.write(.step(index, term: 1, commit: index, entries: entries))
    }
    try storage.write(
      .step(81) {
        $0.localSnapshot = .make(70, term: 1)
        $0.compactedThrough = 70
      },
      .step(82, term: 1, commit: 200) { $0.installedSnapshot = .make(200, term: 1) })
    try storage.close()
    var unsynced: Set<String> = []
    var renamed = 0
    for (position, operation) in crash.operations.enumerated() {
      switch operation {
      case .write(let file, _, _, let isDurable):
        #expect(isDurable != file.hasSuffix(".tmp"), "\(file)")
        if !isDurable { unsynced.insert(file) }
      case .sync(let file):
        unsynced.remove(file)
      case .rename(let from, _):
        #expect(!unsynced.contains(from))
        #expect(crash.operations[position + 1] == .syncDirectory)
        renamed += 1
      case .open, .reserve, .remove, .syncDirectory:
        break
      }
    }
    #expect(renamed >= 6, "the hard state, three segments and two snapshots")
  }

  /// Prepares `snapshot`, then writes `steps`. Returns the number of snapshot file writes after
  /// `prepare`, and the recovered snapshot.
  private func writesOfSnapshot(
    _ snapshot: RaftSnapshot, _ steps: ControlWrite...
  ) throws -> (count: Int, stored: RaftSnapshot?) {
    let directory = try TemporaryDirectory()
    let crash = CrashInjector(after: nil)
    let storage = try ControlStorage.open(
      directory.control, interception: crash.interception
    ).storage
    try storage.write(.step(1, term: 1, commit: 20, entries: RaftEntry.run(1...20, term: 1)))
    storage.prepare(snapshot)
    let before = crash.operations.count
    for step in steps { try storage.write(step) }
    let count = crash.operations[before...].count { operation in
      if case .write(let file, _, _, _) = operation { file.hasPrefix("snapshot") } else { false }
    }
    try storage.close()
    return (count, try ControlStorage.open(directory.control).recovery.snapshot)
  }

  @Test func `a prepared snapshot is only renamed by the step that stores it`() throws {
    let snapshot = RaftSnapshot.make(20, term: 1, byteCount: RaftSnapshotMetadata.chunkBytes * 6)
    let (count, stored) = try writesOfSnapshot(snapshot, .step(2) { $0.localSnapshot = snapshot })
    #expect(count == 0)
    #expect(stored == snapshot)
  }

  @Test func `a prepared snapshot is written again after an installed one`() throws {
    let snapshot = RaftSnapshot.make(40, term: 1)
    let (count, stored) = try writesOfSnapshot(
      snapshot,
      .step(2, term: 1, commit: 30) { $0.installedSnapshot = .make(30, term: 1) },
      .step(3, term: 1, commit: 40, entries: RaftEntry.run(31...40, term: 1)),
      .step(4) { $0.localSnapshot = snapshot })
    #expect(count > 1)
    #expect(stored == snapshot)
  }

  static let operations = ["open", "reserve", "write", "sync", "rename", "remove", "directory"]

  @Test(arguments: operations)
  func `after a failed operation nothing is reported and nothing is written`(
    _ kind: String
  ) throws {
    let directory = try TemporaryDirectory()
    let reports = CallbackLog()
    let failing = FailingOperation(kind)
    let storage = try ControlStorage.open(
      directory.control, reports, interception: failing.interception
    ).storage
    try storage.write(.step(1, term: 1, commit: 1, entries: RaftEntry.run(1...1, term: 1)))
    failing.arm()
    let install = ControlWrite.step(2, term: 2, vote: 1) {
      $0.installedSnapshot = .make(9, term: 1)
    }
    _ = storage.submit(install)
    var sequence: UInt64 = 3
    while true {
      let entries = RaftEntry.run(sequence + 7...sequence + 7, term: 2)
      let step = ControlWrite.step(sequence, term: 2, vote: 1, entries: entries)
      guard storage.submit(step) != .stopped else { break }
      sequence += 1
      // Either the step is durable or storage has failed.
      do { try storage.flush() } catch { break }
    }
    #expect(throws: IOError.self) { try storage.close() }
    #expect(reports.failures.count == 1)
    #expect(reports.failures.first == storage.failure)
    #expect(storage.failure?.code == EIO)
    #expect(failing.operationsAfterFailure == 0)
    #expect(storage.submit(.step(sequence + 1)) == .stopped)
    let recovery = try ControlStorage.open(directory.control).recovery
    #expect(recovery.entries.last?.index ?? recovery.snapshot?.metadata.index ?? 0 >= 1)
  }

  @Test func `a full disk fails a write only when the segment has no space left`() throws {
    let directory = try TemporaryDirectory()
    let reports = CallbackLog()
    let full = FileInterception { operation in
      if case .reserve(let file, _) = operation, file != "log-00000000000000000001.tmp" {
        return .fail(code: ENOSPC)
      }
      return .proceed
    }
    let storage = try ControlStorage.open(directory.control, reports, interception: full).storage
    // A frame and its parity take two blocks.
    let blocks = UInt64(ControlStorageOptions.segmentBytesMin / 8_192)
    for index in 1...blocks {
      try storage.write(.step(index, term: 1, entries: RaftEntry.run(index...index, term: 1)))
    }
    #expect(reports.failures.isEmpty)
    let next = RaftEntry.run(blocks + 1...blocks + 1, term: 1)
    #expect(storage.submit(.step(blocks + 1, term: 1, entries: next)) == .accepted)
    #expect(throws: IOError.self) { try storage.flush() }
    #expect(storage.failure?.code == ENOSPC)
    #expect(reports.lastDurable == blocks)
    #expect(throws: IOError.self) { try storage.close() }
    let recovery = try ControlStorage.open(directory.control).recovery
    #expect(recovery.entries == RaftEntry.run(1...blocks, term: 1))
  }

  @Test func `with a disk reserve, writes wait for space on a full disk`() throws {
    let directory = try TemporaryDirectory()
    let reports = CallbackLog()
    let attempts = Mutex(0)
    let full = FileInterception { operation in
      guard case .reserve(let file, _) = operation, file != "log-00000000000000000001.tmp" else {
        return .proceed
      }
      // An earlier attempt leaves no temporary file.
      let names = TestFiles.names(in: directory.control)
      #expect(!names.contains { $0 != file && $0.hasSuffix("tmp") })
      return attempts.withLock { count in
        count += 1
        return count <= 3 ? .fail(code: ENOSPC) : .proceed
      }
    }
    let changes = Mutex([Bool]())
    let reserve = DiskReserve(directory: directory.path, byteCount: 4_096) { isFull in
      changes.withLock { $0.append(isFull) }
    }
    #expect(!reserve.isReleased)
    #expect(TestFiles.names(in: directory.path) == [DiskReserve.fileName])
    let storage = try ControlStorage.open(directory.control, reports, interception: full) {
      $0.reserve = reserve
    }.storage
    let blocks = UInt64(ControlStorageOptions.segmentBytesMin / 4_096)
    for index in 1...blocks {
      try storage.write(.step(index, term: 1, entries: RaftEntry.run(index...index, term: 1)))
    }
    #expect(reports.failures.isEmpty && reports.lastDurable == blocks)
    #expect(changes.withLock { $0.first } == true)
    try storage.close()
    reserve.end()
    let recovery = try ControlStorage.open(directory.control).recovery
    #expect(recovery.entries == RaftEntry.run(1...blocks, term: 1))
  }

  @Test func `a segment whose allocation fails leaves no temporary file`() throws {
    let directory = try TemporaryDirectory()
    let full = FileInterception { operation in
      if case .reserve(let file, _) = operation, file != "log-00000000000000000001.tmp" {
        return .fail(code: ENOSPC)
      }
      return .proceed
    }
    let storage = try ControlStorage.open(directory.control, interception: full).storage
    // The next segment is prepared as soon as the current one is more than half full.
    for index in 1...UInt64(ControlStorageOptions.segmentBytesMin / 8_192 * 2 / 3) {
      try storage.write(.step(index, term: 1, entries: RaftEntry.run(index...index, term: 1)))
    }
    try storage.close()
    #expect(!TestFiles.names(in: directory.control).contains { $0.hasSuffix(".tmp") })
  }
}
