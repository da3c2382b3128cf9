package import Database

/// Proofs of equivocation that a node keeps when its lanes are set aside.
///
/// Without them it could take the same side of a fork again, and find out again that the other one
/// is final.
package enum CarriedProofs {
  /// Adds the proofs of a `log.db` that was set aside to those of a closed directory.
  ///
  /// - Returns: how many there are.
  /// - Throws: what SQLite says of the directory. What cannot be read of the other file is left
  ///   out: peers have proofs, too.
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
