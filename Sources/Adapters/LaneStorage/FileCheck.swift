internal import Database
internal import Records

/// A file-level check of one database: its format, its schema, and the integrity of its pages and
/// indexes.
struct FileCheck {
  let connection: SQLiteConnection
  let file: DatabaseFile
  let tables: [TableSchema]

  private typealias Entry = [String]
  private var database: SQLiteFile { file.file(at: connection.path) }

  /// Adds the findings to `report`; returns false if the file is unreadable.
  func run(_ report: inout VerificationReport) -> Bool {
    do throws(SQLiteError) {
      for finding in try findings() {
        report.add(.init(.file, "\(file.name): \(finding)"))
      }
      return true
    } catch {
      report.add(error, file.name)
      return false
    }
  }

  private func findings() throws(SQLiteError) -> [String] {
    var findings: [String] = []
    let version = try connection.integer("PRAGMA user_version")
    let latestVersion = database.migrations.last?.version
    if version != latestVersion {
      findings.append("version \(version ?? 0) instead of \(latestVersion ?? 0)")
    }
    if try connection.integer("PRAGMA application_id") != 0 {
      findings.append("it belongs to another application")
    }
    if try connection.text("PRAGMA journal_mode") != "wal" {
      findings.append("it is not in WAL mode")
    }
    if try entries(of: connection) != expectedSchema() {
      findings.append("its schema is not that of swarmoracle")
    }
    return findings + (try connection.integrityCheck())
  }

  /// Returns the expected contents of `sqlite_schema`.
  private func expectedSchema() throws(SQLiteError) -> [Entry] {
    let reference = try database.open(.memory)
    if file == .state {
      let content = try StateSchema.Content(connection, of: tables)
      for statement in StateSchema.definition(of: content?.layout ?? tables)
      where content?.missing.contains(statement) != true {
        try reference.execute(statement)
      }
    }
    return try entries(of: reference)
  }

  private func entries(of connection: SQLiteConnection) throws(SQLiteError) -> [Entry] {
    try connection.rows(
      "SELECT type, name, tbl_name, sql FROM sqlite_schema ORDER BY type, name, tbl_name, sql"
    ) { (0..<4).map($0.text) }
  }
}
