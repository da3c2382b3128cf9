package import Platform
internal import Synchronization

/// Group commit: a bounded queue, and a thread that writes all queued steps as one group.
///
/// The first failure stops it permanently. After a failed write the disk's content is unknown, and
/// a retry can report success for data that the kernel has already dropped (Rebello and others,
/// "Can applications recover from fsync failures?", 2020).
///
/// The thread retains the writer, so its owner must call `finish` or `abort`.
package final class GroupWriter<Log: GroupLog>: Sendable {
  private enum Phase {
    case open
    /// No step is accepted; queued ones are written.
    case draining
    /// Nothing is written.
    case stopped
  }

  private enum Action {
    case group([Log.Step])
    case idle
    case finish
    case end
  }

  private struct Queue {
    var shared: Log.SharedState
    var steps: [Log.Step] = []
    var isRequested = false
    var phase = Phase.open
    var lastSequence: UInt64 = 0
    var durableSequence: UInt64 = 0
    var failure: Log.Failure?
    var statistics = GroupStatistics()

    mutating func removeSteps() -> [Log.Step] {
      defer { (steps, isRequested) = ([], false) }
      (statistics.queuedSteps, statistics.queuedBytes) = (0, 0)
      return steps
    }
  }

  private let queue: Monitor<Queue>
  private let thread = Lock<WorkerThread?>(nil)
  private let stepsMax: Int
  private let bytesMax: Int
  private let onDurable: @Sendable (UInt64) -> Void
  private let onFailure: @Sendable (Log.Failure) -> Void

  /// Starts the thread. The queue is full at `stepsMax` steps or `bytesMax` bytes, so that an empty
  /// one accepts a step of any size.
  ///
  /// `onDurable` receives ascending sequences, and `onFailure` the first failure. They must return
  /// soon and not call `flush` or `finish`.
  package init(
    _ log: Log, shared: Log.SharedState, stepsMax: Int, bytesMax: Int,
    onDurable: @escaping @Sendable (UInt64) -> Void,
    onFailure: @escaping @Sendable (Log.Failure) -> Void
  ) {
    precondition(stepsMax > 0 && bytesMax > 0, "a queue of \(stepsMax) steps and \(bytesMax) bytes")
    queue = Monitor(Queue(shared: shared))
    self.stepsMax = stepsMax
    self.bytesMax = bytesMax
    self.onDurable = onDurable
    self.onFailure = onFailure
    thread.withLock { $0 = WorkerThread { self.run(log) } }
  }

  // MARK: For the owner

  /// Enqueues a step. Sequences must increase.
  package func submit(_ step: Log.Step, sequence: UInt64, byteCount: Int) -> Admission {
    queue.update { queue in
      guard case .open = queue.phase else { return .stopped }
      guard !isFull(queue.statistics) else {
        queue.statistics.refusals += 1
        return .busy
      }
      precondition(sequence > queue.lastSequence, "step \(sequence) follows \(queue.lastSequence)")
      queue.lastSequence = sequence
      queue.statistics.queuedSteps += 1
      queue.statistics.queuedBytes += byteCount
      queue.steps.append(step)
      return .accepted
    }
  }

  /// Lets `add` put unsequenced work into the shared state; the result is `busy` if `add` returns
  /// false. Otherwise a group is written, even if it has no steps.
  package func request(_ add: (inout Log.SharedState) -> Bool) -> Admission {
    queue.update { queue in
      guard case .open = queue.phase else { return .stopped }
      guard add(&queue.shared) else { return .busy }
      queue.isRequested = true
      return .accepted
    }
  }

  /// Whether the next step would be rejected.
  package var isFull: Bool { queue.read { isFull($0.statistics) } }

  /// The failure that stopped the writer, if any.
  package var failure: Log.Failure? { queue.read { $0.failure } }

  /// Whether the writer has stopped, after a failure or otherwise.
  package var isStopped: Bool { queue.read { $0.phase == .stopped } }

  /// Reads the shared state and the counters atomically.
  package func read<Value: Sendable>(_ body: (Log.SharedState, GroupStatistics) -> Value) -> Value {
    queue.read { body($0.shared, $0.statistics) }
  }

  /// Changes the shared state.
  package func update<Value: Sendable>(_ body: (inout Log.SharedState) -> Value) -> Value {
    queue.update { body(&$0.shared) }
  }

  /// Blocks until every accepted step is durable.
  package func flush() throws(Log.Failure) {
    try queue.wait { queue -> Result<Void, Log.Failure>? in
      if let failure = queue.failure { return .failure(failure) }
      if queue.durableSequence >= queue.lastSequence { return .success(()) }
      return queue.phase == .stopped ? .failure(Log.closed) : nil
    }.get()
  }

  /// Writes the queued steps and joins the thread; false if the writer was not open.
  @discardableResult package func finish() -> Bool {
    defer { thread.withLock { $0 }?.join() }
    return queue.update { queue in
      guard case .open = queue.phase else { return false }
      queue.phase = .draining
      return true
    }
  }

  /// Drops the queued steps, as a crash would, and joins the thread.
  package func abort() {
    queue.update { $0.phase = .stopped }
    thread.withLock { $0 }?.join()
  }

  /// Stops the writer because of a failure, on any thread.
  package func fail(_ failure: Log.Failure) {
    let isFirst = queue.update { queue in
      defer { queue.failure = queue.failure ?? failure }
      queue.phase = .stopped
      _ = queue.removeSteps()
      return queue.failure == nil
    }
    if isFirst { onFailure(failure) }
  }

  // MARK: For the log

  /// Reports `stepCount` more steps as durable, up to `sequence`. Both `onDurable` and `observe`
  /// finish before `flush` returns.
  package func acknowledge(
    through sequence: UInt64, stepCount: Int, _ observe: (inout Log.SharedState) -> Void
  ) {
    onDurable(sequence)
    queue.update { queue in
      queue.durableSequence = sequence
      queue.statistics.steps += UInt64(stepCount)
      observe(&queue.shared)
    }
  }

  private func isFull(_ statistics: GroupStatistics) -> Bool {
    statistics.queuedSteps >= stepsMax || statistics.queuedBytes >= bytesMax
  }

  private func run(_ initialLog: Log) {
    var log = initialLog
    do throws(Log.Failure) {
      while true {
        switch nextAction(&log) {
        case .group(let steps): try log.write(steps, for: self)
        case .idle:
          try log.idle()
        case .finish:
          try log.finish(for: self)
          queue.update { $0.phase = .stopped }
        case .end: return
        }
      }
    } catch {
      fail(error)
    }
  }

  private func nextAction(_ log: inout Log) -> Action {
    queue.wait { queue in
      if case .stopped = queue.phase { return .end }
      if !queue.steps.isEmpty || queue.isRequested {
        log.beginGroup(&queue.shared)
        queue.statistics.groups += 1
        return .group(queue.removeSteps())
      }
      if case .draining = queue.phase { return .finish }
      return log.hasIdleWork ? .idle : nil
    }
  }
}
