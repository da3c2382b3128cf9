package import Crypto
package import Database
package import Platform
package import Primitives
package import Records

/// The encrypted texts of memories and the keys that open them, on disk: two databases, so that
/// destroying a key touches no text, and a copy of the texts holds no key.
///
/// Texts and keys are on the disk once `sync` has returned, which serves many calls at once. A
/// crash before that loses the last ones, whole, but no key without all later texts. After a failed
/// sync nothing more is accepted: the kernel may have dropped what it could not write.
///
/// Every read checks the row's checksum. A corrupt text is deleted and counts as missing; any other
/// damage is reported by `MemoryMaintenance` and repaired by `MemoryRepair`. Used by one thread at
/// a time.
package final class MemoryStore {
  /// Spaces whose secrets are cached, at most.
  private static let secretsKnownMax = 16_384
  /// Texts that one transaction of an erasure deletes, which bounds the write-ahead log.
  private static let erasedAtOnce = 256

  let texts: MemoryDatabase
  let keys: MemoryDatabase
  private var setAside: SetAsideFiles
  /// Encrypts the secrets of spaces: a copy of the file alone opens nothing.
  let ownSecret: SpaceSecret
  /// What `keys` holds of some spaces: deriving a public half takes longer than all else that is
  /// done for a request.
  private var secretsKnown: [SpaceID: [SpaceSecret]] = [:]
  /// Whether no change that somebody relies on has yet to come to the disk.
  package private(set) var isSynced = true
  /// The number of transactions so far, by which a reader knows that nothing has changed.
  package private(set) var changeCount: UInt64 = 0
  /// Why nothing more is accepted.
  private var failure: SQLiteError?
  /// Corrupt texts that were deleted since the store was opened.
  private(set) var corruptCount = 0

  /// Opens or creates both databases in a directory that exists. `secret` is the node's own.
  package init(directory: String, secret: Digest, reserve: DiskReserve?) throws(SQLiteError) {
    ownSecret = SpaceSecret(seed: secret)
    texts = try MemoryDatabase(.texts, in: directory, reserve: reserve)
    keys = try MemoryDatabase(.keys, in: directory, reserve: reserve)
    texts.prerequisite = keys
    setAside = SetAsideFiles(directory: directory)
  }

  /// Opens both databases for reading only; the node may be running.
  package init(reading directory: String, secret: Digest) throws(SQLiteError) {
    ownSecret = SpaceSecret(seed: secret)
    texts = try MemoryDatabase(reading: .texts, in: directory)
    keys = try MemoryDatabase(reading: .keys, in: directory)
    setAside = SetAsideFiles(directory: directory)
  }

  /// Whether the disk has lately had no room for a change.
  package var isDiskFull: Bool { texts.reserve?.isReleased == true }

  /// Whether no sync has failed and no database is known to be damaged.
  package var isUsable: Bool { failure == nil && texts.damage == nil && keys.damage == nil }

  /// Brings to the disk what was stored since the last time.
  package func sync() throws(SQLiteError) {
    if let failure { throw failure }
    guard !isSynced else { return }
    try texts.reserve.whenRoom(\.isDiskFull) { () throws(SQLiteError) in try commit() }
    do throws(SQLiteError) {
      try texts.connection.syncLog()
      try texts.mark?.write()
    } catch {
      failure = error
      throw error
    }
    isSynced = true
  }

  /// Lets the following queries and changes share a transaction, until `sync` or `endBatch`.
  package func beginBatch() { (texts.isBatching, keys.isBatching) = (true, true) }

  /// Commits the changes. If the disk is full or busy, the next commit includes them.
  package func endBatch() throws(SQLiteError) {
    (texts.isBatching, keys.isBatching) = (false, false)
    if let failure { throw failure }
    try commit()
  }

  /// Whether neither a later commit nor a repair makes up for a failed commit.
  package static func isFatal(_ error: SQLiteError) -> Bool {
    !error.isDiskFull && !error.isBusy && !error.isCorruption
  }

  private func commit() throws(SQLiteError) {
    do throws(SQLiteError) {
      try texts.commit()
      try keys.checkpointIfDue()
      try texts.checkpointIfDue()
    } catch {
      // These sync, too.
      if MemoryStore.isFatal(error) { failure = error }
      throw error
    }
  }

  /// Changes a database. What nobody relies on is found out again when a crash loses it.
  func change(
    _ database: MemoryDatabase, isReliedOn: Bool = true,
    replay: (() -> [MemoryDatabase.Statement])? = nil,
    _ body: (SQLiteConnection) throws(SQLiteError) -> Void
  ) throws(SQLiteError) {
    if let failure { throw failure }
    if isReliedOn, database === texts || database.isBatching { isSynced = false }
    changeCount += 1
    try database.change(replay: replay, body)
  }

  /// Moves what was written into the databases, and empties the write-ahead logs.
  package func emptyLogs() throws(SQLiteError) {
    if let failure { throw failure }
    // Keys first: an erasure destroys them even if the texts' log finds no room.
    try keys.truncateLog()
    try texts.truncateLog()
    isSynced = true
  }

  /// Destroys the keys of a space, then deletes its texts, and leaves nothing of either in a
  /// set-aside file or a write-ahead log, also of what was deleted before; whether there was
  /// anything.
  package func erase(_ space: SpaceID) throws(SQLiteError) -> Bool {
    let name = [ColumnValue.bytes(space.bytes)]
    try removeSetAsideFiles(containing: [space.bytes])
    secretsKnown[space] = nil
    texts.recent.removeTexts()
    var hadAnything = false
    // `missing` has no index by space, so batches would each scan it; its rows are small.
    let deletions = [
      (keys, "secret", "space = ?1"), (texts, "missing", "space = ?1"),
      (
        texts, "text",
        "id IN (SELECT id FROM text WHERE space = ?1 LIMIT \(MemoryStore.erasedAtOnce))"
      ),
    ]
    for (database, table, condition) in deletions {
      while try database.integer("SELECT 1 FROM \(table) WHERE space = ? LIMIT 1", name) != nil {
        hadAnything = true
        try change(database) { (connection) throws(SQLiteError) in
          try connection.run("DELETE FROM \(table) WHERE \(condition)", name)
          guard connection.changeCount > 0 || connection !== database.connection else {
            throw connection.corruption("an index refers to a missing row")
          }
        }
      }
    }
    try catalog.clear(space)
    try emptyLogs()
    return hadAnything
  }

  private func removeSetAsideFiles(containing names: [[UInt8]]) throws(SQLiteError) {
    do throws(IOError) {
      try setAside.remove(containing: names)
    } catch {
      throw SQLiteError(error)
    }
  }
}

