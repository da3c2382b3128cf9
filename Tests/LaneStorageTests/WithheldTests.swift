import Database
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Operations that a node keeps to itself until it writes them into its lane.
struct WithheldTests {
  private static let kept = [[1, 2, 3], [4, 5]].map { WithheldOperation($0) }

  /// A directory that was closed with two operations withheld.
  private func closedDirectory() throws -> TemporaryDirectory {
    let directory = try TemporaryDirectory()
    let (storage, _) = try Reports().open(directory.path)
    var author = LaneAuthor(1)
    var batch = StorageBatch(sequence: 1)
    author.append([[9]], to: &batch)
    batch.withheld = WithheldTests.kept
    #expect(storage.submit(batch) == .accepted)
    try storage.close()
    return directory
  }

  @Test func `what is withheld is found again until a later step releases it`() throws {
    let directory = try closedDirectory()
    let (storage, recovery) = try Reports().open(directory.path)
    #expect(recovery.content.withheld == WithheldTests.kept)
    var batch = StorageBatch(sequence: 1)
    // Also without a bundle: it may be too late for one.
    batch.released = [WithheldTests.kept[0].digest]
    #expect(!batch.isEmpty && storage.submit(batch) == .accepted)
    try storage.flush()
    // As a crash leaves it.
    let image = try TemporaryDirectory()
    try TestFiles.copyImage(from: directory.path, to: image.path)
    try storage.close()
    let (again, found) = try Reports().open(image.path)
    #expect(found.content.withheld == [WithheldTests.kept[1]])
    try again.close()
  }

  @Test func `a file of before gets the table`() throws {
    let directory = try TemporaryDirectory()
    let (old, _) = try Reports().open(directory.path)
    try old.close()
    try RawDatabase.execute(
      "DROP TABLE withheld; PRAGMA user_version = 3", on: "\(directory.path)/log.db")
    let (storage, recovery) = try Reports().open(directory.path)
    #expect(recovery.content.withheld.isEmpty)
    try storage.close()
    #expect(try Verification.run(directory: directory.path, tables: TestTables.all).isSound)
  }

  @Test func `a changed operation is damage`() throws {
    let directory = try closedDirectory()
    try RawDatabase.execute(
      "UPDATE withheld SET operation = x'0102' WHERE id = 1", on: "\(directory.path)/log.db")
    let report = try Verification.run(directory: directory.path, tables: TestTables.all)
    #expect(report.findings.map(\.kind) == [.meta])
    #expect(throws: OpenStorageError.self) { try Reports().open(directory.path) }
  }
}
