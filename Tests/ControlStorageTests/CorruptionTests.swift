import Platform
import ControlStorage
import Glibc
import Journal
import Primitives
import Records
import StorageTestKit
import Testing

/// Tests of recovery from torn writes and corrupt files.
@Suite struct CorruptionTests {
  static let log = "log-00000000000000000001"
  static let block = 4_096

  /// Creates a power-loss image without a journal mark: three frames and their parity in blocks 1
  /// to 6.
  private func makeImage(
    _ directory: TemporaryDirectory, close: Bool = false
  ) throws -> (path: String, log: [UInt8]) {
    let storage = try ControlStorage.open(directory.control).storage
    for index in UInt64(1)...3 {
      try storage.write(
        .step(index, term: 1, vote: 5, entries: RaftEntry.run(index...index, term: 1)))
    }
    if close { try storage.close() }
    let image = "\(directory.path)/image"
    try TestFiles.copyTree(from: directory.control, to: image)
    return (image, TestFiles.read("\(image)/\(CorruptionTests.log)"))
  }

  /// Returns the length of the frame in `block`, excluding padding.
  private func usedBytes(_ log: [UInt8], _ block: Int) -> Int {
    let start = block * CorruptionTests.block
    return (log[start..<start + CorruptionTests.block].lastIndex { $0 != 0 } ?? start) + 1 - start
  }

  @Test func `a last frame torn or truncated at any byte is dropped, and nothing else`() throws {
    let directory = try TemporaryDirectory()
    let (image, log) = try makeImage(directory)
    let path = "\(image)/\(CorruptionTests.log)"
    let start = 5 * CorruptionTests.block
    let used = usedBytes(log, 5)
    #expect(used > 110)
    for kept in 0...used {
      let isComplete = kept == used
      var torn = log
      for offset in start + kept..<start + 2 * CorruptionTests.block { torn[offset] = 0 }
      try TestFiles.write(torn, to: path)
      try expectEntries(image, through: isComplete ? 3 : 2)
      try TestFiles.write(Array(log[..<(start + kept)]), to: path)
      try expectEntries(image, through: 2)
    }
  }

  /// Opens the image twice with a write in between, to check that dropped entries do not reappear.
  private func expectEntries(_ image: String, through last: UInt64) throws {
    try JournalMark.remove(of: image)
    let first = try ControlStorage.open(image)
    try #require(first.recovery.entries == RaftEntry.run(1...last, term: 1))
    try #require(first.recovery.hardState == RaftHardState(term: 1, vote: RaftID(5)))
    let next = RaftEntry.run(last + 1...last + 1, term: 1, byteCount: 1)
    try first.storage.write(.step(1, term: 1, vote: 5, entries: next))
    // Open a copy, as after a crash, because a clean close could hide a bug.
    let copy = "\(image).again"
    try TestFiles.copyTree(from: image, to: copy)
    let second = try ControlStorage.open(copy)
    try #require(second.recovery.entries == RaftEntry.run(1...last, term: 1) + next)
  }

  @Test func `a frame with two missing blocks is dropped`() throws {
    let directory = try TemporaryDirectory()
    let storage = try ControlStorage.open(directory.control).storage
    try storage.write(.step(1, term: 1, entries: RaftEntry.run(1...2, term: 1)))
    try storage.write(.step(2, term: 1, entries: RaftEntry.run(3...8, term: 1, byteCount: 5_000)))
    let image = "\(directory.path)/image"
    try TestFiles.copyTree(from: directory.control, to: image)
    for block in 3...10 {
      let path = "\(image)/\(CorruptionTests.log)"
      let log = TestFiles.read(path)
      let start = block * CorruptionTests.block
      try TestFiles.patch(path, at: start, Array(repeating: 0, count: 2 * CorruptionTests.block))
      let opened = try ControlStorage.open(image)
      #expect(opened.recovery.entries == RaftEntry.run(1...2, term: 1))
      try opened.storage.close()
      try TestFiles.copyTree(from: directory.control, to: image)
      #expect(TestFiles.read(path) == log)
    }
  }

  @Test func `every flipped byte of a log is detected`() throws {
    let directory = try TemporaryDirectory()
    let (image, log) = try makeImage(directory, close: true)
    let path = "\(image)/\(CorruptionTests.log)"
    for offset in offsetsToFlip(log) {
      try TestFiles.patch(path, at: offset, [log[offset] ^ 0x10])
      let report = try ControlStorage.inspect(image)
      try #require(report.corruptions.isEmpty, "byte \(offset)")
      let isUsed = offset < 7 * CorruptionTests.block
      try #require(report.entries == 1...3 && report.restorableBlocks.count == (isUsed ? 1 : 0))
      try #require(isUsed == (report.tornWrite == nil))
      try TestFiles.patch(path, at: offset, [log[offset]])
    }
    #expect(throws: Never.self) { try ControlStorage.open(image) }
  }

