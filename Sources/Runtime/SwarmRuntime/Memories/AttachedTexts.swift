internal import Configuration
internal import Database
internal import LaneStorage
internal import MemoryCore
internal import MemoryStorage
internal import Platform
internal import Records
internal import Wire

/// The copy of a write's texts that the lane journals with their cards while `texts.db` syncs.
struct AttachedTexts: WireCodable {
  /// The commit of `texts.db` that has them.
  private let commitNumber: Int32
  private var batch = ReplicaBatch()

  init(_ texts: [EncryptedContent], commitNumber: Int32) {
    self.commitNumber = commitNumber
    batch.texts = texts
  }

  /// Reads the copies that a crash has left.
  static func recovered(_ paths: SwarmPaths) throws -> [AttachedTexts] {
    try Attachment.recovered(in: paths.swarm.installed).map { try AttachedTexts(decoding: $0) }
  }

  /// Returns the texts whose commits a store has lost. Others may have been deleted since.
  static func lost(among copies: [AttachedTexts], by store: MemoryStore) throws
    -> [EncryptedContent]
  {
    let last = try store.commitNumber()
    // The numbers wrap.
    return copies.filter { $0.commitNumber &- last > 0 }.flatMap(\.batch.texts)
  }

  /// Durably stores the lost texts.
  static func restore(_ copies: [AttachedTexts], _ setup: SwarmSetup) throws {
    guard !copies.isEmpty else { return }
    let files = MemoryFiles(setup.paths, key: setup.configuration.nodeKey)
    try Files.makeDirectory(setup.paths.swarm.installed)
    try Files.makeDirectory(files.directory)
    let store = try MemoryStore(
      directory: files.directory, secret: files.secret, reserve: setup.reserve)
    do {
      try store.insert(lost(among: copies, by: store))
      try store.sync()
    } catch let error as SQLiteError where error.isCorruption {
      throw MemoryCorruption(file: .texts, finding: "\(error)")
    }
  }

  func encode(into writer: inout WireWriter) {
    writer.write(UInt32(bitPattern: commitNumber))
    batch.encode(into: &writer)
  }

  init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    commitNumber = Int32(bitPattern: try cursor.readUInt32(span))
    batch = try ReplicaBatch(from: span, at: &cursor)
  }
}
