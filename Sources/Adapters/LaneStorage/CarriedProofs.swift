internal import Records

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
    let proofs = proofs(in: path)
    guard !proofs.isEmpty else { return 0 }
    let log = try SQLiteConnection(path: "\(directory)/\(LogSchema.file)", mode: .create)
    try log.execute("PRAGMA synchronous=FULL")
    try log.transaction { () throws(SQLiteError) in
      for proof in proofs { try LogWriter.store(proof, in: log) }
    }
    try log.checkpointAndTruncate()
    return proofs.count
  }

  private static func proofs(in path: String) -> [EquivocationProof] {
    do {
      return try LogReader.proofs(try SQLiteConnection(path: path, mode: .readOnly))
    } catch {
      return []
    }
  }
}
