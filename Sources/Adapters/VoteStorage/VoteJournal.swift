internal import Primitives
package import Journal
package import Platform
package import Records
package import Telemetry

/// The write-ahead log of a validator's votes for one chain, durable before they leave the process.
///
/// Records are opaque, and a group commit costs one durable write. Two files alternate: a
/// checkpoint begins the next generation in the other file, and the old one stays current until the
/// new one is complete (docs/protocol/finality-storage.md).
///
/// After a failure the owner must stop signing. Opening drops a torn write but rejects a corrupt
/// directory. A missing journal is accepted, but reported if the key has signed before
/// (`VoteRecovery.hasLostVotes`).
///
/// Invariants: V1 to V3 of `VoteDisk`.
package final class VoteJournal: Sendable {
  private let lock: DirectoryLock
  private let writer: GroupWriter<VoteDisk>

  private init(lock: DirectoryLock, writer: GroupWriter<VoteDisk>) {
    self.lock = lock
    self.writer = writer
  }

  /// Without `close`, queued steps are dropped, as in a crash.
  deinit { writer.abort() }

  /// Queues a step to be made durable after all earlier ones. Unless the result is `accepted`, the
  /// caller keeps the step.
  package func submit(_ step: VoteStep) -> Admission {
    writer.submit(step, sequence: step.sequence, byteCount: step.byteCount)
  }

  package var statistics: VoteJournalStatistics {
    writer.read { shared, queue in
      var statistics = shared
      statistics.queue = queue
      return statistics
    }
  }

  /// The failure that stopped the writer, if any.
  package var failure: IOError? { writer.failure }

  /// Blocks until every accepted step is durable.
  package func flush() throws(IOError) { try writer.flush() }

  /// Writes the queued steps, stops the thread and unlocks the directory. After a failure it only
  /// unlocks and throws that failure. Must not be called from a callback.
  package func close() throws(IOError) {
    writer.finish()
    lock.release()
    if let failure { throw failure }
  }
}

extension VoteJournal {
  /// Opens or creates the journal of a key for a chain.
  ///
  /// - Parameters:
  ///   - directory: a dedicated directory, whose parent must exist.
  ///   - marker: the path of this journal's own signing marker. It belongs in the node's directory,
  ///     outside the journal, so that it survives data loss.
  ///   - key: the validator.
  ///   - chain: the chain.
  ///   - options: limits and sizes.
  ///   - logger: the log for failures.
  ///   - onDurable: called on the journal's thread with the highest durable sequence.
  ///   - onFailure: called once, on the journal's thread; the owner must stop signing.
  /// - Returns: the journal and its recovered content.
  /// - Throws: `OpenJournalError`, whose description says what to do.
  package static func open(
    directory: String, marker: String, key: NodeID, chain: ChainID,
    options: VoteJournalOptions = VoteJournalOptions(), logger: Logger,
    onDurable: @escaping @Sendable (_ throughSequence: UInt64) -> Void,
    onFailure: @escaping @Sendable (IOError) -> Void
  ) throws(OpenJournalError) -> (journal: VoteJournal, recovery: VoteRecovery) {
    options.check()
    let files = Directory(directory, interception: options.interception)
    do {
      try files.make()
      let lock = try DirectoryLock(directory: directory)
      let (disk, recovery) = try recover(files, marker, VoteOwner(key: key, chain: chain), options)
      var statistics = VoteJournalStatistics()
      disk.observe(into: &statistics)
      let writer = GroupWriter(
        disk, shared: statistics, stepsMax: options.queuedStepsMax,
        bytesMax: options.queuedBytesMax, onDurable: onDurable
      ) { failure in
        logger.log(
          .error, "the vote journal failed; signing has stopped", ["cause": failure.description])
        onFailure(failure)
      }
      return (VoteJournal(lock: lock, writer: writer), recovery)
    } catch {
      throw OpenJournalError(
        error, directory: directory,
        recovery: "before it votes, it asks the other validators what it may have signed; never "
          + "start from a copy of the old files, because a validator that forgets a vote can sign "
          + "two blocks")
    }
  }

  /// Returns the number of blocks before the frames of a journal file; `nil` for any other file.
  package static func headerBlocks(of name: String) -> Int? {
    VoteFiles.names.contains(name) ? VoteScan.framesStart / DiskBlock.byteCount : nil
  }

  /// Checks a journal without changing it; returns a description of any data loss, and the corrupt
  /// blocks that can be restored.
  package static func inspect(_ path: String) throws -> (loss: String?, flaws: [RestorableBlock]) {
    let missing = JournalMark.read(of: path).map { _ in "the journal is missing" }
    guard Files.exists(path) else { return (missing, []) }
    do {
      let files = try VoteFiles(Directory(path))
      return (files.current == nil ? missing : nil, files.restorableBlocks)
    } catch let corruption as JournalCorruption {
      return ("\(corruption.file) at \(corruption.offset): \(corruption.finding)", [])
    }
  }

  private static func recover(
    _ directory: Directory, _ markerPath: String, _ owner: VoteOwner, _ options: VoteJournalOptions
  ) throws -> (VoteDisk, VoteRecovery) {
    let marker = try SigningMarker(
      path: markerPath, owner: owner, interception: options.interception)
    let recovered = try VoteFiles(directory)
    let scan = recovered.current?.scan
    if let other = scan?.header.owner, other != owner {
      throw OpenJournalError.Reason.foreign(
        owner: "node \(other.key.key.short) on chain \(other.chain.digest.short)")
    }
    let disk = try VoteDisk(directory, recovered, owner: owner, marker: marker, options)
    return (disk, VoteRecovery(records: scan?.records ?? [], hasLostVotes: disk.hasLostVotes))
  }
}
