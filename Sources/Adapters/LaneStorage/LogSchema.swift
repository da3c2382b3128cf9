internal import Database
internal import Records

/// The schema of `log.db`, and access to its metadata table.
enum LogSchema {
  static let file = "log.db"

  /// The prefix of storage's own metadata keys.
  static let reservedPrefix = "storage."
  /// The clean-shutdown flag: present while the directory is closed and needs no recovery.
  static let cleanKey = "storage.clean"
  /// The key of the checksum over the owner's metadata.
  static let checksumKey = "storage.seal"

  /// A bundle's row ID is its arrival order, so inserts append to the B-tree; its lane position is
  /// a small secondary index. Wide columns come last, so that a scan of the narrow ones does not
  /// read them.
  static let migrations = [
    Migration(
      version: 1,
      statements: [
        """
        CREATE TABLE lanes (
          lane_index INTEGER PRIMARY KEY, lane BLOB NOT NULL UNIQUE, node BLOB NOT NULL,
          epoch BLOB NOT NULL, number INTEGER NOT NULL, last_sequence INTEGER NOT NULL,
          last_time INTEGER NOT NULL, digest BLOB NOT NULL, peaks BLOB NOT NULL) STRICT
        """,
        """
        CREATE TABLE bundles (
          id INTEGER PRIMARY KEY, lane_index INTEGER NOT NULL, number INTEGER NOT NULL,
          first_sequence INTEGER NOT NULL, operation_count INTEGER NOT NULL,
          last_time INTEGER NOT NULL, mark INTEGER NOT NULL, header BLOB NOT NULL,
          signature BLOB NOT NULL, body BLOB NOT NULL, UNIQUE (lane_index, number)) STRICT
        """,
        """
        CREATE TABLE tiles (
          lane_index INTEGER NOT NULL, level INTEGER NOT NULL, position INTEGER NOT NULL,
          hash BLOB NOT NULL, PRIMARY KEY (lane_index, level, position)) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE proofs (
          lane BLOB NOT NULL, number INTEGER NOT NULL, proof BLOB NOT NULL,
          PRIMARY KEY (lane, number)) STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE meta (
          key TEXT NOT NULL PRIMARY KEY, value BLOB NOT NULL) STRICT, WITHOUT ROWID
        """,
      ]),
    // The head of each pruned lane's removed prefix.
    Migration(
      version: 2,
      statements: [
        """
        CREATE TABLE lane_bases (
          lane_index INTEGER PRIMARY KEY, number INTEGER NOT NULL, last_sequence INTEGER NOT NULL,
          last_time INTEGER NOT NULL, digest BLOB NOT NULL, peaks BLOB NOT NULL) STRICT
        """
      ]),
    Migration(version: 3, statements: []) { (connection) throws(SQLiteError) in
      try MetadataChecksum.storeMeta(connection)
    },
    // Operations that must stay secret until the node appends them to its lane.
    Migration(
      version: 4,
      statements: [
        """
        CREATE TABLE withheld (
          id INTEGER PRIMARY KEY, digest BLOB NOT NULL UNIQUE, operation BLOB NOT NULL) STRICT
        """
      ]),
  ]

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
