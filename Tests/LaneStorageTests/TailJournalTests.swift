import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Telemetry
import Testing

/// Recovery from a crash image with ten groups that exist only in the tail journal, each one block
/// plus its parity.
struct TailJournalTests {
  private let image: TemporaryDirectory
  private var generator = BatchGenerator(seed: 1)
  private var bundles: [[SignedBundle]] = []

  init() throws {
    image = try TemporaryDirectory()
    let (directory, durable) = (try TemporaryDirectory(), Monitor<UInt64>(0))
    var options = StorageOptions()
    options.rowDelayNanoseconds = { _ in 1 << 50 }
    let (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, options: options, logger: .silent,
      onDurable: { sequence in durable.update { $0 = sequence } }, onFailure: { _ in })
    for _ in 1...10 {
      let batch = generator.next()
      bundles.append(batch.bundles)
      #expect(storage.submit(batch) == .accepted)
      durable.wait { $0 == batch.sequence ? () : nil }
    }
    #expect(storage.statistics.logCommits == 0)
    try TestFiles.copyImage(from: directory.path, to: image.path)
    let last = bundles[9][0].header
    #expect(try storage.makeReader().head(of: last.lane) >= last.number)
    try storage.close()
    #expect(!TestFiles.exists("\(directory.path)/log.tail"))
  }

  private func corrupt(_ blocks: [Int]) throws {
    var bytes = TestFiles.read("\(image.path)/log.tail")
    for block in blocks { bytes[block * 4_096 + 100] ^= 1 }
    try TestFiles.write(bytes, to: "\(image.path)/log.tail")
  }

  @Test func `verification covers the bundles in the tail journal`() throws {
    let report = try Verification.run(directory: image.path, tables: TestTables.all)
    let all = Array(bundles.joined())
    #expect(report.findings == [] && report.lanes == Set(all.map(\.header.lane)).count)
    #expect(Int(report.bundles) == all.count)
    #expect(Int(report.operations) == all.flatMap(\.operations).count)
  }

  @Test func `a reader in another process finds the bundles in the tail journal`() throws {
    let reader = try Reader(reading: image.path)
    for bundle in bundles.joined() {
      #expect(
        try reader.bundle(at: LanePosition(lane: bundle.header.lane, number: bundle.header.number))?
          .digest == bundle.digest)
    }
  }

  @Test(arguments: [([], 10), ([0], 10), ([1], 10), ([8], 10), ([20], 10), ([20, 21], 9)])
  func `recovery survives the loss of one header, and drops a torn last frame`(
    blocks: [Int], groups: Int
  ) throws {
    try corrupt(blocks)
    let (storage, recovery) = try StorageObserver().open(image.path)
    #expect(recovery.content.heads == generator.frontiers[groups - 1])
    try storage.close()
    #expect(try Verification.run(directory: image.path, tables: TestTables.all).findings == [])
  }

  @Test(arguments: [[8, 9], [0, 1]])
  func `other corruption is reported, and a repair keeps the valid frames`(blocks: [Int]) throws {
    try corrupt(blocks)
    #expect(try Verification.run(directory: image.path, tables: TestTables.all).findings.count == 1)
    let error = #expect(throws: OpenStorageError.self) { try StorageObserver().open(image.path) }
    try RepairLog(directory: image.path).record(#require(error?.corruption), atMilliseconds: 1)
    let salvage = try #require(
      try DirectoryRepair(directory: image.path, droppedMeta: []).run()?.salvage)
    #expect(
      Int(salvage.kept + salvage.rescued)
        == (blocks == [8, 9] ? bundles.joined().count - bundles[3].count : 0))
    try StorageObserver().open(image.path).0.close()
  }

  @Test func `a corrupt frame that is already in the log is ignored`() throws {
    let tail = TestFiles.read("\(image.path)/log.tail")
    try StorageObserver().open(image.path).0.close()
    try TestFiles.write(tail, to: "\(image.path)/log.tail")
    try corrupt([8, 9])
    #expect(try StorageObserver().open(image.path).1.content.heads == generator.frontiers[9])
  }
}
