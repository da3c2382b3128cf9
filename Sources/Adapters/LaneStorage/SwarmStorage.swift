internal import Database
internal import Journal
package import Platform
package import Records
internal import Synchronization

/// A swarm's operation log, `log.db`, and its materialized rows, `state.db`.
///
/// One thread writes. Steps wait in a bounded queue and all queued steps are written as one group:
/// one durable write (`LogStore`). The rows follow later (`RowStore`). Acknowledged steps are
/// durable; rows lost in a crash are replayed from the lanes. Readers and checkpointers run on
/// other threads, with their own connections (docs/protocol/storage.md).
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
  /// The maximum size of a metadata value.
  package static let metaBytesMax = 1_048_576

  package let directory: String
  package let options: StorageOptions
  private let lock: DirectoryLock
  private let files: Writer
  private let writer: GroupWriter<Writer>
  private let readers: Readers
  private let directReader = Lock<Reader?>(nil)
  private let scrubber: LaneScrubber
  private let scrubberThread: WorkerThread
  private let onCorruption: @Sendable (StorageCorruption) -> Void

  /// Starts the threads on opened files. Called by `open`.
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
    onCorruption = scrubber.onCorruption
    scrubberThread = WorkerThread { scrubber.run() }
    files.core.log.report { [writer] in writer.fail($0) }
    files.core.state.start { [writer] in writer.fail($0) }
  }

  /// Without `close`, queued work is dropped, as in a crash.
  deinit {
    writer.abort()
    stopThreads()
    files.core.state.release()
    files.core.log.release()
  }

  // MARK: Writing

  /// Submits a step to be made durable after all earlier ones. Sequences must increase; unless the
  /// result is `accepted`, the caller keeps the step. Rows are durable only through the bundles
  /// that they derive from, so a step with only rows is not synced and should use `submitReplay`.
  package func submit(_ batch: StorageBatch, attachments: [Attachment] = []) -> Admission {
    enqueue(QueuedStep(batch, attachments: attachments))
  }

  /// Submits rows derived from already stored bundles; `applied` is the resulting frontier. The
  /// step must contain no bundle, head or tile.
  package func submitReplay(_ batch: StorageBatch, applied: Frontier) -> Admission {
    precondition(
      batch.bundles.isEmpty && batch.heads.isEmpty && batch.tiles.isEmpty,
      "a replayed step brings \(batch.bundles.count) bundles")
    return enqueue(QueuedStep(batch, applied: applied))
  }

  private func enqueue(_ step: QueuedStep) -> Admission {
    writer.submit(step, sequence: step.batch.sequence, byteCount: step.byteCount)
  }

  /// Prunes lanes up to `positions`, which must be stored and applied, or as far as one short
  /// transaction allows. `completion` receives the new bases on another thread once they are
  /// durable. If a bundle to prune is corrupt, it receives none and `onCorruption` is called. Only
  /// one request may be pending.
  package func prune(
    to positions: [LanePosition], completion: @escaping @Sendable ([LaneHead]) -> Void
  ) -> Admission {
    let request = PruneRequest(positions: positions) { [onCorruption] outcome in
      if case .failure(let error) = outcome { onCorruption(StorageCorruption(.log, ["\(error)"])) }
      // The corruption was reported above.
      completion((try? outcome.get()) ?? [])
    }
    return writer.request { shared in
      guard shared.requests.pruning == nil else { return false }
      shared.requests.pruning = request
      return true
    }
  }

  /// Empties the tail and the write-ahead logs, which keep copies of deleted rows and bundles.
  /// `completion` runs on another thread, with false if a reader or a long log requires another
  /// attempt. `cleaningPages` is that of `Checkpointer.truncateLog`.
  package func clearJournals(cleaningPages: Bool, completion: @escaping @Sendable (Bool) -> Void) {
    files.core.state.runInBackground { [core = files.core, writer] in
      do throws(StorageFailure) {
        completion(try core.clearJournals(cleaningPages: cleaningPages))
      } catch  where error.underlying?.isDiskFull ?? false {
        completion(false)
      } catch {
        writer.fail(error)
      }
    }
  }

  /// Whether the next step would be rejected; the owner should apply backpressure meanwhile.
  package var isFull: Bool { writer.isFull }

  /// The writer's counters and backlog.
  package var statistics: StorageStatistics {
    writer.read { shared, queue in
      var statistics = shared.statistics
      statistics.pendingBatches = queue.queuedSteps
      statistics.pendingBytes = queue.queuedBytes
      statistics.batches = queue.steps
      statistics.rowCommits = files.core.state.commits
      statistics.logCommits = files.core.log.commits.load(ordering: .relaxed)
      statistics.checkpoints = files.core.log.checkpoints.load(ordering: .relaxed)
      return statistics
    }
  }

  /// The number of queued reads.
  package var pendingReads: Int { readers.pendingCount }

  /// Bytes of the databases and their write-ahead logs.
  package var fileBytes: UInt64 {
    DatabaseFile.allCases.reduce(0) { $0 + $1.file(in: directory).byteCount }
  }

  /// The failure that stopped storage, if any.
  package var failure: StorageFailure? { writer.failure }

  /// Blocks until every accepted step is durable and its rows are committed.
  package func flush() throws(StorageFailure) {
    try writer.flush()
    try files.core.state.flush()
  }

  // MARK: Metadata

  /// Reads a metadata value. Blocks on any commit in flight.
  package func meta(_ key: String) throws(StorageFailure) -> [UInt8]? {
    try openCore().log.withWriter(.meta) { log throws(SQLiteError) in
      try LogSchema.meta(key, in: log.connection)
    }
  }

  /// Durably stores or removes a small metadata value. Blocks on any commit in flight and on the
  /// disk, so call it only when idle.
  package func setMeta(_ key: String, _ value: [UInt8]?) throws(StorageFailure) {
    checkMeta(key, value)
    try openCore().storeMeta(key, value)
  }

  /// Queues a metadata update or removal ahead of all later steps; `completion` runs on the writer
  /// thread once it is durable.
  package func submitMeta(
    _ key: String, _ value: [UInt8]?, completion: @escaping @Sendable () -> Void = {}
  ) -> Admission {
    checkMeta(key, value)
    return writer.request { shared in
      guard shared.requests.metaUpdates.count < MetaRequest.pendingMax else { return false }
      shared.requests.metaUpdates.append(
        MetaRequest(key: key, value: value, completion: completion))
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

  /// Runs `work` and then `completion` on a reader thread. `Reader` says which rows `work` sees.
  /// Reads still queued when storage closes fail.
  package func read<Value: Sendable>(
    as kind: ReadKind = .short, _ work: @escaping @Sendable (Reader) throws -> Value,
    completion: @escaping @Sendable (Result<Value, any Error>) -> Void
  ) -> Admission {
    readers[kind].submit { [onCorruption] reader in
      guard let reader else { return completion(.failure(StorageFailure(.closed))) }
      let result = Result { try reader.inSnapshot { try work(reader) } }
      if case .failure(let error) = result, let corruption = StorageCorruption(error) {
        onCorruption(corruption)
      }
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
          StorageFailure(
            .state, error as? SQLiteError ?? slot?.committedState.corruption("\(error)")))
        return nil
      }
    }
  }

  /// Returns a dedicated reader for bulk reads, to be used by one thread.
  package func makeReader(cacheBytes: Int = 2_097_152) throws -> Reader {
    try Reader(directory: directory, cacheBytes: cacheBytes, rowBuffer: files.core.state)
  }

  // MARK: Scrubbing

  /// Requests an unthrottled scrub; `completion` runs on the scrubber thread. Corruption is also
  /// reported to `onCorruption`.
  package func scrub(completion: @escaping @Sendable (ScrubOutcome) -> Void) {
    if !scrubber.schedule.request(completion) { completion(LaneScrubber.closing) }
  }

  package var scrubStatistics: ScrubStatistics { scrubber.statistics.withLock { $0 } }

  // MARK: Closing

  /// Drains the queue, checkpoints both databases, marks the shutdown as clean and unlocks the
  /// directory. After a failure it only stops the threads, unlocks and rethrows. Must not be called
  /// from a callback.
  package func close() throws(StorageFailure) {
    scrubber.schedule.stop()
    let wasOpen = writer.finish()
    stopThreads()
    for checkpointer in [files.core.log.checkpointer, files.core.state.checkpointer] {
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
    files.core.log.checkpointer.stop()
    readers.stop()
    directReader.withLock { $0 = nil }
    files.core.state.stop()
  }
}
