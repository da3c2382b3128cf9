package import Database

/// Equivocation proofs that a node retains when its lanes are set aside.
///
/// Without them it could adopt the same branch of a fork again, only to rediscover that the other
/// one is final.
package enum CarriedProofs {
  /// Copies the proofs of a `log.db` that was set aside into a closed directory.
  ///
  /// - Returns: the number of proofs copied.
  /// - Throws: SQLite errors of the destination. An unreadable source is skipped: peers have the
  ///   proofs too.
  package static func copy(from path: String, into directory: String) throws(SQLiteError) -> Int {
    // Peers have the proofs that cannot be read here.
    let proofs = (try? LogReader.proofs(DatabaseFile.log.file(at: path).open(.reader))) ?? []
    guard !proofs.isEmpty else { return 0 }
    let log = try DatabaseFile.log.file(in: directory).open(.writer)
    try log.transaction { () throws(SQLiteError) in
      for proof in proofs { try LogWriter.store(proof, in: log) }
    }
    try log.checkpointAndTruncate()
    return proofs.count
  }
}
