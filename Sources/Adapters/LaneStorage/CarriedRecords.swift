package import Database
internal import Records

/// The records that a node retains when its lanes are set aside.
///
/// Without its equivocation proofs it could adopt the same branch of a fork again, only to
/// rediscover that the other one is final. Its hidden answers may have no other copy.
package enum CarriedRecords {
  /// Copies the proofs and the withheld operations of a `log.db` that was set aside into a closed
  /// directory.
  ///
  /// - Throws: SQLite errors of the destination. An unreadable source is skipped.
  package static func copy(from path: String, into directory: String) throws(SQLiteError) {
    // A log that cannot be opened has nothing to keep.
    guard let source = try? DatabaseFile.log.file(at: path).open(.reader) else { return }
    // Peers have the proofs that cannot be read here.
    let proofs = (try? LogReader.proofs(source)) ?? []
    var batch = StorageBatch(sequence: 1)
    // The node must start even if these are unreadable. Escrows may still reveal the answers.
    batch.withheld = (try? WithheldTable.salvage(source)) ?? []
    guard !proofs.isEmpty || !batch.withheld.isEmpty else { return }
    let log = try DatabaseFile.log.file(in: directory).open(.writer)
    try log.transaction { () throws(SQLiteError) in
      for proof in proofs { try LogWriter.store(proof, in: log) }
      try WithheldTable.store(batch, in: log)
    }
    try log.checkpointAndTruncate()
  }
}
