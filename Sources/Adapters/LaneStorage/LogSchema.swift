internal import Database
internal import Records

/// The metadata table of `log.db`. `LaneMigrations` defines the schema.
enum LogSchema {
  static let file = "log.db"

  /// The prefix of storage's own metadata keys.
  static let reservedPrefix = "storage."
  /// The clean-shutdown flag: present while the directory is closed and needs no recovery.
  static let cleanKey = "storage.clean"
  /// The key of the checksum over the owner's metadata.
  static let checksumKey = "storage.seal"

  /// Reads a metadata value.
  static func meta(_ key: String, in log: SQLiteConnection) throws(SQLiteError) -> [UInt8]? {
    try log.bytes("SELECT value FROM meta WHERE key = ?", [.text(key)])
  }

  /// Reads all metadata in key order.
  static func allMeta(
    in log: SQLiteConnection
  ) throws(SQLiteError) -> [(key: String, value: [UInt8])] {
    try log.rows("SELECT key, value FROM meta ORDER BY key") { ($0.text(0), $0.bytes(1)) }
  }

  /// Stores or removes a metadata value; the caller updates the checksum over the owner's values.
  static func setMeta(_ key: String, _ value: [UInt8]?, in log: SQLiteConnection)
    throws(SQLiteError)
  {
    guard let value else { return try log.run("DELETE FROM meta WHERE key = ?", [.text(key)]) }
    try log.run("INSERT OR REPLACE INTO meta VALUES (?, ?)", [.text(key), .bytes(value)])
  }
}
