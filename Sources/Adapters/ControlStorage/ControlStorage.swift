internal import Journal
package import Platform
package import Records

/// Raft's stable storage: term, vote, log and snapshot.
///
/// A `GroupWriter` writes each group with one durable write for all its entries, and one before it
/// when term or vote change. Snapshots and incarnations go the same way, so that the order of steps
/// is the order on disk (docs/protocol/control-storage.md).
///
/// ```
/// owner ── submit ──▶ queue ──▶ hard-state ─▶ snapshot ─▶ log ─▶ snapshot ─▶ onDurable(sequence)
/// ```
///
/// After a failure the owner must stop and open the directory again. Opening drops a torn write but
/// refuses a corrupt directory, because a member that has forgotten its promises must not return
/// under its name.
///
/// Invariants: D1 to D4 of `ControlDisk`.
package final class ControlStorage: Sendable {
  private let files: Directory
  private let life: UInt64
  private let lock: DirectoryLock
  private let writer: GroupWriter<ControlDisk>

  init(files: Directory, life: UInt64, lock: DirectoryLock, writer: GroupWriter<ControlDisk>) {
    self.files = files
    self.life = life
    self.lock = lock
    self.writer = writer
  }

  /// Without `close`, whatever waits is dropped, as in a crash.
  deinit { writer.abort() }

  /// Hands over a step to be made durable after all earlier ones. An answer other than `accepted`
  /// leaves the step with the caller.
  ///
  /// Entries must be new: whatever is stored from the first one's index on is void at once, so that
  /// writing again what is there already could lose its end in a crash. They follow the last entry
  /// or replace uncommitted ones, and their term is that of the hard state or older.
  package func submit(_ step: ControlWrite) -> Admission {
    // A snapshot that this node made costs nothing here: the control log holds it in any case.
    let snapshotBytes = Int(step.installedSnapshot?.metadata.byteCount ?? 0)
    let byteCount = step.entries.reduce(64 + snapshotBytes) { $0 + $1.byteCount }
    return writer.submit(step, sequence: step.sequence, byteCount: byteCount)
  }

  /// Writes the file of a snapshot that a step is about to bring, so that the thread that writes
  /// steps only has to name it. Takes as long as the disk does: not for the owner's own thread, and
  /// one snapshot at a time.
  package func prepare(_ snapshot: RaftSnapshot) {
    let (voidFrames, former) = writer.update { ($0.voidFrames, $0.prepared.take()) }
    let file = SnapshotFile(life: life, voidFrames: voidFrames, snapshot: snapshot)
    do throws(IOError) {
      if let former { try files.remove(SnapshotFile.passingFile(former.index)) }
      let prepared = PreparedSnapshot(
        index: file.index, voidFrames: voidFrames, byteCount: try file.prepare(in: files))
      writer.update { $0.prepared = prepared }
    } catch {
      // The step writes the file itself then, and finds out whether the disk has failed.
    }
  }

  /// Whether the next step would be refused: the owner should take no more input until it has room.
  package var isFull: Bool { writer.isFull }

  /// What was done, what waits and what the files hold.
  package var statistics: ControlStorageStatistics {
    writer.read { shared, queue in
      var statistics = shared.statistics
      statistics.queue = queue
      return statistics
    }
  }

  /// The failure that stopped the writer, if any.
  package var failure: IOError? { writer.failure }

  /// Blocks until every accepted step is durable.
  package func flush() throws(IOError) { try writer.flush() }

  /// Writes the queued steps, ends the thread and unlocks the directory. After a failure it only
  /// unlocks and throws that. Not to be called from a callback.
  package func close() throws(IOError) {
    writer.finish()
    lock.release()
    if let failure { throw failure }
  }
}
