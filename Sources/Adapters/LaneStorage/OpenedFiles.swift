internal import Crypto
internal import Primitives
internal import Records

/// `log.db` after it was opened and checked.
struct OpenedLog {
  let connection: SQLiteConnection
  let lanes: [LogReader.Lane]
  let outlines: [Int64: LaneOutline]
  let proofs: [EquivocationProof]
  let withheld: [WithheldOperation]
  let wasClosed: Bool

  /// Opens the file, brings its tables to the newest version and checks its content.
  init(directory: String, cacheBytes: Int) throws(OpenFailure) {
    let path = "\(directory)/\(LogSchema.file)"
    let connection = try OpenFailure.wrap { () throws(SQLiteError) in
      let connection = try SQLiteConnection(path: path, mode: .create, cacheBytes: cacheBytes)
      try connection.execute("PRAGMA synchronous=FULL")
      return connection
    }
    let isNew = try OpenedState.migrate(connection, LogSchema.migrations)
    wasClosed = try OpenFailure.wrap { () throws(SQLiteError) in
      let mark = try connection.integer("SELECT 1 FROM meta WHERE key = ?", [LogSchema.clean])
      return isNew || mark != nil
    }
    try OpenedState.settle(connection)
    lanes = try LogReader.lanes(connection)
    outlines = try LogReader.outlines(connection, lanes: lanes)
    try LogReader.checkHeads(connection, lanes: lanes)
    proofs = try LogReader.proofs(connection)
    withheld = try WithheldTable.all(connection)
    let finding = try OpenFailure.wrap { () throws(SQLiteError) in
      try MetadataChecksum.metaFinding(connection)
    }
    if let finding { throw .damage(finding) }
    self.connection = connection
  }

  /// The lanes with their outlines.
  var recovered: [RestoredLane] {
    lanes.map { lane in
      RestoredLane(
        head: lane.head, base: lane.base,
        outline: outlines[lane.index] ?? LaneOutline(base: lane.baseNumber))
    }
  }

  /// Notes that from now on a program has the directory open.
  func markOpened() throws(OpenFailure) {
    try OpenFailure.wrap { () throws(SQLiteError) in
      try connection.cached("DELETE FROM meta WHERE key = ?").run([LogSchema.clean])
    }
  }
}

extension LogSchema {
  /// The key of the mark of an orderly close, as a parameter.
  static let clean = ColumnValue.text(cleanKey)
}

/// `state.db` after it was opened and checked, or made anew.
struct OpenedState {
  let connection: SQLiteConnection
  let applied: Frontier
  let rowSet: [UInt8]
  let origin: StateOrigin

  /// Opens the file; what is damaged is set aside and what fits other tables is dropped.
  static func open(
    directory: String, tables: [TableSchema], cacheBytes: Int
  ) throws(OpenFailure) -> OpenedState {
    let path = "\(directory)/\(StateSchema.file)"
    var origin = StateOrigin.kept
    if !FileSystem.exists(path) {
      // A crash may have left the write-ahead log of a database that was set aside.
      try OpenFailure.wrapSystem { () throws(FileSystem.Failure) in
        try SetAside(directory: directory).move(StateSchema.file)
      }
    }
    do throws(OpenFailure) {
      if let opened = try existing(path, tables, cacheBytes: cacheBytes) {
        return opened
      }
      origin = .schemaChanged
      try OpenFailure.wrapSystem { () throws(FileSystem.Failure) in
        for suffix in FileSystem.databaseSuffixes {
          try FileSystem.remove(path + suffix)
        }
      }
    } catch {
      guard case .damage(let finding) = error else { throw error }
      origin = .damaged(findings: [finding])
      try OpenFailure.wrapSystem { () throws(FileSystem.Failure) in
        try SetAside(directory: directory).move(StateSchema.file)
      }
    }
    guard
      let opened = try existing(
        path, tables, cacheBytes: cacheBytes, origin: origin)
    else { throw .damage("a new state.db lacks the tables it was created with") }
    return opened
  }