  @Test func `opening repairs one flipped bit of a header, and two are corruption`() throws {
    let directory = try TemporaryDirectory()
    let (image, log) = try makeImage(directory, close: true)
    let path = "\(image)/\(CorruptionTests.log)"
    try TestFiles.patch(path, at: 50, [log[50] ^ 3])
    #expect(try ControlStorage.inspect(image).corruptions.map(\.file) == [CorruptionTests.log])
    try TestFiles.patch(path, at: 50, [log[50] ^ 1])
    try ControlStorage.open(image).storage.close()
    #expect(TestFiles.read(path) == log)
  }

  /// Returns the offsets of all data bytes and a sample of the padding, up to one block past the
  /// last frame.
  private func offsetsToFlip(_ log: [UInt8]) -> [Int] {
    (0..<8).flatMap { block -> [Int] in
      let start = block * CorruptionTests.block
      let used = block == 7 ? 0 : usedBytes(log, block)
      let padding = stride(from: start + used, to: start + CorruptionTests.block, by: 97)
      return Array(start..<start + used) + Array(padding) + [start + CorruptionTests.block - 1]
    }
  }

  @Test(arguments: [false, true])
  func `a lost acknowledged last frame is corruption, which truncation repairs`(isClosed: Bool)
    throws
  {
    let directory = try TemporaryDirectory()
    let image = try makeImage(directory, close: isClosed).path
    // After a crash, only the journal mark records that the frame existed.
    let path = isClosed ? image : directory.control
    try TestFiles.patch(
      "\(path)/\(CorruptionTests.log)", at: 5 * 4_096, Array(repeating: 0, count: 8_192))
    let error = #expect(throws: OpenJournalError.self) { try ControlStorage.open(path) }
    #expect(error?.description.contains("\(CorruptionTests.log) at byte 20480") == true)
    var kept: UInt64?
    let isTruncated = try ControlStorage.truncate(Directory(path)) { kept = $0 }
    #expect(isTruncated && kept == 2)
    #expect(try ControlStorage.open(path).recovery.entries == RaftEntry.run(1...2, term: 1))
  }

  @Test func `one corrupt hard state slot loses nothing, and two prevent opening`() throws {
    let directory = try TemporaryDirectory()
    let (image, _) = try makeImage(directory, close: true)
    let path = "\(image)/hard-state"
    let bytes = TestFiles.read(path)
    try #require(bytes.count == 2 * CorruptionTests.block)
    let fields = (bytes[32..<4_096], bytes[32 + 4_096..<8_192])
    #expect(fields.0.elementsEqual(fields.1), "a slot that is not written twice")
    for offset in Array(0..<90) + Array(stride(from: 90, to: 4_096, by: 131)) {
      for slot in 0..<2 {
        var corrupt = bytes
        corrupt[slot * CorruptionTests.block + offset] ^= 0x80
        try TestFiles.write(corrupt, to: path)
        let report = try ControlStorage.inspect(image)
        try #require(report.corruptions.isEmpty)
        try #require(report.hardState == RaftHardState(term: 1, vote: RaftID(5)))
        try #require(report.tornWrite?.file == "hard-state")
        corrupt[(1 - slot) * CorruptionTests.block + 40] ^= 1
        try TestFiles.write(corrupt, to: path)
        try #require(!(try ControlStorage.inspect(image).corruptions.isEmpty))
      }
    }
    #expect(throws: OpenJournalError.self) { try ControlStorage.open(image) }
    unlink(path)
    #expect(throws: OpenJournalError.self) { try ControlStorage.open(image) }
    for length in [0, 1, 100, 4_095] {
      try TestFiles.write(Array(bytes[..<length]), to: path)
      #expect(throws: OpenJournalError.self) { try ControlStorage.open(image) }
    }
  }

  @Test func `a hard state older than the log is reported as corrupt`() throws {
    let directory = try TemporaryDirectory()
    let storage = try ControlStorage.open(directory.control).storage
    try storage.write(.step(1, term: 2, entries: RaftEntry.run(1...1, term: 1)))
    let older = TestFiles.read("\(directory.control)/hard-state")
    try storage.write(.step(2, term: 2, vote: 6))
    try storage.write(.step(3, term: 2, vote: 6))
    try storage.write(
      .step(4, term: 2, vote: 6, entries: RaftEntry.run(2...2, term: 1)) { $0.incarnation = 3 })
    try storage.close()
    try TestFiles.write(older, to: "\(directory.control)/hard-state")
    let report = try ControlStorage.inspect(directory.control)
    #expect(report.corruptions.map(\.file) == ["hard-state"])
  }

