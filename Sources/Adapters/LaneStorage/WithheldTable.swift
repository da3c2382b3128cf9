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
      try connection.cached("INSERT OR IGNORE INTO withheld (digest, operation) VALUES (?, ?)")
        .run([.bytes(operation.digest.bytes), .bytes(operation.bytes)])
    }
    for digest in batch.released {
      try connection.cached("DELETE FROM withheld WHERE digest = ?").run([.bytes(digest.bytes)])
    }
  }

  /// All of them, in the order in which they came.
  static func all(_ connection: SQLiteConnection) throws(OpenFailure) -> [WithheldOperation] {
    let rows = try OpenFailure.wrap { () throws(SQLiteError) in
      let statement = try connection.prepare("SELECT digest, operation FROM withheld ORDER BY id")
      var rows: [(digest: [UInt8], operation: WithheldOperation)] = []
      while try statement.step() {
        rows.append((statement.bytes(0), WithheldOperation(statement.bytes(1))))
      }
      return rows
    }
    guard rows.allSatisfy({ $0.operation.digest.bytes == $0.digest }) else {
      throw .damage("a withheld operation differs from the stored one")
    }
    return rows.map(\.operation)
  }
}
