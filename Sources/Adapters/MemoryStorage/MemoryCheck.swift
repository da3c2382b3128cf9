internal import Database
internal import Platform
internal import Records

/// The offline check of one memory database: every page, index and checksum.
///
/// It changes nothing, and the node may be running.
package struct MemoryCheck: Sendable {
  package let file: MemoryFile
  /// The number of texts or keys.
  package private(set) var count = 0
  /// The number of rows that are stored without a checksum.
  package private(set) var uncheckedCount = 0
  /// Empty if the database is intact or does not exist yet.
  package private(set) var findings: [String] = []

  /// Checks a database of a directory.
  package init(_ file: MemoryFile, in directory: String) {
    self.file = file
    let repair = MemoryRepair(directory: directory)
    if let finding = repair.markedFinding(file) {
      findings.append("reported by the node: \(finding)")
    }
    if let finding = repair.lossFinding(file) { findings.append(finding) }
    let path = file.path(in: directory)
    guard Files.byteCount(of: path) > 0 else { return }
    do throws(SQLiteError) {
      // A first start may have ended before it created the tables.
      guard try !file.database(at: path).open(.reader).isEmpty() else { return }
      try read(MemoryDatabase(reading: file, in: directory))
    } catch {
      findings.append("\(error)")
    }
  }

  private mutating func read(_ database: MemoryDatabase) throws(SQLiteError) {
    var scan = MemoryScan(file, version: database.version)
    var corruptCount = 0
    while let batch = try scan.next(from: database.connection) {
      guard batch.table.name == file.content.name else { continue }
      count += batch.rows.count
      uncheckedCount += batch.rows.count { $0.last == .null }
      corruptCount += batch.rows.count { !batch.table.isIntact($0) }
    }
    if corruptCount > 0 { findings.append("\(corruptCount) of \(count) rows fail their checksum") }
    findings += try database.connection.integrityCheck()
  }
}
