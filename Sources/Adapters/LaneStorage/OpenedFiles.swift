internal import Platform
internal import Database
internal import Primitives
internal import Records

/// `log.db` after it was opened and checked.
struct OpenedLog {
  let store: LogStore
  /// The lanes with their outlines.
  let lanes: [RestoredLane]
  let proofs: [EquivocationProof]
  let withheld: [WithheldOperation]
  let wasClosed: Bool

  static func checkCommits(_ log: SQLiteConnection) throws(SQLiteError) {
    if SQLiteFile(path: log.path).hasLostCommits {
      throw log.corruption("log.db-wal has a corrupt frame before later commits")
    }
  }

  /// Opens, migrates and checks the file.
  init(directory: String, _ options: StorageOptions) throws(SQLiteError) {
    let connection = try DatabaseFile.log.file(in: directory).open(
      .writer, cacheBytes: options.logCacheBytes)
    wasClosed = try LogSchema.meta(LogSchema.cleanKey, in: connection) != nil || connection.isNew
    try OpenedLog.checkCommits(connection)
    let tail = try TailJournal.recover(in: directory, after: connection)
    if let finding = try MetadataChecksum.metaFinding(connection) {
      throw connection.corruption(finding)
    }
    // SQLite's write-ahead log has no parity, and the high-water mark may lag after a power loss,
    // so a commit with an invalid frame may have been acknowledged.
    if let key = options.owner?.laneKey, SQLiteFile(path: connection.path).hasInvalidFrame {
      try connection.transaction { () throws(SQLiteError) in
        try LogSchema.setMeta(key, nil, in: connection)
        try MetadataChecksum.storeMeta(connection)
      }
    }
    try OpenedState.makeDurable(connection)
    var writer = try LogWriter(connection: connection)
    try writer.commit([tail])
    do throws(IOError) { try TailJournal.remove(from: directory) } catch {
      throw SQLiteError(error)
    }
    let lanes = try LogReader.lanes(connection)
    self.lanes = try lanes.map { [connection] (lane) throws(SQLiteError) in
      RestoredLane(
        head: lane.head, base: lane.base, outline: try LogReader.outline(of: lane, connection))
    }
    try LogReader.checkHeads(connection, lanes: lanes)
    proofs = try LogReader.proofs(connection)
    withheld = try WithheldTable.all(connection)
    store = try LogStore(writer, in: directory, options)
  }
}

/// `state.db` after it was opened and checked, or recreated.
struct OpenedState {
  let connection: SQLiteConnection
  let applied: Frontier
  let rowsHash: [UInt8]
  let origin: StateOrigin
  /// The tables as the file stores them.
  let layout: [TableSchema]

  /// Opens the file. A corrupt one is set aside, and one with a different schema is deleted.
  static func open(directory: String, tables: [TableSchema], cacheBytes: Int) throws -> OpenedState
  {
    let file = DatabaseFile.state.file(in: directory)
    // A crash may have left the write-ahead log of a database that was set aside.
    if !file.exists { try Quarantine(directory: directory).move(StateSchema.file) }
    var origin = StateOrigin.schemaChanged
    do {
      if let opened = try openFile(file, tables, cacheBytes: cacheBytes) { return opened }
      try file.remove()
    } catch let error as SQLiteError where error.isCorruptOrMismatched {
      origin = .corrupt(findings: [error.message])
      try Quarantine(directory: directory).move(StateSchema.file)
    }
    guard let opened = try openFile(file, tables, cacheBytes: cacheBytes, origin: origin) else {
      let finding = "a new state.db lacks the tables it was created with"
      throw OpenStorageError(.logCorrupt(findings: [finding]), directory: directory)
    }
    return opened
  }

  /// Opens the file and adds missing tables; `nil` if it has a different schema.
  private static func openFile(
    _ file: SQLiteFile, _ tables: [TableSchema], cacheBytes: Int, origin: StateOrigin = .kept
  ) throws(SQLiteError) -> OpenedState? {
    let connection = try file.open(.writer, cacheBytes: cacheBytes)
    var (layout, missing) = (tables, StateSchema.definition(of: tables))
    if !connection.isNew {
      try makeDurable(connection)
      guard let content = try StateSchema.Content(connection, of: tables) else { return nil }
      (layout, missing) = (content.layout, content.missing)
    }
    if !missing.isEmpty {
      try connection.transaction { () throws(SQLiteError) in
        try StateSchema.create(missing, of: layout, in: connection)
      }
      // A backup or a recovery reads the file without creating its tables.
      try makeDurable(connection)
    }
    try StateSchema.skipRowIDs(of: layout, in: connection)
    let applied = try applied(connection)
    guard let rowsHash = try rowsHash(connection, applied: applied) else {
      throw connection.corruption("the row hash does not match the applied bundles")
    }
    return OpenedState(
      connection: connection, applied: applied, rowsHash: rowsHash,
      origin: origin == .kept && connection.isNew ? .created : origin, layout: layout)
  }

  /// Makes the content of a file's write-ahead log durable.
  ///
  /// A commit stays visible if the process was killed before its sync, or if the sync failed. A
  /// checkpoint rewrites those pages and syncs them.
  static func makeDurable(_ connection: SQLiteConnection) throws(SQLiteError) {
    try connection.checkpointAndTruncate()
  }

  /// Reads the frontier of applied bundles.
  static func applied(_ connection: SQLiteConnection) throws(SQLiteError) -> Frontier {
    let entries = try connection.rows("SELECT lane, number FROM applied") {
      (Digest($0.bytes(0)), $0.unsigned(1))
    }
    var frontier = Frontier()
    for (lane, number) in entries {
      guard let lane else { throw connection.corruption("a lane name has the wrong length") }
      frontier[LaneID(digest: lane)] = number
    }
    return frontier
  }

  /// Reads the state of the rows digest; `nil` if its checksum does not match `applied`.
  static func rowsHash(
    _ connection: SQLiteConnection, applied: Frontier
  ) throws(SQLiteError) -> [UInt8]? {
    let stored = try connection.bytes("SELECT state FROM row_set WHERE id = 1")
    return MetadataChecksum.decode(stored, applied: applied)
  }
}
