import Database
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing
import Wire

struct CompressedBundleTests {
  /// Stores three bundles: of text, of noise, and one whose body begins like a Zstandard frame.
  private func store(in directory: TemporaryDirectory) throws -> [SignedBundle] {
    var (author, batch, random) = (LaneAuthor(1), StorageBatch(sequence: 1), Xoshiro256(seed: 1))
    for symbols in [16, 256] as [UInt64] {
      author.append(
        (0..<100).map { _ in (0..<300).map { _ in UInt8(random.next() % symbols) } }, to: &batch)
    }
    author.append([[0xb5, 0x2f, 0xfd] + [UInt8](repeating: 0, count: 0x28 - 3)], to: &batch)
    let (storage, _) = try StorageObserver().open(directory.path)
    #expect(storage.submit(batch) == .accepted)
    try storage.close()
    return batch.bundles
  }

  @Test func `a large bundle of text takes less space, and all read back unchanged`() throws {
    let directory = try TemporaryDirectory()
    let bundles = try store(in: directory)
    let sizes = try SQLiteFile(path: "\(directory.path)/log.db").open(.reader)
      .rows("SELECT length(body) FROM bundles ORDER BY id") { Int($0.integer(0)) }
    #expect(sizes[0] < 18_000 && Array(sizes[1...]) == bundles[1...].map(\.header.bodyByteCount))
    let read = try Reader(reading: directory.path).bundles(
      of: bundles[0].header.lane, from: 1, to: 3, bytesMax: 1 << 20)
    #expect(read == bundles.map(\.encoded))
    #expect(try Verification.run(directory: directory.path, tables: TestTables.all).isIntact)
  }

  @Test(arguments: [
    "substr(body, 2)", "substr(body, 1, 9000)",
    "CAST(substr(body, 1, 9000) || x'01020304' || substr(body, 9005) AS BLOB)",
  ])
  func `a bad Zstandard frame is reported as corruption`(body: String) throws {
    let directory = try TemporaryDirectory()
    let position = LanePosition(lane: try store(in: directory)[0].header.lane, number: 1)
    try RawDatabase.execute(
      "UPDATE bundles SET body = \(body) WHERE number = 1", on: "\(directory.path)/log.db")
    #expect(throws: StoredValueError.self) {
      try Reader(reading: directory.path).bundle(at: position)
    }
    #expect(try !Verification.run(directory: directory.path, tables: TestTables.all).isIntact)
  }
}
