package import Database

/// The schemas of the databases of `MemoryStorage`.
///
/// A file of version 0 is either empty or from a release up to 0.7, which wrote the first tables
/// without checksums.
package enum MemoryMigrations {
  /// The steps of `texts.db`.
  package static let texts = [
    Migration(
      version: 1,
      statements: [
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
        // Texts without a checksum may be corrupt already: a scan compares each with its card.
        "DELETE FROM place",
        "ALTER TABLE text ADD COLUMN checksum BLOB", salvaged,
      ] + catalog),
    Migration(
      version: 2,
      statements: [
        "CREATE TABLE tombstone_place (id INTEGER PRIMARY KEY, row INTEGER, mark BLOB) STRICT"
      ]),
  ]

  /// The steps of `keys.db`.
  package static let keys = [
    Migration(
      version: 1,
      statements: [
        """
        CREATE TABLE IF NOT EXISTS secret (
          space BLOB NOT NULL, public BLOB NOT NULL, sealed BLOB NOT NULL,
          PRIMARY KEY (space, public)) STRICT, WITHOUT ROWID
        """,
        "ALTER TABLE secret ADD COLUMN checksum BLOB", salvaged,
      ])
  ]

  /// Returns whether a file of a version has a table. Offline checks read files unmigrated.
  package static func hasTable(_ name: String, in version: Int64) -> Bool {
    switch name {
    case "text", "missing", "ending", "place", "secret": true
    case "tombstone_place": version >= 2
    default: version >= 1
    }
  }

  /// Returns whether the tables of a version have a column of the current schema.
  package static func hasColumn(_ name: String, in version: Int64) -> Bool {
    name != "checksum" || version >= 1
  }

  private static let salvaged =
    "CREATE TABLE salvaged (name BLOB NOT NULL PRIMARY KEY) STRICT, WITHOUT ROWID"

  private static let catalog = [
    """
    CREATE TABLE entry (
      id INTEGER PRIMARY KEY, memory BLOB NOT NULL, space BLOB NOT NULL,
      state INTEGER NOT NULL DEFAULT 0, expires INTEGER NOT NULL DEFAULT 0, time INTEGER,
      sequence INTEGER, session INTEGER, version INTEGER, labels BLOB, sealed BLOB,
      model INTEGER NOT NULL DEFAULT 0, vector BLOB, terms BLOB) STRICT
    """,
    "CREATE INDEX entry_memory ON entry (memory)",
    "CREATE INDEX entry_state ON entry (state, space)",
    "CREATE INDEX entry_expiry ON entry (expires, space) WHERE expires > 0",
    "CREATE INDEX entry_model ON entry (model) WHERE state = 4",
    "CREATE INDEX entry_unposted ON entry (space) WHERE state = 4 AND terms IS NULL",
    """
    CREATE TABLE posting (
      space BLOB NOT NULL, bucket INTEGER NOT NULL, last INTEGER NOT NULL, list BLOB NOT NULL,
      PRIMARY KEY (space, bucket, last)) STRICT, WITHOUT ROWID
    """,
    """
    CREATE TABLE label (
      space BLOB NOT NULL, name INTEGER NOT NULL, time INTEGER NOT NULL, sequence INTEGER NOT NULL,
      tie INTEGER NOT NULL, entry INTEGER NOT NULL,
      PRIMARY KEY (space, name, time, sequence, tie)) STRICT, WITHOUT ROWID
    """,
    """
    CREATE TABLE mention (memory BLOB NOT NULL, row INTEGER NOT NULL, PRIMARY KEY (memory, row))
      STRICT, WITHOUT ROWID
    """,
    """
    CREATE TABLE cataloged (space BLOB NOT NULL PRIMARY KEY, owner BLOB NOT NULL,
      count INTEGER NOT NULL) STRICT, WITHOUT ROWID
    """,
    """
    CREATE TABLE catalog_place (
      id INTEGER PRIMARY KEY CHECK (id = 1), row INTEGER NOT NULL, mark BLOB NOT NULL) STRICT
    """,
  ]
}
