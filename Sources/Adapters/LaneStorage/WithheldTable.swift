internal import Database
internal import Primitives
package import Records

/// The table of operations that the node keeps secret until it appends them to its lane. They are
/// inserted and deleted in the same transactions as their related bundles.
package enum WithheldTable {
  /// Durably adds operations to a closed directory.
  package static func insert(_ operations: [WithheldOperation], into directory: String) throws {
    var batch = StorageBatch(sequence: 1)
    batch.withheld = operations
    let connection = try DatabaseFile.log.file(in: directory).open(.writer)
    try connection.transaction { () throws(SQLiteError) in try store(batch, in: connection) }
    try connection.checkpointAndTruncate()
  }

  /// Inserts a step's withheld operations and deletes its released ones.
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

  /// Reads the operations that match their digests, up to the first corrupt page.
  static func salvage(_ connection: SQLiteConnection) throws(SQLiteError) -> [WithheldOperation] {
    var operations: [WithheldOperation] = []
    do throws(SQLiteError) {
      let statement = try connection.prepare("SELECT digest, operation FROM withheld ORDER BY id")
      while try statement.step() {
        let operation = WithheldOperation(statement.bytes(1))
        if operation.digest.bytes == statement.bytes(0) { operations.append(operation) }
      }
    } catch {
      guard error.isCorruptOrMismatched else { throw error }
    }
    return operations
  }

  /// Reads all withheld operations in arrival order.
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