// MARK: - Texts

extension MemoryStore {
  /// Keeps texts, and no longer misses them. One that is here stays as it is.
  package func keep(_ list: [EncryptedContent]) throws(SQLiteError) {
    guard !list.isEmpty else { return }
    // Chosen here, so that a rewrite's copy gets the same ones.
    let lastID = try texts.integer("SELECT max(id) FROM text") ?? 0
    guard lastID < Int64.max / 2 else {
      throw texts.noteDamage("a memory row has the invalid id \(lastID)")
    }
    let rows = list.enumerated().map { place, text in
      MemoryTable.text.withChecksum([
        .integer(lastID + 1 + Int64(place)), .bytes(text.memory.bytes), .bytes(text.space.bytes),
        .bytes(text.bytes), .null,
      ])
    }
    // The copy may still lack a text that is here, and must not get a different one in its place.
    var added = Array(rows.indices)
    if texts.rewrite != nil {
      added = []
      for (index, row) in rows.enumerated()
      where try texts.integer("SELECT 1 FROM text WHERE memory = ?", [row[1]]) == nil {
        added.append(index)
      }
    }
    try changeCatalog(isReliedOn: true) { (writer) throws(SQLiteError) in
      for index in added {
        try writer.run(MemoryTable.text.insertion, rows[index])
        if texts.connection.changeCount > 0 { texts.recent.insert(list[index]) }
      }
      for row in rows {
        try writer.run("DELETE FROM missing WHERE memory = ?", [row[1]])
        try writer.run("UPDATE entry SET state = 0 WHERE memory = ? AND state != 0", [row[1]])
      }
    }
  }

