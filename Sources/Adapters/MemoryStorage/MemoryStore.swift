package import Crypto
package import Primitives
package import Records
package import SQLiteStorage
package import StorageThreads

/// The texts of memories and the keys that open them, on disk: two databases, so that destroying a
/// key touches no text, and a copy of the texts holds no key.
///
/// A key is on the disk when the call that stored it returns, a text once `sync` has returned,
/// which serves many calls at once; a crash before that loses the last ones, whole. After a failed
/// sync nothing more is taken: the kernel may have let go of what it could not write. Used by one
/// thread at a time.
package final class MemoryStore {
  private static let textsFile = "texts.db"
  private static let keysFile = "keys.db"
  /// Pages in a write-ahead log from which on it is moved into its database.
  private static let checkpointPages = 4_096
  /// Spaces whose secrets are at hand, at most.
  private static let secretsKnownMax = 16_384

  private let texts: SQLiteConnection
  private let keys: SQLiteConnection
  private let reserve: DiskReserve?
  /// Seals the secrets of spaces: a copy of the file alone opens nothing.
  private let ownSecret: SpaceSecret
  /// What `keys` holds of some spaces: deriving a public half takes longer than all else that is
  /// done for a request.
  private var secretsKnown: [SpaceID: [SpaceSecret]] = [:]
  /// Whether no text that somebody relies on has yet to come to the disk.
  package private(set) var isSynced = true
  /// Why nothing more is taken.
  private var failure: SQLiteError?
  /// Whether something may stand in a write-ahead log: also what was deleted since.
  private var hasLogs = true

  /// Opens or makes both databases in a directory that exists. `secret` is the node's own.
  package init(directory: String, secret: Digest, reserve: DiskReserve?) throws(SQLiteError) {
    self.reserve = reserve
    ownSecret = SpaceSecret(seed: secret)
    texts = try MemoryStore.open(
      "\(directory)/\(MemoryStore.textsFile)", isSyncedAtOnce: false,
      [
        """
        CREATE TABLE IF NOT EXISTS text (
          id INTEGER PRIMARY KEY, memory BLOB NOT NULL UNIQUE, space BLOB NOT NULL,
          sealed BLOB NOT NULL) STRICT
        """,
        "CREATE INDEX IF NOT EXISTS text_space ON text (space, id)",
        """
        CREATE TABLE IF NOT EXISTS missing (
          memory BLOB NOT NULL PRIMARY KEY, space BLOB NOT NULL) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE IF NOT EXISTS ending (
          expires INTEGER NOT NULL, memory BLOB NOT NULL, PRIMARY KEY (expires, memory))
          STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE IF NOT EXISTS place (
          id INTEGER PRIMARY KEY CHECK (id = 1), row INTEGER NOT NULL, mark BLOB NOT NULL) STRICT
        """,
      ])
    keys = try MemoryStore.open(
      "\(directory)/\(MemoryStore.keysFile)", isSyncedAtOnce: true,
      [
        """
        CREATE TABLE IF NOT EXISTS secret (
          space BLOB NOT NULL, public BLOB NOT NULL, sealed BLOB NOT NULL,
          PRIMARY KEY (space, public)) STRICT, WITHOUT ROWID
        """
      ])
  }

  private static func open(
    _ path: String, isSyncedAtOnce: Bool, _ tables: [String]
  ) throws(SQLiteError) -> SQLiteConnection {
    let connection = try SQLiteConnection(path: path, mode: .create)
    // Otherwise a commit is a part of the log, which `sync` brings to the disk.
    try connection.execute("PRAGMA synchronous=\(isSyncedAtOnce ? "FULL" : "NORMAL")")
    // What is deleted is to be gone from the file.
    try connection.execute("PRAGMA secure_delete=ON")
    for table in tables { try connection.execute(table) }
    // What a killed run had written but not synced is seen again: now it stays.
    try connection.checkpointAndTruncate()
    return connection
  }

  /// Brings to the disk what was stored since the last time.
  package func sync() throws(SQLiteError) {
    if let failure { throw failure }
    guard !isSynced else { return }
    do throws(SQLiteError) {
      try texts.syncLog()
    } catch {
      failure = error
      throw error
    }
    isSynced = true
  }

  /// Changes a database, again and again while its disk has no room. What nobody relies on is found
  /// out anew when a crash loses it.
  private func change(
    _ connection: SQLiteConnection, isReliedOn: Bool = true,
    _ body: () throws(SQLiteError) -> Void
  ) throws(SQLiteError) {
    if let failure { throw failure }
    hasLogs = true
    if isReliedOn, connection === texts { isSynced = false }
    try reserve.whenRoom(\.isDiskFull) { () throws(SQLiteError) in
      try connection.transaction(body)
    }
    if connection.walPages > MemoryStore.checkpointPages {
      _ = try connection.checkpointPassively()
    }
  }

  /// Moves what was written into the databases, and empties the write-ahead logs.
  package func emptyLogs() throws(SQLiteError) {
    if let failure { throw failure }
    guard hasLogs else { return }
    try texts.checkpointAndTruncate()
    try keys.checkpointAndTruncate()
    hasLogs = false
    isSynced = true
  }
}

