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

  private enum Turn {
    case group([Log.Step])
    case idle
    case finish
    case end
  }

  private struct Queue {
    var shared: Log.Shared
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
  private let thread = Mutex<WorkerThread?>(nil)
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
    _ log: Log, shared: Log.Shared, stepsMax: Int, bytesMax: Int,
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

  /// Lets `add` put work without a sequence into the shared state, or return false for `busy`. A
  /// group follows, even if it has no steps.
  package func request(_ add: (inout Log.Shared) -> Bool) -> Admission {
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
  package func read<Value: Sendable>(_ body: (Log.Shared, GroupStatistics) -> Value) -> Value {
    queue.read { body($0.shared, $0.statistics) }
  }

  /// Changes the shared state.
  package func update<Value: Sendable>(_ body: (inout Log.Shared) -> Value) -> Value {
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

  /// Reports `stepCount` more steps as durable, up to `sequence`. `onDurable` has returned, and
  /// `observe` has run, before `flush` does.
  package func acknowledge(
    through sequence: UInt64, stepCount: Int, _ observe: (inout Log.Shared) -> Void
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

  private func run(_ initial: Log) {
    var log = initial
    var idleAt: UInt64?
    do throws(Log.Failure) {
      while true {
        // Groups do not postpone background work that is already waiting.
        idleAt = log.idleDelay.map { min(idleAt ?? .max, SystemClock.nanoseconds + $0) }
        switch nextTurn(&log, idlingAt: idleAt) {
        case .group(let steps): try log.write(steps, for: self)
        case .idle:
          idleAt = nil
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

  private func nextTurn(_ log: inout Log, idlingAt due: UInt64?) -> Turn {
    let delay = due.map { $0 - min($0, SystemClock.nanoseconds) }
    func turn(_ queue: inout Queue) -> Turn? {
      if case .stopped = queue.phase { return .end }
      if !queue.steps.isEmpty || queue.isRequested {
        log.beginGroup(&queue.shared)
        queue.statistics.groups += 1
        return .group(queue.removeSteps())
      }
      if case .draining = queue.phase { return .finish }
      return delay == 0 ? .idle : nil
    }
    guard let delay else { return queue.wait(turn) }
    return queue.wait(nanoseconds: delay, turn) ?? .idle
  }
}