  /// A text; `nil` when it is not here, or was corrupt.
  package func text(of memory: MemoryID) throws(SQLiteError) -> EncryptedContent? {
    if texts.isBatching, let known = texts.recent.texts[memory] { return known }
    var found: EncryptedContent?
    try forEachText(where: "memory = ?", memory.bytes) { found = $0 }
    return found
  }

  /// Calls `body` with every text of a space that is here and intact.
  package func forEachText(
    of space: SpaceID, _ body: (EncryptedContent) -> Void
  ) throws(SQLiteError) {
    try forEachText(where: "space = ? ORDER BY id", space.bytes, body)
  }

  private func forEachText(
    where condition: String, _ name: [UInt8], _ body: (EncryptedContent) -> Void
  ) throws(SQLiteError) {
    var corrupt: [[ColumnValue]] = []
    try texts.read { (connection) throws(SQLiteError) in
      let statement = try connection.cached(
        "SELECT \(texts.contentColumns) FROM text WHERE \(condition)")
      try statement.withBound([.bytes(name)]) { () throws(SQLiteError) in
        while try statement.step() {
          let row = statement.row
          if MemoryTable.text.isIntact(row), let memory = MemoryID(row[1].blob),
            let space = SpaceID(row[2].blob)
          {
            body(EncryptedContent(memory: memory, space: space, bytes: row[3].blob))
          } else {
            corrupt.append(Array(row.prefix(3)))
          }
        }
      }
    }
    try discard(corrupt)
  }

  /// Deletes corrupt rows, each given by its number, memory and space, and notes them as missing.
  ///
  /// Where the damage is in a name, SQLite does not find the index entry and reports corruption:
  /// then the whole file is repaired.
  func discard(_ rows: [[ColumnValue]]) throws(SQLiteError) {
    guard !rows.isEmpty, !texts.isReadOnly else { return }
    texts.recent.removeTexts()
    try changeCatalog { (writer) throws(SQLiteError) in
      for row in rows {
        try writer.run("DELETE FROM text WHERE id = ?", [row[0]])
        try writer.run(MemoryTable.missing.insertion, [row[1], row[2]])
        try writer.clearEntries(of: row[1])
      }
    }
    corruptCount += rows.count
  }

  /// The first memories of a space whose texts are here.
  package func memories(of space: SpaceID, limit: Int) throws(SQLiteError) -> [MemoryID] {
    try texts.rows(
      "SELECT memory FROM text WHERE space = ? ORDER BY id LIMIT ?",
      [.bytes(space.bytes), .integer(Int64(limit))]
    ).compactMap { MemoryID($0[0].blob) }
  }

  /// The texts behind a name, with their spaces, ascending.
  package func names(after memory: MemoryID?, limit: Int) throws(SQLiteError) -> [(
    MemoryID, SpaceID
  )] {
    try texts.rows(
      "SELECT memory, space FROM text WHERE memory > ? ORDER BY memory LIMIT ?",
      [.bytes(memory?.bytes ?? []), .integer(Int64(limit))]
    ).compactMap { row in
      MemoryID(row[0].blob).flatMap { name in SpaceID(row[1].blob).map { (name, $0) } }
    }
  }

