package import Database

/// The schemas of the databases of `LaneStorage`.
package enum LaneMigrations {
  /// Returns the steps of `log.db`; `storeChecksum` stores the checksum of the table `meta`.
  ///
  /// A bundle's row ID is its arrival order, so inserts append to the B-tree; its lane position is
  /// a small secondary index. Wide columns come last, so that a scan of the narrow ones does not
  /// read them.
  package static func log(
    _ storeChecksum: @escaping @Sendable (SQLiteConnection) throws(SQLiteError) -> Void
  ) -> [Migration] {
    [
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
      Migration(version: 3, statements: [], action: storeChecksum),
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
  }

  /// The steps of storage's own tables in `state.db`.
  package static let state = [
    Migration(
      version: 1,
      statements: [
        """
        CREATE TABLE applied (lane BLOB NOT NULL PRIMARY KEY, number INTEGER NOT NULL)
          STRICT, WITHOUT ROWID
        """,
        """
        CREATE TABLE row_set (id INTEGER PRIMARY KEY CHECK (id = 1), state BLOB NOT NULL) STRICT
        """,
        "CREATE TABLE state_meta (key TEXT NOT NULL PRIMARY KEY, value TEXT NOT NULL) STRICT",
      ]),
    // Version 1 files have no checksum. Deleting the definition forces a rebuild from the lanes.
    Migration(version: 2, statements: ["DELETE FROM state_meta"]),
  ]

  /// The steps of `rescued.db`.
  package static let rescued = [
    Migration(
      version: 1,
      statements: [
        """
        CREATE TABLE rescued (
          id INTEGER PRIMARY KEY, lane BLOB NOT NULL, number INTEGER NOT NULL,
          header BLOB NOT NULL, signature BLOB NOT NULL, body BLOB NOT NULL,
          UNIQUE (lane, number)) STRICT
        """
      ])
  ]
}
