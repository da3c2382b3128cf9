internal import Journal
internal import Database
internal import Platform
internal import Records

/// The repair of memory databases that no process has open.
///
/// ```
/// marker ─► set aside ─► marker removed ─► new database ─► rows salvaged ─► file marked salvaged
/// ```
///
/// A crash can follow any step: the next run salvages every set-aside file that the database does
/// not list. A salvage reads pages without following any tree, and keeps each row that matches its
/// checksum. The new database has no scan position, so the node then fetches what it lacks.
package struct MemoryRepair: Sendable {
  /// The outcome of salvaging one file.
  package struct Salvage: Hashable, Sendable {
    /// The set-aside file.
    package let path: String
    /// Rows that were readable and intact.
    package var keptCount = 0
    /// Rows that were readable and failed their checksum.
    package var corruptCount = 0
  }

  /// The directory of the databases.
  package let directory: String

  package init(directory: String) {
    self.directory = directory
  }

  // MARK: Detecting corruption

  private func markerPath(_ file: MemoryFile) -> String { file.path(in: directory) + ".repair" }

  /// Records durably that a database has to be repaired before it is opened again.
  package func mark(_ file: MemoryFile, finding: String) throws {
    try StoredFile.replace(markerPath(file), with: Array(finding.utf8))
  }

  /// The finding that a marker records, if there is one.
  package func markedFinding(_ file: MemoryFile) -> String? {
    guard Files.exists(markerPath(file)) else { return nil }
    do { return String(decoding: try StoredFile.read(markerPath(file)), as: UTF8.self) } catch {
      return "\(error)"
    }
  }

  /// Describes the loss of a database or of its last commits.
  func lossFinding(_ file: MemoryFile) -> String? {
    let path = file.path(in: directory)
    guard Files.byteCount(of: path) == 0 else { return CommitMark.loss(at: path) }
    // A crash can separate the creation of the two. Not every stored file has a mark.
    let wasUsed =
      JournalMark.read(of: path) != nil || MemoryFile.allCases.contains(where: hasContent)
    return wasUsed ? "the file is missing or empty" : nil
  }

  private func hasContent(_ file: MemoryFile) -> Bool {
    guard Files.byteCount(of: file.path(in: directory)) > 0 else { return false }
    do {
      let connection = try SQLiteFile(path: file.path(in: directory)).open(.reader)
      return try !connection.isEmpty()
        && connection.integer("SELECT 1 FROM \(file.content.name) LIMIT 1") != nil
    } catch { return true }
  }

  /// Describes corruption that prevents opening a database, if any. Reads only the header, schema
  /// and write-ahead log, and restores the rows that SQLite would drop with the log's tail.
  package func startupFinding(_ file: MemoryFile) throws -> String? {
    let path = file.path(in: directory)
    guard Files.byteCount(of: path) > 0 else {
      // A repair that a crash interrupted is not new corruption: `salvage` completes it.
      let isInterrupted =
        !Quarantine.paths(of: file.rawValue, in: directory).isEmpty
        && Files.byteCount(of: path + "-wal") == 0 && JournalMark.read(of: path) == nil
      return isInterrupted ? nil : lossFinding(file)
    }
    var batch = try rowsAfterInvalidFrame(file)
    let loss = CommitMark.loss(at: path)
    // Opening the database resets its commit mark, so record the loss first.
    if let loss { try mark(file, finding: loss) }
    do throws(SQLiteError) {
      let database = try MemoryDatabase(file, in: directory, reserve: nil)
      guard !batch.rows.isEmpty else { return loss }
      try MemoryRepair.flush(&batch, to: database)
      try database.connection.syncLog()
      return loss
    } catch {
      guard error.isCorruptOrMismatched else { throw error }
      return "\(error)"
    }
  }

  private func rowsAfterInvalidFrame(_ file: MemoryFile) throws -> MemoryScan.Batch {
    var batch = MemoryScan.Batch(table: file.content)
    var seen = Set<[ColumnValue]>()
    let path = file.path(in: directory)
    guard SQLiteFile(path: path).hasInvalidFrame else { return batch }
    try PageScan(path, readsLog: true).forEachRecord(inIndexes: file == .keys, of: [.logged]) {
      record in
      // Without a checksum, a row from a corrupt page cannot be trusted.
      guard let row = MemoryRepair.row(of: file, in: record), row.last != .null,
        seen.insert(row).inserted, batch.table.isIntact(row)
      else { return }
      batch.rows.append(row)
    }
    return batch
  }

  // MARK: Repairing

  /// Renames a corrupt database, and removes its marker.
  package func setAside(_ file: MemoryFile) throws {
    let path = file.path(in: directory)
    if !Files.exists(path), Quarantine.paths(of: file.rawValue, in: directory).isEmpty {
      // Its write-ahead log may still be there, and is salvaged under this name.
      try Files.replacePrivate(path, with: [])
    }
    try JournalMark.remove(of: path)
    if Files.exists(path) {
      try Quarantine(directory: directory, files: [file.rawValue]).move(file.rawValue)
    }
    try Files.removeIfPresent(markerPath(file))
  }

  /// Takes over the databases of a directory that was set aside together with its swarm's lanes:
  /// they may hold the only copies, and erasure has to reach them. `timestamp` is the time at which
  /// it was set aside.
  package func adopt(_ oldDirectory: String, timestamp: String) throws {
    guard Files.exists(directory) else {
      try Files.moveIfPresent(oldDirectory, to: directory)
      return
    }
    for file in MemoryFile.allCases {
      let databasePath = file.path(in: oldDirectory)
      for source in [databasePath] + Quarantine.paths(of: file.rawValue, in: oldDirectory) {
        // Target names are deterministic and the database moves last, so a retry completes an
        // interrupted move.
        let end = "\(timestamp)-rejoin\(source.dropFirst(databasePath.count))"
        let target = Quarantine(directory: directory, timestamp: end).path(of: file.rawValue)
        try SQLiteFile(path: source).move(to: target)
      }
    }
    // Markers and unfinished rewrites.
    for name in Files.namesIfReadable(in: oldDirectory) {
      try Files.removeIfPresent("\(oldDirectory)/\(name)")
    }
    try Files.removeDirectory(oldDirectory)
  }

  /// Copies the intact rows of every set-aside file that was not salvaged yet into the database,
  /// which is created if necessary. `didAdvance` is called after each batch.
  package func salvage(_ file: MemoryFile, didAdvance: () -> Void = {}) throws -> [Salvage] {
    let paths = Quarantine.paths(of: file.rawValue, in: directory)
    guard let newest = paths.last else { return [] }
    let path = file.path(in: directory)
    if !Files.exists(path) {
      // A crash interrupted `setAside`: SQLite would delete a log that has no database.
      for suffix in SQLiteFile.suffixes.dropFirst()
      where !Files.exists(newest + suffix) {
        try Files.moveIfPresent(path + suffix, to: newest + suffix)
      }
    }
    let database = try MemoryDatabase(file, in: directory, reserve: nil)
    var salvages: [Salvage] = []
    for source in paths.reversed() {
      let name = [ColumnValue.bytes(Array(source.utf8.dropFirst(directory.utf8.count + 1)))]
      guard try database.connection.integer("SELECT 1 FROM salvaged WHERE name = ?", name) == nil
      else { continue }
      salvages.append(try copyRows(of: source, into: database, didAdvance))
      try database.change { (connection) throws(SQLiteError) in
        try connection.run(MemoryTable.salvaged.insertion, name)
        if file == .texts { try connection.execute("DELETE FROM place") }
      }
      try database.truncateLog()
    }
    return salvages
  }

  private func copyRows(
    of source: String, into database: MemoryDatabase, _ didAdvance: () -> Void
  ) throws -> Salvage {
    let pages = try PageScan(source, readsLog: true)
    var salvage = Salvage(path: source)
    var batch = MemoryScan.Batch(table: database.file.content)
    try pages.forEachRecord(inIndexes: database.file == .keys) { (record) throws(SQLiteError) in
      guard let row = MemoryRepair.row(of: database.file, in: record) else { return }
      guard batch.table.isIntact(row) else { return salvage.corruptCount += 1 }
      salvage.keptCount += 1
      batch.rows.append(row)
      batch.byteCount += row.reduce(0) { $0 + $1.blob.count }
      if batch.rows.count >= MemoryScan.rowsMax || batch.byteCount >= MemoryScan.bytesMax {
        try MemoryRepair.flush(&batch, to: database)
        didAdvance()
      }
    }
    try MemoryRepair.flush(&batch, to: database)
    return salvage
  }

  private static func flush(
    _ batch: inout MemoryScan.Batch, to database: MemoryDatabase
  ) throws(SQLiteError) {
    let (table, rows) = (batch.table, batch.rows)
    try database.change { (connection) throws(SQLiteError) in
      let insert = try connection.cached(table.insertion)
      for row in rows { try insert.run(table.withChecksum(row)) }
    }
    batch = MemoryScan.Batch(table: table)
  }

  /// Converts a record to a row of the content table; `nil` for records of other tables.
  private static func row(of file: MemoryFile, in record: [ColumnValue]) -> [ColumnValue]? {
    let count = file.content.columns.count
    // A row that was written before the checksum column existed ends before it.
    let row = record.count == count - 1 ? record + [.null] : record
    guard row.count == count, !row[count - 2].blob.isEmpty else { return nil }
    switch file {
    case .texts:
      return row[0] == .null && row[1].blob.count == 16 && row[2].blob.count == 16 ? row : nil
    case .keys: return row[0].blob.count == 16 && row[1].blob.count == 32 ? row : nil
    }
  }
}