  /// The spaces of which some text is here, ascending.
  package func spaces() throws(SQLiteError) -> [SpaceID] {
    // One step in the index for each space, however many texts there are.
    let next = "SELECT space FROM text WHERE space > ? ORDER BY space LIMIT 1"
    var found: [SpaceID] = []
    var last: [UInt8] = []
    while let name = try texts.rows(next, [.bytes(last)]).first?[0].blob {
      guard last.lexicographicallyPrecedes(name) else {
        throw texts.noteDamage("the index of spaces is out of order")
      }
      last = name
      if let space = SpaceID(name) { found.append(space) }
    }
    return found
  }

  /// Deletes texts, and the set-aside files that contain any of them.
  package func drop(_ memories: [MemoryID]) throws(SQLiteError) {
    guard !memories.isEmpty else { return }
    try removeSetAsideFiles(containing: memories.map(\.bytes))
    texts.recent.removeTexts()
    try changeCatalog(isReliedOn: true) { (writer) throws(SQLiteError) in
      for name in memories.map({ ColumnValue.bytes($0.bytes) }) {
        try writer.run("DELETE FROM text WHERE memory = ?", [name])
        try writer.run("DELETE FROM missing WHERE memory = ?", [name])
        try writer.clearEntries(of: name)
      }
    }
  }
}

// MARK: - Keys

extension MemoryStore {
  /// Keeps a secret of a space.
  package func keep(_ secret: SpaceSecret, of space: SpaceID) throws(SQLiteError) {
    try keep([(secret, space)])
  }

  /// Keeps secrets, with one sync for all. Each replaces a row for the same key, which may be one
  /// that does not open.
  package func keep(_ list: [(secret: SpaceSecret, space: SpaceID)]) throws(SQLiteError) {
    guard !list.isEmpty else { return }
    // Of spaces that then have no other one nothing need be read.
    var sole: [SpaceID: SpaceSecret] = [:]
    var seen: Set<SpaceID> = []
    var rows: [[ColumnValue]] = []
    for (secret, space) in list {
      let name = ColumnValue.bytes(space.bytes)
      let sealed = ownSecret.encrypt(secret.seed.bytes, context: space.bytes)
      rows.append(
        MemoryTable.secret.withChecksum([
          name, .bytes(secret.publicKey.bytes), .bytes(sealed), .null,
        ]))
      secretsKnown[space] = nil
      let isFirst = try keys.integer("SELECT 1 FROM secret WHERE space = ?", [name]) == nil
      sole[space] = seen.insert(space).inserted && isFirst ? secret : nil
    }
    let sql = "INSERT OR REPLACE INTO secret VALUES (?, ?, ?, ?)"
    let replay = { rows.map { (sql: sql, values: $0) } }
    try change(keys, replay: replay) { (connection) throws(SQLiteError) in
      for row in rows { try connection.run(sql, row) }
    }
    for (space, secret) in sole { note([secret], of: space) }
  }

  private func note(_ secrets: [SpaceSecret], of space: SpaceID) {
    // Another process may change what a read-only store reads.
    guard !keys.isReadOnly else { return }
    if secretsKnown.count >= MemoryStore.secretsKnownMax { secretsKnown.removeAll() }
    secretsKnown[space] = secrets
  }

  /// The secrets of a space that are here, in the order of their public halves.
  package func secrets(of space: SpaceID) throws(SQLiteError) -> [SpaceSecret] {
    if let known = secretsKnown[space] { return known }
    let rows = try keys.rows(
      "SELECT \(keys.contentColumns) FROM secret"
        + " WHERE space = ? ORDER BY public", [.bytes(space.bytes)])
    guard rows.allSatisfy(MemoryTable.secret.isIntact) else {
      throw keys.noteDamage("a key fails its checksum")
    }
    // One that was encrypted for another node, or was corrupt before it got a checksum, does not
    // open: it counts as absent.
    let seeds = rows.compactMap { ownSecret.decrypt($0[2].blob, context: space.bytes) }
    let found = seeds.compactMap { Digest($0) }.map { SpaceSecret(seed: $0) }
    note(found, of: space)
    return found
  }
}
