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

  /// Opens the file, brings its tables to the newest version and checks its content.
  init(directory: String, _ options: StorageOptions) throws(SQLiteError) {
    let connection = try DatabaseFile.log.file(in: directory).open(
      .writer, cacheBytes: options.logCacheBytes)
    wasClosed = try LogSchema.meta(LogSchema.cleanKey, in: connection) != nil || connection.isNew
    try OpenedLog.checkCommits(connection)
    let tail = try TailJournal.recover(in: directory, after: connection)
    if let finding = try MetadataChecksum.metaFinding(connection) {
      throw connection.corruption(finding)
    }
    // SQLite's log has no parity, and after a power loss the mark may lag: its last commit may have
    // been acknowledged.
    if let key = options.owner?.laneKey, SQLiteFile(path: connection.path).hasInvalidFrame {
      try connection.transaction { () throws(SQLiteError) in
        try LogSchema.setMeta(key, nil, in: connection)
        try MetadataChecksum.storeMeta(connection)
      }
    }
    try OpenedState.settle(connection)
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
    store = LogStore(writer, in: directory, reserve: options.reserve)
  }
}

/// `state.db` after it was opened and checked, or made anew.
struct OpenedState {
  let connection: SQLiteConnection
  let applied: Frontier
  let rowSet: [UInt8]
  let origin: StateOrigin
  /// The tables as the file stores them.
  let layout: [TableSchema]

  /// Opens the file; what is damaged is set aside and what fits other tables is dropped.
  static func open(directory: String, tables: [TableSchema], cacheBytes: Int) throws -> OpenedState
  {
    let file = DatabaseFile.state.file(in: directory)
    // A crash may have left the write-ahead log of a database that was set aside.
    if !file.exists { try Quarantine(directory: directory).move(StateSchema.file) }
    var origin = StateOrigin.schemaChanged
    do {
      if let opened = try existing(file, tables, cacheBytes: cacheBytes) { return opened }
      try file.remove()
    } catch let error as SQLiteError where error.isCorruptOrMismatched {
      origin = .damaged(findings: [error.message])
      try Quarantine(directory: directory).move(StateSchema.file)
    }
    guard let opened = try existing(file, tables, cacheBytes: cacheBytes, origin: origin) else {
      let finding = "a new state.db lacks the tables it was created with"
      throw OpenStorageError(.logCorrupt(findings: [finding]), directory: directory)
    }
    return opened
  }

  /// Opens the file and adds the tables that it lacks; `nil` when it was made with other tables.
  private static func existing(
    _ file: SQLiteFile, _ tables: [TableSchema], cacheBytes: Int, origin: StateOrigin = .kept
  ) throws(SQLiteError) -> OpenedState? {
    let connection = try file.open(.writer, cacheBytes: cacheBytes)
    var (layout, missing) = (tables, StateSchema.definition(of: tables))
    if !connection.isNew {
      try settle(connection)
      guard let content = try StateSchema.Content(connection, of: tables) else { return nil }
      (layout, missing) = (content.layout, content.missing)
    }
    if !missing.isEmpty {
      try connection.transaction { () throws(SQLiteError) in
        try StateSchema.create(missing, of: layout, in: connection)
      }
    }
    let applied = try applied(connection)
    guard let rowSet = try rowSet(connection, applied: applied) else {
      throw connection.corruption("the row hash does not match the applied bundles")
    }
    return OpenedState(
      connection: connection, applied: applied, rowSet: rowSet,
      origin: origin == .kept && connection.isNew ? .created : origin, layout: layout)
  }

  /// Makes what a file's write-ahead log holds durable.
  ///
  /// A commit that a killed run had written but not synced is seen again after the kill, and so is
  /// one whose sync failed: moving the log writes those pages anew and syncs them.
  static func settle(_ connection: SQLiteConnection) throws(SQLiteError) {
    try connection.checkpointAndTruncate()
  }

  /// How far the rows reflect the lanes.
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

  /// The state of the hash over all rows; `nil` when it does not belong to `applied`.
  static func rowSet(
    _ connection: SQLiteConnection, applied: Frontier
  ) throws(SQLiteError) -> [UInt8]? {
    let stored = try connection.bytes("SELECT state FROM row_set WHERE id = 1")
    return MetadataChecksum.open(stored, applied: applied)
  }
}
