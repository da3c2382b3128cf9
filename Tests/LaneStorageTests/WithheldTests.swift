import Database
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Operations that a node stores locally until it writes them into its lane.
struct WithheldTests {
  private static let operations = [[1, 2, 3], [4, 5]].map { WithheldOperation($0) }

  /// A directory that was closed with two operations withheld.
  private func closedDirectory() throws -> TemporaryDirectory {
    let directory = try TemporaryDirectory()
    let (storage, _) = try StorageObserver().open(directory.path)
    var author = LaneAuthor(1)
    var batch = StorageBatch(sequence: 1)
    author.append([[9]], to: &batch)
    batch.withheld = WithheldTests.operations
    #expect(storage.submit(batch) == .accepted)
    try storage.close()
    return directory
  }

  @Test func `a withheld operation is recovered until a later batch releases it`() throws {
    let directory = try closedDirectory()
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.withheld == WithheldTests.operations)
    var batch = StorageBatch(sequence: 1)
    // A release needs no bundle: it may be too late to write one.
    batch.released = [WithheldTests.operations[0].digest]
    #expect(!batch.isEmpty && storage.submit(batch) == .accepted)
    try storage.flush()
    // Simulate a crash.
    let image = try TemporaryDirectory()
    try TestFiles.copyImage(from: directory.path, to: image.path)
    try storage.close()
    let (reopened, recovered) = try StorageObserver().open(image.path)
    #expect(recovered.content.withheld == [WithheldTests.operations[1]])
    try reopened.close()
  }

  @Test func `migrating a version 3 log adds the withheld table`() throws {
    let directory = try TemporaryDirectory()
    let (old, _) = try StorageObserver().open(directory.path)
    try old.close()
    try RawDatabase.execute(
      "DROP TABLE withheld; PRAGMA user_version = 3", on: "\(directory.path)/log.db")
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.withheld.isEmpty)
    try storage.close()
    #expect(try Verification.run(directory: directory.path, tables: TestTables.all).isIntact)
  }

  @Test func `a repair keeps the operations that are intact`() throws {
    let directory = try closedDirectory()
    try RawDatabase.execute(
      "UPDATE withheld SET operation = x'0102' WHERE id = 1", on: "\(directory.path)/log.db")
    try RepairLog(directory: directory.path).record(
      StorageCorruption(.log, ["a withheld operation differs"]), atMilliseconds: 1_000)
    _ = try DirectoryRepair(directory: directory.path, droppedMeta: [], didReach: { _ in }).run()
    let (storage, recovery) = try StorageObserver().open(directory.path)
    #expect(recovery.content.withheld == [WithheldTests.operations[1]])
    try storage.close()
  }

  @Test func `a modified operation is reported as corruption`() throws {
    let directory = try closedDirectory()
    try RawDatabase.execute(
      "UPDATE withheld SET operation = x'0102' WHERE id = 1", on: "\(directory.path)/log.db")
    let report = try Verification.run(directory: directory.path, tables: TestTables.all)
    #expect(report.findings.map(\.kind) == [.meta])
    #expect(throws: OpenStorageError.self) { try StorageObserver().open(directory.path) }
  }
}