// MARK: - Texts

extension MemoryStore {
  /// Keeps texts, and no longer misses them. One that is here stays as it is.
  package func keep(_ list: [SealedText]) throws(SQLiteError) {
    guard !list.isEmpty else { return }
    try change(texts) { () throws(SQLiteError) in
      let insert = try texts.cached(
        "INSERT INTO text (memory, space, sealed) VALUES (?, ?, ?) ON CONFLICT DO NOTHING")
      let found = try texts.cached("DELETE FROM missing WHERE memory = ?")
      for text in list {
        let name = ColumnValue.bytes(text.memory.bytes)
        try insert.run([name, .bytes(text.space.bytes), .bytes(text.bytes)])
        try found.run([name])
      }
    }
  }

  /// A text; `nil` when it is not here.
  package func text(of memory: MemoryID) throws(SQLiteError) -> SealedText? {
    let statement = try texts.cached("SELECT space, sealed FROM text WHERE memory = ?")
    return try statement.withBound([.bytes(memory.bytes)]) { () throws(SQLiteError) in
      guard try statement.step(), let space = SpaceID(statement.bytes(0)) else { return nil }
      return SealedText(memory: memory, space: space, bytes: statement.bytes(1))
    }
  }

  /// Calls `body` with every text of a space that is here.
  package func forEachText(
    of space: SpaceID, _ body: (SealedText) -> Void
  ) throws(SQLiteError) {
    let statement = try texts.cached("SELECT memory, sealed FROM text WHERE space = ? ORDER BY id")
    try statement.withBound([.bytes(space.bytes)]) { () throws(SQLiteError) in
      while try statement.step() {
        guard let memory = MemoryID(statement.bytes(0)) else { continue }
        body(SealedText(memory: memory, space: space, bytes: statement.bytes(1)))
      }
    }
  }

  /// The first memories of a space whose texts are here.
  package func memories(of space: SpaceID, limit: Int) throws(SQLiteError) -> [MemoryID] {
    let statement = try texts.cached("SELECT memory FROM text WHERE space = ? ORDER BY id LIMIT ?")
    return try statement.withBound([
      .bytes(space.bytes), .integer(Int64(limit)),
    ]) { () throws(SQLiteError) in
      var found: [MemoryID] = []
      while try statement.step() { found += [MemoryID(statement.bytes(0))].compactMap(\.self) }
      return found
    }
  }

  /// The spaces of which some text is here, ascending.
  package func spaces() throws(SQLiteError) -> [SpaceID] {
    // One step in the index for each space, however many texts there are.
    let statement = try texts.cached(
      "SELECT space FROM text WHERE space > ? ORDER BY space LIMIT 1")
    var found: [SpaceID] = []
    var last: [UInt8] = []
    while true {
      let next = try statement.withBound([.bytes(last)]) { () throws(SQLiteError) in
        try statement.step() ? statement.bytes(0) : nil
      }
      guard let next else { return found }
      last = next
      if let space = SpaceID(next) { found.append(space) }
    }
  }