  @Test func `a torn frame is erased before the log moves to the next segment`()
    throws
  {
    let directory = try TemporaryDirectory()
    let storage = try ControlStorage.open(directory.control).storage
    let blocks = UInt64(ControlStorageOptions.segmentBytesMin / CorruptionTests.block / 2)
    for index in 1..<blocks {
      try storage.write(.step(index, term: 1, entries: RaftEntry.run(index...index, term: 1)))
    }
    let image = "\(directory.path)/image"
    try TestFiles.copyTree(from: directory.control, to: image)
    let torn = TestBytes.make(900, seed: 1)
    try TestFiles.patch(
      "\(image)/\(CorruptionTests.log)", at: Int(2 * blocks - 1) * CorruptionTests.block, torn)
    let next = RaftEntry.run(blocks...blocks, term: 1, byteCount: 5_000)
    let second = try ControlStorage.open(image)
    #expect(second.recovery.entries == RaftEntry.run(1...blocks - 1, term: 1))
    try second.storage.write(.step(1, term: 1, entries: next))
    try second.storage.close()
    #expect(
      try ControlStorage.open(image).recovery.entries
        == RaftEntry.run(1...blocks - 1, term: 1) + next)
  }

  @Test func `every flipped byte of a snapshot is reported as corruption`() throws {
    let directory = try TemporaryDirectory()
    let storage = try ControlStorage.open(directory.control).storage
    try storage.write(
      .step(1, term: 1, commit: 3, entries: RaftEntry.run(1...3, term: 1)) {
        $0.localSnapshot = .make(3, term: 1)
      })
    try storage.close()
    let path = "\(directory.control)/snapshot-00000000000000000003"
    let bytes = TestFiles.read(path)
    #expect(bytes.count > 300)
    for offset in bytes.indices {
      try TestFiles.patch(path, at: offset, [bytes[offset] ^ 0x04])
      let report = try ControlStorage.inspect(directory.control)
      try #require(report.corruptions.map(\.file) == ["snapshot-00000000000000000003"])
      try TestFiles.patch(path, at: offset, [bytes[offset]])
    }
    for length in [0, 5, bytes.count - 1] {
      try TestFiles.write(Array(bytes[..<length]), to: path)
      #expect(!(try ControlStorage.inspect(directory.control).corruptions.isEmpty))
    }
  }

  @Test func `a missing or foreign segment is corruption`() throws {
    let directory = try TemporaryDirectory()
    let storage = try ControlStorage.open(directory.control).storage
    for index in UInt64(1)...80 {
      try storage.write(.step(index, term: 1, entries: RaftEntry.run(index...index, term: 1)))
    }
    try storage.close()
    let names = TestFiles.names(in: directory.control).filter { $0.hasPrefix("log-") }
    #expect(names.count >= 3)
    for name in names.prefix(3) {
      let image = "\(directory.path)/image"
      try TestFiles.copyTree(from: directory.control, to: image)
      unlink("\(image)/\(name)")
      #expect(!(try ControlStorage.inspect(image).corruptions.isEmpty), "without \(name)")
      let other = try TemporaryDirectory()
      let foreign = try ControlStorage.open(other.control, raftIncarnation: 8)
      try foreign.storage.close()
      let bytes = TestFiles.read("\(other.control)/\(CorruptionTests.log)")
      try TestFiles.write(bytes, to: "\(image)/\(name)")
      #expect(!(try ControlStorage.inspect(image).corruptions.isEmpty), "foreign \(name)")
    }
  }

  @Test func `a foreign or misplaced frame is not read as part of the log`() throws {
    let directory = try TemporaryDirectory()
    let (image, log) = try makeImage(directory)
    let other = try TemporaryDirectory()
    let foreign = try makeImage(other).log
    // An intact frame of another log in place of frame 4: its checksum has a different salt.
    let frame = Array(foreign[4_096..<8_192])
    let path = "\(image)/\(CorruptionTests.log)"
    try TestFiles.patch(path, at: 7 * CorruptionTests.block, frame)
    let report = try ControlStorage.inspect(image)
    #expect(report.corruptions.isEmpty)
    #expect(report.entries == 1...3)
    #expect(report.tornWrite?.offset == UInt64(7 * CorruptionTests.block))
    // A frame of the same segment at the wrong offset was valid once, so it is corruption.
    try TestFiles.patch(path, at: 7 * CorruptionTests.block, Array(log[4_096..<8_192]))
    #expect(!(try ControlStorage.inspect(image).corruptions.isEmpty))
  }
}
