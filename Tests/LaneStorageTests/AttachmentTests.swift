import LaneStorage
import Platform
import Records
import StorageTestKit
import Telemetry
import Testing

struct AttachmentTests {
  private static let bytes = Array("a text that another store is syncing".utf8)
  private let directory: TemporaryDirectory
  private let storage: SwarmStorage
  private let durable = Monitor<UInt64>(0)
  private let attachment = LaneStorage.Attachment(bytes)
  private var generator = BatchGenerator(seed: 1)

  init() throws {
    directory = try TemporaryDirectory()
    var options = StorageOptions()
    options.rowDelayNanoseconds = { _ in 1 << 50 }
    (storage, _) = try SwarmStorage.open(
      directory: directory.path, tables: TestTables.all, options: options, logger: .silent,
      onDurable: { [durable] sequence in durable.update { $0 = sequence } },
      onFailure: { [durable] _ in durable.update { $0 = .max } })
  }

  private func commit(_ batch: StorageBatch, _ attachments: [LaneStorage.Attachment] = []) -> Bool {
    #expect(storage.submit(batch, attachments: attachments) == .accepted)
    return durable.wait { $0 >= batch.sequence ? $0 : nil } != .max
  }

  @Test mutating func `writes go on while an unfinished sync keeps the tail from being emptied`()
    throws
  {
    #expect(commit(generator.next(), [attachment]))
    for _ in 0..<300 { #expect(commit(generator.next())) }
    #expect(try LaneStorage.Attachment.recovered(in: directory.path) == [Self.bytes])
    attachment.finish(isSynced: true)
    while TestFiles.read("\(directory.path)/log.tail").firstRange(of: Self.bytes) != nil {
      #expect(commit(generator.next()))
    }
    try storage.close()
    #expect(try StorageObserver().open(directory.path).1.content.heads == generator.frontiers.last)
  }

  @Test mutating func `the copy outlives a failed sync of the original`() throws {
    #expect(commit(generator.next(), [attachment]))
    attachment.finish(isSynced: false)
    let storage = storage
    #expect(throws: StorageFailure.self) { try storage.close() }
    #expect(try LaneStorage.Attachment.recovered(in: directory.path) == [Self.bytes])
  }

  @Test mutating func `a group that bypasses the tail is not stored without the original`() {
    var batch = generator.next()
    batch.withheld = [WithheldOperation([1])]
    attachment.finish(isSynced: false)
    #expect(!commit(batch, [attachment]) && storage.statistics.logCommits == 0)
  }
}