  /// Deletes texts.
  package func drop(_ memories: [MemoryID]) throws(SQLiteError) {
    guard !memories.isEmpty else { return }
    try change(texts) { () throws(SQLiteError) in
      for memory in memories {
        for table in ["text", "missing"] {
          try texts.cached("DELETE FROM \(table) WHERE memory = ?").run([.bytes(memory.bytes)])
        }
      }
    }
  }
}

// MARK: - What is missing

extension MemoryStore {
  /// How far the facts about memories were looked through: the row, and what tells it from another
  /// one in its place.
  package struct Place: Hashable, Sendable {
    /// The row's number in storage.
    package let row: Int64
    /// Bytes of the row.
    package let mark: [UInt8]

    /// Names a place.
    package init(row: Int64, mark: [UInt8]) {
      self.row = row
      self.mark = mark
    }
  }

  /// The last place that was noted.
  package func place() throws(SQLiteError) -> Place? {
    let statement = try texts.cached("SELECT row, mark FROM place WHERE id = 1")
    return try statement.withBound([]) { () throws(SQLiteError) in
      try statement.step() ? Place(row: statement.integer(0), mark: statement.bytes(1)) : nil
    }
  }

  /// Notes whose texts were found to be missing, which memories end when, in milliseconds since
  /// 1970, and up to where facts were looked through, if that has changed.
  package func note(
    _ place: Place?, missing: [(memory: MemoryID, space: SpaceID)],
    ending: [(memory: MemoryID, milliseconds: UInt64)] = []
  ) throws(SQLiteError) {
    // To look through everything again is decided once; where the look has come to follows anew.
    try change(texts, isReliedOn: place?.row == 0) { () throws(SQLiteError) in
      let insert = try texts.cached("INSERT INTO missing VALUES (?, ?) ON CONFLICT DO NOTHING")
      for entry in missing {
        try insert.run([.bytes(entry.memory.bytes), .bytes(entry.space.bytes)])
      }
      let end = try texts.cached("INSERT INTO ending VALUES (?, ?) ON CONFLICT DO NOTHING")
      for entry in ending {
        try end.run([.integer(Int64(clamping: entry.milliseconds)), .bytes(entry.memory.bytes)])
      }
      guard let place else { return }
      try texts.cached("INSERT OR REPLACE INTO place VALUES (1, ?, ?)")
        .run([.integer(place.row), .bytes(place.mark)])
    }
  }

  /// Deletes some of the texts that ended before a time; whether there may be more.
  package func dropEnded(before milliseconds: UInt64, limit: Int) throws(SQLiteError) -> Bool {
    let time = ColumnValue.integer(Int64(clamping: milliseconds))
    let statement = try texts.cached(
      "SELECT expires, memory FROM ending WHERE expires < ? ORDER BY expires LIMIT ?")
    let found = try statement.withBound([time, .integer(Int64(limit))]) { () throws(SQLiteError) in
      var found: [[ColumnValue]] = []
      while try statement.step() { found.append(statement.row) }
      return found
    }
    guard !found.isEmpty else { return false }
    try drop(found.compactMap { if case .bytes(let name) = $0[1] { MemoryID(name) } else { nil } })
    try change(texts) { () throws(SQLiteError) in
      let delete = try texts.cached("DELETE FROM ending WHERE expires = ? AND memory = ?")
      for row in found { try delete.run(row) }
    }
    return found.count == limit
  }

  /// Some memories behind one whose texts are missing, ascending.
  package func missing(
    after last: MemoryID?, limit: Int
  ) throws(SQLiteError) -> [(memory: MemoryID, space: SpaceID)] {
    let statement = try texts.cached(
      "SELECT memory, space FROM missing WHERE memory > ? ORDER BY memory LIMIT ?")
    return try statement.withBound([
      .bytes(last?.bytes ?? []), .integer(Int64(limit)),
    ]) { () throws(SQLiteError) in
      var found: [(memory: MemoryID, space: SpaceID)] = []
      while try statement.step() {
        if let memory = MemoryID(statement.bytes(0)), let space = SpaceID(statement.bytes(1)) {
          found.append((memory, space))
        }
      }
      return found
    }
  }

