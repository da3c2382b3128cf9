internal import Database
internal import Platform
internal import Records
internal import Synchronization
internal import Telemetry

/// The thread that writes: everything that waits becomes one group with one sync.
struct Writer: Sendable {
  let holder: WriterHolder
  let queue: Monitor<WriterQueue>
  /// Whoever moves the write-ahead log of each file.
  let checkpointers: [(file: DatabaseFile, checkpointer: Checkpointer)]
  let onDurable: @Sendable (UInt64) -> Void
  let onFailure: @Sendable (StorageFailure) -> Void
  let logger: Logger

  private enum Turn {
    case work([MetaRequest], [QueuedStep], PruneRequest?)
    case end
  }

  /// Writes until the queue is drained and closed, stopped, or a write fails.
  func run() {
    while case .work(let values, let group, let pruning) = nextTurn() {
      do throws(StorageFailure) {
        try store(values)
        try write(group)
        if let pruning { try prune(pruning) }
        try advanceCheckpoints()
      } catch {
        fail(error)
        return
      }
    }
  }

  private func nextTurn() -> Turn {
    queue.wait { queue in
      switch queue.phase {
      case .stopped: return .end
      case .draining where queue.steps.isEmpty && queue.values.isEmpty: return .end
      case .open
      where queue.steps.isEmpty && queue.values.isEmpty && queue.pruning == nil:
        return nil
      case .open, .draining: break
      }
      let group = queue.steps
      queue.steps = []
      queue.byteCount = 0
      defer {
        queue.values = []
        queue.pruning = nil
      }
      return .work(queue.values, group, queue.pruning)
    }
  }

  private func store(_ values: [MetaRequest]) throws(StorageFailure) {
    guard !values.isEmpty else { return }
    try holder.withCore { (core) throws(StorageFailure) in
      for request in values { try core.storeMeta(request.key, request.value) }
    }
    for request in values { request.completion() }
  }

  private func prune(_ request: PruneRequest) throws(StorageFailure) {
    let outcome = try holder.withCore { (core) throws(StorageFailure) in
      try core.prune(to: request.positions)
    }
    request.completion(outcome)
  }

  private func write(_ group: [QueuedStep]) throws(StorageFailure) {
    guard let last = group.last?.batch.sequence else { return }
    let start = SystemClock.nanoseconds
    let pages = try holder.withCore { (core) throws(StorageFailure) in
      try core.commit(group)
      return (log: core.log.connection.walPages, state: core.state.connection.walPages)
    }
    let elapsed = SystemClock.nanoseconds - start
    onDurable(last)
    queue.update { queue in
      queue.durableSequence = last
      queue.statistics.add(group, nanoseconds: elapsed)
      queue.statistics.logPages = pages.log
      queue.statistics.statePages = pages.state
    }
  }

  private func advanceCheckpoints() throws(StorageFailure) {
    let finished = try holder.withCore { (core) throws(StorageFailure) in
      var finished: UInt64 = 0
      for (file, checkpointer) in checkpointers {
        do throws(SQLiteError) {
          if try checkpointer.advance(core.connection(to: file)) { finished += 1 }
        } catch {
          throw StorageFailure(.checkpoint, error)
        }
      }
      return finished
    }
    if finished > 0 { queue.update { $0.statistics.checkpoints += finished } }
  }

  /// Stops everything: after a failed write nobody knows what the disk holds, and asking again can
  /// report success for data that the kernel has already dropped (Rebello and others, "Can
  /// applications recover from fsync failures?", 2020).
  func fail(_ failure: StorageFailure) {
    let isFirst = queue.update { queue in
      let isFirst = queue.failure == nil
      queue.failure = queue.failure ?? failure
      queue.phase = .stopped
      queue.steps = []
      queue.values = []
      queue.pruning = nil
      queue.byteCount = 0
      return isFirst
    }
    guard isFirst else { return }
    logger.log(
      .error, "storage failed; stopping",
      [
        LogField("step", failure.description),
        LogField("cause", failure.underlying?.description ?? "none"),
      ])
    onFailure(failure)
  }
}

extension StorageStatistics {
  /// Counts a group that was committed.
  fileprivate mutating func add(_ group: [QueuedStep], nanoseconds: UInt64) {
    groups += 1
    batches += UInt64(group.count)
    for step in group {
      bundles += UInt64(step.batch.bundles.count)
      for bundle in step.batch.bundles {
        operations += UInt64(bundle.operations.count)
      }
    }
    commitNanoseconds += nanoseconds
    commitNanosecondsMax = max(commitNanosecondsMax, nanoseconds)
  }
}
