/// The outcome of submitting a job to a bounded queue.
package enum Admission: Hashable, Sendable {
  /// The job is queued.
  case accepted
  /// The queue is full; the caller keeps the job.
  case busy
  /// The queue is closed; the caller keeps the job.
  case stopped
}

/// A bounded FIFO queue and the threads that serve it.
///
/// `Platform` is the one layer over the operating system's files (`Files`, `DiskFile`), clocks
/// (`SystemClock`) and threads (`Worker`, `WorkerThread`, `Monitor`).
///
/// A thread's body owns its loop, and with it whatever state need not be `Sendable`:
///
/// ```swift
/// worker.start { worker in
///   var verifier = Verifier()
///   while let jobs = worker.nextBatch() { verifier.check(jobs) }
/// }
/// ```
///
/// Running threads retain the worker, so its owner must call `finish` or `cancel`.
package final class Worker<Job: Sendable>: Sendable {
  private struct Queue {
    /// The newer jobs, oldest first.
    var inbox: [Job] = []
    /// The older jobs, oldest last, so that removing one takes constant time.
    var outbox: [Job] = []
    var weight = 0
    var isClosed = false
    /// Whether a thread has found the queue empty since the last job was submitted.
    var isIdle = false

    var count: Int { inbox.count + outbox.count }
  }

  private let queue = Monitor(Queue())
  private let threads = Lock<[WorkerThread]>([])
  private let jobsMax: Int
  private let weightMax: Int
  private let weigh: @Sendable (Job) -> Int

  /// Makes a queue that is full at `jobsMax` jobs or a total weight of `weightMax`, such as bytes.
  /// A job counts until a thread dequeues it. `weigh` runs under the queue's lock.
  package init(
    jobsMax: Int = .max, weightMax: Int = .max,
    weigh: @escaping @Sendable (Job) -> Int = { _ in 0 }
  ) {
    self.jobsMax = jobsMax
    self.weightMax = weightMax
    self.weigh = weigh
  }

  /// Starts one more thread; see `WorkerThread` for `isBackground`.
  package func start(isBackground: Bool = false, _ body: @escaping @Sendable (Worker) -> Void) {
    let thread = WorkerThread(isBackground: isBackground) { body(self) }
    threads.withLock { $0.append(thread) }
  }

  /// The number of queued jobs.
  package var pendingCount: Int { queue.read { $0.count } }

  /// The total weight of the queued jobs.
  package var pendingWeight: Int { queue.read { $0.weight } }

  /// Whether the worker is stopping, for a long job that should end early.
  package var isClosed: Bool { queue.read { $0.isClosed } }

  /// Whether a worker with one thread has finished every job that was submitted.
  package var isIdle: Bool { queue.read { $0.isIdle } }

  /// Queues a job without blocking. One that `isEssential` is accepted by a full queue too.
  package func submit(_ job: consuming Job, isEssential: Bool = false) -> Admission {
    var job = Optional(job)
    return queue.update { queue in
      if queue.isClosed { return .stopped }
      guard isEssential || queue.count < jobsMax && queue.weight < weightMax, let job = job.take()
      else { return .busy }
      queue.weight += weigh(job)
      queue.inbox.append(job)
      queue.isIdle = false
      return .accepted
    }
  }

  /// Waits for the oldest job; `nil` once the queue is closed and empty.
  package func next() -> Job? {
    queue.wait { queue -> Job?? in
      queue.isIdle = queue.count == 0
      return queue.count > 0 || queue.isClosed ? .some(pop(&queue)) : nil
    }
  }

  /// Waits for jobs and returns the oldest `limit`; none after `timeoutNanoseconds`, and `nil` once
  /// the queue is closed and empty.
  package func nextBatch(limit: Int = .max, timeoutNanoseconds: UInt64? = nil) -> [Job]? {
    func batch(_ queue: inout Queue) -> [Job]?? {
      if queue.count > 0 { return pop(&queue, limit: limit) }
      queue.isIdle = true
      return queue.isClosed ? .some(nil) : nil
    }
    guard let timeoutNanoseconds else { return queue.wait(batch) }
    return queue.wait(nanoseconds: timeoutNanoseconds, batch) ?? []
  }

  /// Closes the queue and waits until the threads have served it and returned.
  package func finish() {
    queue.update { $0.isClosed = true }
    join()
  }

  /// Closes the queue, passes each queued job to `abandon` and waits until the threads return.
  package func cancel(abandon: (Job) -> Void = { _ in }) {
    let jobs = queue.update { queue in
      queue.isClosed = true
      return pop(&queue, limit: .max)
    }
    for job in jobs { abandon(job) }
    join()
  }

  private func join() {
    for thread in threads.withLock({ $0 }) { thread.join() }
  }

  private func pop(_ queue: inout Queue) -> Job? {
    if queue.outbox.isEmpty {
      swap(&queue.inbox, &queue.outbox)
      queue.outbox.reverse()
    }
    guard let job = queue.outbox.popLast() else { return nil }
    queue.weight -= weigh(job)
    return job
  }

  private func pop(_ queue: inout Queue, limit: Int) -> [Job] {
    var jobs: [Job] = []
    if queue.outbox.isEmpty && queue.inbox.count <= limit {
      swap(&jobs, &queue.inbox)
      queue.weight = 0
    }
    while jobs.count < limit, let job = pop(&queue) { jobs.append(job) }
    return jobs
  }
}
