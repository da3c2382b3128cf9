internal import CSQLite

/// One schema migration step.
package struct Migration: Sendable {
  /// The version after the step, counting from 1 without gaps.
  package let version: Int64
  /// The statements, run in one transaction with the version change.
  package let statements: [String]

  /// A step that runs after the statements, in the same transaction.
  package let action: @Sendable (SQLiteConnection) throws(SQLiteError) -> Void

  package init(
    version: Int64, statements: [String],
    action: @escaping @Sendable (SQLiteConnection) throws(SQLiteError) -> Void = { _ in }
  ) {
    self.version = version
    self.statements = statements
    self.action = action
  }
}

extension SQLiteConnection {
  /// The version of the file's schema; throws when it is beyond the last of `migrations`.
  package func version(among migrations: [Migration]) throws(SQLiteError) -> Int64 {
    let fileVersion = try integer("PRAGMA user_version") ?? 0
    let latestVersion = migrations.last?.version ?? 0
    guard fileVersion <= latestVersion else {
      var error = SQLiteError(
        code: SQLITE_CANTOPEN,
        message:
          "the file has version \(fileVersion), but this binary supports up to \(latestVersion)",
        context: path, path: path)
      error.newerVersion = SQLiteError.Versions(found: fileVersion, supported: latestVersion)
      throw error
    }
    return fileVersion
  }

  /// Applies every step beyond the file's version. Without any, the version is not read.
  func migrate(_ migrations: [Migration]) throws(SQLiteError) {
    guard !migrations.isEmpty else { return }
    let fileVersion = try version(among: migrations)
    for migration in migrations where migration.version > fileVersion {
      try transaction { () throws(SQLiteError) in
        for statement in migration.statements { try execute(statement) }
        try migration.action(self)
        try execute("PRAGMA user_version=\(migration.version)")
      }
    }
    isNew = fileVersion == 0
  }
}
