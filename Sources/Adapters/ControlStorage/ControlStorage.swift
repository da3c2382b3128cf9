internal import Journal
package import Platform
package import Records

/// Raft's stable storage: term, vote, log and snapshot.
///
/// A `GroupWriter` writes each group with one durable write for all its entries, and one before it
/// when term or vote change. Snapshots and incarnations use the same queue, so that the order of
/// steps is the order on disk (docs/protocol/control-storage.md).
///
/// ```
/// owner ── submit ──▶ queue ──▶ hard-state ─▶ snapshot ─▶ log ─▶ snapshot ─▶ onDurable(sequence)
/// ```
///
/// After a failure the owner must stop and open the directory again. Opening drops a torn write but
/// rejects a corrupt directory, because a member that has forgotten its promises must not rejoin
/// with the same identity.
///
/// Invariants: D1 to D4 of `ControlDisk`.
package final class ControlStorage: Sendable {
  private let files: Directory
  private let raftIncarnation: UInt64
  private let lock: DirectoryLock
  private let writer: GroupWriter<ControlDisk>

  init(
    files: Directory, raftIncarnation: UInt64, lock: DirectoryLock, writer: GroupWriter<ControlDisk>
  ) {
    self.files = files
    self.raftIncarnation = raftIncarnation
    self.lock = lock
    self.writer = writer
  }

  /// Without `close`, queued steps are dropped, as in a crash.
  deinit { writer.abort() }

  /// Queues a step (one Raft write) to be made durable after all earlier ones. Unless the result is
  /// `accepted`, the caller keeps the step.
  ///
  /// Entries must be new: the stored log is truncated at the first one's index, so rewriting stored
  /// entries could lose the tail in a crash. They must follow the last entry or replace uncommitted
  /// ones, and their term must not exceed the hard state's.
  package func submit(_ step: ControlWrite) -> Admission {
    // A local snapshot is not charged to the queue: Raft keeps it in memory anyway.
    let snapshotBytes = Int(step.installedSnapshot?.metadata.byteCount ?? 0)
    let byteCount = step.entries.reduce(64 + snapshotBytes) { $0 + $1.byteCount }
    return writer.submit(step, sequence: step.sequence, byteCount: byteCount)
  }

  /// Writes a snapshot's file ahead of its step, so that the writer thread only has to rename it.
  /// Blocks on the disk: call it off the owner's thread, for one snapshot at a time.
  package func prepare(_ snapshot: RaftSnapshot) {
    let (supersededFrames, previous) = writer.update { ($0.supersededFrames, $0.prepared.take()) }
    let file = SnapshotFile(
      raftIncarnation: raftIncarnation, supersededFrames: supersededFrames, snapshot: snapshot)
    do throws(IOError) {
      if let previous { try files.remove(SnapshotFile.temporaryFile(previous.index)) }
      let prepared = PreparedSnapshot(
        index: file.index, supersededFrames: supersededFrames,
        byteCount: try file.prepare(in: files))
      writer.update { $0.prepared = prepared }
    } catch {
      // The step then writes the file itself, and detects any disk failure.
    }
  }

  /// Whether the next step would be rejected; the owner should apply backpressure meanwhile.
  package var isFull: Bool { writer.isFull }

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

  /// Writes the queued steps, stops the thread and unlocks the directory. After a failure it only
  /// unlocks and throws that failure. Must not be called from a callback.
  package func close() throws(IOError) {
    writer.finish()
    lock.release()
    if let failure { throw failure }
  }
}
