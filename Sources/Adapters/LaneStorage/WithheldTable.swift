internal import Database
internal import Primitives
internal import Records

/// The table of operations that the node keeps to itself until it writes them into its lane. They
/// are stored and removed in the transactions of the bundles that go with them.
enum WithheldTable {
  /// Takes in and lets go of what a step says.
  static func store(
    _ batch: StorageBatch, in connection: SQLiteConnection
  ) throws(SQLiteError) {
    for operation in batch.withheld {
      try connection.run(
        "INSERT OR IGNORE INTO withheld (digest, operation) VALUES (?, ?)",
        [.bytes(operation.digest.bytes), .bytes(operation.bytes)])
    }
    for digest in batch.released {
      try connection.run("DELETE FROM withheld WHERE digest = ?", [.bytes(digest.bytes)])
    }
  }

  /// All of them, in the order in which they came.
  static func all(_ connection: SQLiteConnection) throws(SQLiteError) -> [WithheldOperation] {
    let rows = try connection.rows("SELECT digest, operation FROM withheld ORDER BY id") {
      (digest: $0.bytes(0), operation: WithheldOperation($0.bytes(1)))
    }
    guard rows.allSatisfy({ $0.operation.digest.bytes == $0.digest }) else {
      throw connection.corruption("a withheld operation differs from the stored one")
    }
    return rows.map(\.operation)
  }
}