  /// Opens the file; `nil` when it was made with other tables.
  private static func existing(
    _ path: String, _ tables: [TableSchema], cacheBytes: Int,
    origin: StateOrigin = .kept
  ) throws(OpenFailure) -> OpenedState? {
    let connection = try OpenFailure.wrap { () throws(SQLiteError) in
      let connection = try SQLiteConnection(path: path, mode: .create, cacheBytes: cacheBytes)
      try connection.execute("PRAGMA synchronous=NORMAL")
      return connection
    }
    let isNew = try migrate(connection, StateSchema.migrations)
    if !isNew { try settle(connection) }
    guard try complete(connection, tables, isNew: isNew) else { return nil }
    let applied = try applied(connection)
    return OpenedState(
      connection: connection, applied: applied, rowSet: try rowSet(connection, applied: applied),
      origin: origin == .kept && isNew ? .created : origin)
  }

  /// Adds the tables that the file lacks; false when it has others than `tables`.
  private static func complete(
    _ connection: SQLiteConnection, _ tables: [TableSchema], isNew: Bool
  ) throws(OpenFailure) -> Bool {
    try OpenFailure.wrap { () throws(SQLiteError) in
      var missing = StateSchema.definition(of: tables)
      if !isNew {
        let text = try connection.text("SELECT value FROM state_meta WHERE key = 'definition'")
        guard let content = StateSchema.Content(text, of: tables) else { return false }
        missing = content.missing
      }
      guard !missing.isEmpty else { return true }
      try connection.transaction { () throws(SQLiteError) in
        for statement in missing { try connection.execute(statement) }
        try connection.cached("INSERT OR REPLACE INTO state_meta VALUES ('definition', ?)")
          .run([.text(StateSchema.text(of: tables))])
      }
      return true
    }
  }

  /// Brings the tables to the newest version; whether the file was empty.
  static func migrate(
    _ connection: SQLiteConnection, _ migrations: [Migration]
  ) throws(OpenFailure) -> Bool {
    let outcome = try OpenFailure.wrap { () throws(SQLiteError) in
      try Migration.apply(migrations, to: connection)
    }
    switch outcome {
    case .created: return true
    case .current: return false
    case .newer(let found, let known): throw .newer(found: found, known: known)
    }
  }

  /// Makes what a file's write-ahead log holds durable.
  ///
  /// A commit that a killed run had written but not synced is seen again after the kill, and so is
  /// one whose sync failed: moving the log writes those pages anew and syncs them.
  static func settle(_ connection: SQLiteConnection) throws(OpenFailure) {
    try OpenFailure.wrap { () throws(SQLiteError) in try connection.checkpointAndTruncate() }
  }

  /// How far the rows reflect the lanes.
  static func applied(_ connection: SQLiteConnection) throws(OpenFailure) -> Frontier {
    let entries = try OpenFailure.wrap { () throws(SQLiteError) in
      let statement = try connection.prepare("SELECT lane, number FROM applied")
      var entries: [(lane: Digest?, number: UInt64)] = []
      while try statement.step() {
        entries.append((Digest(statement.bytes(0)), statement.unsigned(1)))
      }
      return entries
    }
    var frontier = Frontier()
    for entry in entries {
      guard let lane = entry.lane else { throw .damage("a lane name has the wrong length") }
      frontier[LaneID(digest: lane)] = entry.number
    }
    return frontier
  }

  private static func rowSet(
    _ connection: SQLiteConnection, applied: Frontier
  ) throws(OpenFailure) -> [UInt8] {
    let stored = try OpenFailure.wrap { () throws(SQLiteError) in
      try connection.bytes("SELECT state FROM row_set WHERE id = 1")
    }
    guard let rowSet = MetadataChecksum.open(stored, applied: applied) else {
      throw .damage("the row hash does not match the applied bundles")
    }
    return rowSet
  }
}