  /// How many texts are missing.
  package func missingCount() throws(SQLiteError) -> Int {
    Int(try texts.integer("SELECT count(*) FROM missing") ?? 0)
  }
}

// MARK: - Keys

extension MemoryStore {
  /// Keeps a secret of a space.
  package func keep(_ secret: SpaceSecret, of space: SpaceID) throws(SQLiteError) {
    try keep([(secret, space)])
  }

  /// Keeps secrets, with one sync for all. One that is here stays as it is.
  package func keep(_ list: [(secret: SpaceSecret, space: SpaceID)]) throws(SQLiteError) {
    guard !list.isEmpty else { return }
    // Of spaces that then have no other one nothing need be read.
    var sole: [SpaceID: SpaceSecret] = [:]
    try change(keys) { () throws(SQLiteError) in
      let insert = try keys.cached("INSERT INTO secret VALUES (?, ?, ?) ON CONFLICT DO NOTHING")
      for (secret, space) in list {
        let name = ColumnValue.bytes(space.bytes)
        let sealed = ownSecret.seal(secret.seed.bytes, context: space.bytes)
        secretsKnown[space] = nil
        let isFirst = try keys.integer("SELECT 1 FROM secret WHERE space = ?", [name]) == nil
        sole[space] = isFirst ? secret : nil
        try insert.run([name, .bytes(secret.publicKey.bytes), .bytes(sealed)])
      }
    }
    for (space, secret) in sole { note([secret], of: space) }
  }

  private func note(_ secrets: [SpaceSecret], of space: SpaceID) {
    if secretsKnown.count >= MemoryStore.secretsKnownMax { secretsKnown.removeAll() }
    secretsKnown[space] = secrets
  }

  /// The secrets of a space that are here, in the order of their public halves.
  package func secrets(of space: SpaceID) throws(SQLiteError) -> [SpaceSecret] {
    if let known = secretsKnown[space] { return known }
    let found = try readSecrets(of: space)
    note(found, of: space)
    return found
  }

  private func readSecrets(of space: SpaceID) throws(SQLiteError) -> [SpaceSecret] {
    let statement = try keys.cached("SELECT sealed FROM secret WHERE space = ? ORDER BY public")
    return try statement.withBound([.bytes(space.bytes)]) { () throws(SQLiteError) in
      var found: [SpaceSecret] = []
      while try statement.step() {
        // One that another node's key has sealed opens nothing here.
        let seed = ownSecret.open(statement.bytes(0), context: space.bytes).flatMap { Digest($0) }
        if let seed { found.append(SpaceSecret(seed: seed)) }
      }
      return found
    }
  }

  /// Destroys the keys of a space, then deletes its texts, and leaves nothing of either in a
  /// write-ahead log, also of what was deleted before; whether there was anything.
  package func erase(_ space: SpaceID) throws(SQLiteError) -> Bool {
    let name = [ColumnValue.bytes(space.bytes)]
    secretsKnown[space] = nil
    let hadKey = try keys.integer("SELECT 1 FROM secret WHERE space = ? LIMIT 1", name) != nil
    if hadKey {
      try change(keys) { () throws(SQLiteError) in
        try keys.cached("DELETE FROM secret WHERE space = ?").run(name)
      }
    }
    let hadText =
      try texts.integer(
        "SELECT 1 FROM text WHERE space = ?1 UNION ALL SELECT 1 FROM missing WHERE space = ?1"
          + " LIMIT 1", name) != nil
    if hadText {
      try change(texts) { () throws(SQLiteError) in
        for table in ["text", "missing"] {
          try texts.cached("DELETE FROM \(table) WHERE space = ?").run(name)
        }
      }
    }
    try emptyLogs()
    return hadKey || hadText
  }
}
