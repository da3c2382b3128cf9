internal import Database
internal import Journal
package import Platform
package import Records
internal import Synchronization

/// A swarm's operation log, `log.db`, and its materialized rows, `state.db`.
///
/// One thread writes. Steps wait in a bounded queue and whatever waits is written as one group: one
/// durable write (`LogStore`). The rows follow later (`RowStore`). What is acknowledged
/// is on the disk; what a crash loses of the rows is replayed from the lanes. Two more kinds of
/// threads work beside it: readers with connections of their own and one that moves long
/// write-ahead logs into their databases (docs/protocol/storage.md).
///
/// ```
/// owner ── submit ──▶ queue ──▶ writer: log.db + sync ─▶ onDurable(sequence)
/// owner ── read ────▶ queue ──▶ readers ─▶ completion
/// ```
///
/// A failed write is fatal: storage accepts nothing more, and the owner must reopen it.
///
/// Invariants: L1 and L2 of `LogWriter`, S1 of `WriterCore`.
package final class SwarmStorage: Sendable {
  /// The longest value that `setMeta` takes, in bytes.
  package static let metaBytesMax = 1_048_576

  /// The directory.
  package let directory: String
  /// The limits.
  package let options: StorageOptions
  private let lock: DirectoryLock
  private let files: Writer
  private let writer: GroupWriter<Writer>
  private let readers: Readers
  private let directReader = Mutex<Reader?>(nil)
  private let scrubber: LaneScrubber
  private let scrubberThread: WorkerThread
  private let onDamage: @Sendable (StorageDamage) -> Void

  /// Starts the threads on opened files; `open` is the way to get here.
  init(
    directory: String, options: StorageOptions, lock: DirectoryLock, files: Writer,
    readers: Readers, scrubber: LaneScrubber, onDurable: @escaping @Sendable (UInt64) -> Void,
    onFailure: @escaping @Sendable (StorageFailure) -> Void
  ) {
    self.directory = directory
    self.options = options
    self.lock = lock
    self.files = files
    self.readers = readers
    writer = GroupWriter(
      files, shared: WriterShared(), stepsMax: options.queuedBatchesMax,
      bytesMax: options.queuedBytesMax, onDurable: onDurable, onFailure: onFailure)
    self.scrubber = scrubber
    onDamage = scrubber.onDamage
    scrubberThread = WorkerThread { scrubber.run() }
    files.core.log.report { [writer] in writer.fail($0) }
    files.core.state.start { [writer] in writer.fail($0) }
  }

  /// Without `close`, whatever waits is dropped, as in a crash.
  deinit {
    writer.abort()
    stopThreads()
    files.core.state.release()
    files.core.log.release()
  }

  // MARK: Writing

  /// Hands over a step to be made durable after all earlier ones. Steps are taken one at a time, in
  /// ascending order of sequence; an answer other than `accepted` leaves the step with the caller.
  /// Rows are durable because the bundles are that they follow from: a step of rows alone is not
  /// synced and belongs to `submitReplay`.
  package func submit(_ batch: StorageBatch) -> Admission {
    enqueue(QueuedStep(batch))
  }

  /// Hands over the rows that follow from bundles which are stored already; `applied` says how far
  /// the rows reflect the lanes afterwards. The step may hold no bundle, head or tile.
  package func submitReplay(_ batch: StorageBatch, applied: Frontier) -> Admission {
    precondition(
      batch.bundles.isEmpty && batch.heads.isEmpty && batch.tiles.isEmpty,
      "a replayed step brings \(batch.bundles.count) bundles")
    return enqueue(QueuedStep(batch, applied: applied))
  }

  private func enqueue(_ step: QueuedStep) -> Admission {
    writer.submit(step, sequence: step.batch.sequence, byteCount: step.byteCount)
  }

  /// Lets go of bundles of lanes up to the positions given, all of them held and applied, or of a
  /// part of them that takes little time; the lanes begin later from then on. The ends of what is
  /// gone are handed to `completion` on the writing thread once that is durable; none when what was
  /// to go is damaged, which the owner hears of as of any damage. One such wish waits at a time.
  package func prune(
    to positions: [LanePosition], completion: @escaping @Sendable ([LaneHead]) -> Void
  ) -> Admission {
    let request = PruneRequest(positions: positions) { [onDamage] outcome in
      if case .failure(let error) = outcome { onDamage(StorageDamage(.log, ["\(error)"])) }
      // What is damaged was told.
      completion((try? outcome.get()) ?? [])
    }
    return writer.request { shared in
      guard shared.requests.pruning == nil else { return false }
      shared.requests.pruning = request
      return true
    }
  }

  /// Whether the next step would be refused: the owner should take no more input until it has room.
  package var isFull: Bool { writer.isFull }

  /// What was done and what waits.
  package var statistics: StorageStatistics {
    writer.read { shared, queue in
      var statistics = shared.statistics
      statistics.pendingBatches = queue.queuedSteps
      statistics.pendingBytes = queue.queuedBytes
      statistics.batches = queue.steps
      statistics.rowCommits = files.core.state.commits
      statistics.logCommits = files.core.log.commits.load(ordering: .relaxed)
      return statistics
    }
  }

  /// Reads that wait for a reading thread.
  package var pendingReads: Int { readers.pendingCount }

  /// Bytes of the databases and their write-ahead logs.
  package var fileBytes: UInt64 {
    DatabaseFile.allCases.reduce(0) { $0 + $1.file(in: directory).byteCount }
  }

  /// Why storage stopped, if it did.
  package var failure: StorageFailure? { writer.failure }

  /// Blocks until every step taken so far is durable, and its rows are committed.
  package func flush() throws(StorageFailure) {
    try writer.flush()
    try files.core.state.flush()
  }

  // MARK: Named values

  /// A named value, or `nil`. Waits for a commit under way.
  package func meta(_ key: String) throws(StorageFailure) -> [UInt8]? {
    try openCore().log.withWriter(.meta) { log throws(SQLiteError) in
      try LogSchema.meta(key, in: log.connection)
    }
  }

  /// Stores a small named value durably, or removes it. Waits for a commit under way and for the
  /// disk: for a time at which nothing else is to be done.
  package func setMeta(_ key: String, _ value: [UInt8]?) throws(StorageFailure) {
    checkMeta(key, value)
    try openCore().storeMeta(key, value)
  }

  /// Has a small named value stored, or removed, before every step that is handed over later;
  /// `completion` is called on the writing thread once it is durable.
  package func submitMeta(
    _ key: String, _ value: [UInt8]?, completion: @escaping @Sendable () -> Void = {}
  ) -> Admission {
    checkMeta(key, value)
    return writer.request { shared in
      guard shared.requests.values.count < MetaRequest.waitingMax else { return false }
      shared.requests.values.append(MetaRequest(key: key, value: value, completion: completion))
      return true
    }
  }

  private func checkMeta(_ key: String, _ value: [UInt8]?) {
    let count = value?.count ?? 0
    precondition(count <= SwarmStorage.metaBytesMax, "value of \(count) bytes for \(key)")
    precondition(!key.hasPrefix(LogSchema.reservedPrefix), "the key \(key) is reserved")
  }

  private func openCore() throws(StorageFailure) -> WriterCore {
    guard !writer.isStopped else { throw writer.failure ?? StorageFailure(.closed) }
    return files.core
  }

  // MARK: Reading

  /// Runs `work` on a reading thread and hands its result to `completion` there. All that `work`
  /// reads of the rows is of one moment. What still waits when storage closes fails instead.
  package func read<Value: Sendable>(
    as kind: ReadKind = .short, _ work: @escaping @Sendable (Reader) throws -> Value,
    completion: @escaping @Sendable (Result<Value, any Error>) -> Void
  ) -> Admission {
    readers[kind].submit { [onDamage] reader in
      guard let reader else { return completion(.failure(StorageFailure(.closed))) }
      let result = Result { try reader.inSnapshot { try work(reader) } }
      if case .failure(let error) = result, let damage = StorageDamage(error) { onDamage(damage) }
      completion(result)
    }
  }

  /// The last step whose rows `readCommitted` sees.
  package var committedSequence: UInt64 { files.core.state.committedSequence }

  /// Reads committed rows on the caller's thread, without waiting for a writer. An error stops
  /// storage, so that nothing is stored that was derived from the missing result.
  package func readCommitted<Value: Sendable>(_ work: @Sendable (Reader) throws -> Value?) -> Value?
  {
    directReader.withLock { slot in
      guard !writer.isStopped else { return nil }
      do {
        let reader = try slot ?? Reader(directory: directory, cacheBytes: 1 << 20)
        slot = reader
        return try reader.inSnapshot { try work(reader) }
      } catch {
        writer.fail(
          StorageFailure(.state, error as? SQLiteError ?? slot?.committed.corruption("\(error)")))
        return nil
      }
    }
  }

  /// A reader of its own for a thread that reads much; to be used by that thread alone.
  package func makeReader(cacheBytes: Int = 2_097_152) throws -> Reader {
    try Reader(directory: directory, cacheBytes: cacheBytes, buffered: files.core.state)
  }

  // MARK: Reading everything

  /// Reads everything now, without pauses, and tells how that ended, on a thread of its own. What
  /// is damaged is also told to the owner as any damage is.
  package func scrub(completion: @escaping @Sendable (ScrubOutcome) -> Void) {
    if !scrubber.schedule.request(completion) { completion(LaneScrubber.closing) }
  }

  /// What reading everything has found so far.
  package var scrubStatistics: ScrubStatistics { scrubber.statistics.withLock { $0 } }

  // MARK: Closing

  /// Writes what waits, moves both write-ahead logs into their databases, marks the directory as
  /// closed and lets it go. After a failure it only ends the threads, lets the directory go and
  /// throws the failure. Not to be called from a completion or report.
  package func close() throws(StorageFailure) {
    scrubber.schedule.stop()
    let wasOpen = writer.finish()
    stopThreads()
    for checkpointer in [files.checkpointer, files.core.state.checkpointer] {
      if let error = checkpointer.failure { writer.fail(StorageFailure(.checkpoint, error)) }
    }
    defer {
      files.core.log.release()
      files.core.state.release()
      lock.release()
    }
    if let failure { throw failure }
    guard wasOpen else { throw StorageFailure(.closed) }
    try files.core.close(directory)
  }

  private func stopThreads() {
    scrubber.schedule.stop()
    scrubberThread.join()
    files.checkpointer.stop()
    readers.stop()
    directReader.withLock { $0 = nil }
    files.core.state.stop()
  }
}
