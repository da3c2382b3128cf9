internal import LaneStorage
internal import Memories
internal import MemoryStorage
internal import Platform
internal import SwarmBackend
internal import Synchronization

/// The thread that owns a `MemoryEngine`, behind one bounded queue.
///
/// Group commit: queued requests share one sync, and those that wrote, or read unsynced data,
/// complete only after it. Between groups, store maintenance and indexing run one slice at a time.
/// A request that needs more indexing is deferred to the next round, so that it blocks no other.
/// Background work uses at most a third of the time: a request visits this thread several times,
/// and would otherwise wait for a slice each time.
final class MemoryWorker: Sendable {
  /// The end of a job.
  struct Completion: Sendable {
    /// Whether the result is given at once, because a later job of the request waits for the sync.
    var skipsSync = false
    /// Called before the sync, if there is one; the attachment learns its outcome.
    var onCommit: (@Sendable () -> Attachment)?
    /// Completes the request, with the error of the sync if that failed.
    var finish: @Sendable ((any Error)?) -> Void
  }
  /// A job, which receives the engine or the reason why it is unavailable. It returns `nil` to be
  /// retried in the next round.
  typealias Work = @Sendable (Result<MemoryEngine, any Error>) -> Completion?

  private static let queuedMax = 1_024
  /// The maximum number of requests per sync, which bounds their latency.
  private static let groupMax = 64
  /// The maximum number of requests that wait for indexing.
  private static let deferredMax = 512

  /// The longest pause after a slice.
  private static let pauseNanosecondsMax: UInt64 = 100_000_000

  /// The pause in background work while the catalog is current, and the number of new facts that
  /// ends it early. Requests evaluate the entries that they need on demand; batching the remaining
  /// entries lets them share page writes.
  private static let idlePause = (nanoseconds: UInt64(500_000_000), facts: Int64(256))

  private let queue = Worker<Work>(jobsMax: queuedMax)
  private let isScrubRequested = Atomic(false)

  /// Opens the engine on the new thread. `onCataloged` is called there whenever the catalog has
  /// changed and is current again.
  init(
    scrubSeconds seconds: Int, reportingTo inbox: SwarmInbox,
    _ open: @escaping @Sendable () throws -> MemoryEngine,
    onCataloged: @escaping @Sendable () -> Void
  ) {
    let report = { @Sendable (report: MemoryStoreMonitor.Report) in inbox.call { $0.handle(report) }
    }
    queue.start { [self] queue in
      WorkerThread.paceWrites()
      do {
        let engine = try open()
        serve(engine, scrubSeconds: seconds, report, onCataloged)
        // The write-ahead logs are durable, and the next startup recovers from them.
        try? engine.close()
      } catch {
        report(.openFailed(error))
        let closedError = MemoryEngineClosed(reason: "\(error)")
        while let jobs = queue.nextBatch() {
          _ = perform(jobs, .failure(closedError))
        }
      }
    }
  }

  func scrubNow() {
    isScrubRequested.store(true, ordering: .relaxed)
    // A full queue wakes the thread as well.
    _ = submit { _ in Completion { _ in } }
  }

  /// Queues a job. Returns false if the queue is full.
  func submit(_ work: @escaping Work) -> Bool { queue.submit(work) == .accepted }

  /// Stops the thread after its current work, and fails the queued jobs.
  func stop() {
    queue.cancel { work in
      work(.failure(MemoryEngineClosed(reason: "the node is stopping")))?.finish(nil)
    }
  }

  private func serve(
    _ engine: MemoryEngine, scrubSeconds: Int,
    _ report: (MemoryStoreMonitor.Report) -> Void, _ onCataloged: () -> Void
  ) {
    let start = SystemClock.nanoseconds
    var now: UInt64 { SystemClock.nanoseconds - start }
    var maintenance = MemoryMaintenance(engine.store, scrubSeconds: scrubSeconds, at: 0)
    var due: UInt64 = 0
    var pauseEnd: UInt64 = 0
    var deferredJobs: [Work] = []
    var reportedCount: UInt64?
    var rowsMax: Int64 = 0
    defer {
      _ = perform(deferredJobs, .failure(MemoryEngineClosed(reason: "the node is stopping")))
    }
    while let jobs = queue.nextBatch(limit: Self.groupMax, timeoutNanoseconds: due - min(now, due))
    {
      engine.beginRound()
      engine.store.beginBatch()
      deferredJobs = perform(deferredJobs + jobs, .success(engine))
      let sliceStart = now
      due = pauseEnd
      let isDue = sliceStart >= pauseEnd || engine.lastFactRow > rowsMax || !engine.store.isUsable
      guard isDue || !deferredJobs.isEmpty else { continue }
      // A failure here also fails the next request, and corruption is reported below.
      let progress =
        (try? BackgroundJob.memories.hold(engine.workInBackground)) ?? (
          isCurrent: false, hasMore: false
        )
      // The store keeps any failure that the next commit does not resolve. Successive slices change
      // the same pages, so they share a commit.
      if progress.isCurrent || !progress.hasMore { try? engine.store.endBatch() }
      if progress.isCurrent, reportedCount != engine.evaluationCount {
        reportedCount = engine.evaluationCount
        onCataloged()
      }
      if isScrubRequested.exchange(false, ordering: .relaxed) { maintenance.scrubNow() }
      let before = maintenance.statistics
      let events = BackgroundJob.memories.hold { maintenance.step(at: now) }
      let end = now
      let isCatchingUp = !progress.isCurrent && progress.hasMore
      let isUrgent = isCatchingUp || !deferredJobs.isEmpty
      // Recalls wait for vectors, and embedding starts only from here.
      let isAwaited = progress.hasMore || engine.model != nil
      let idle = isAwaited ? 0 : maintenance.nextStep - min(end, maintenance.nextStep)
      let pause = min(2 * (end - sliceStart), Self.pauseNanosecondsMax)
      pauseEnd = isUrgent ? 0 : end + max(pause, min(idle, Self.idlePause.nanoseconds))
      rowsMax = isAwaited ? .max : engine.lastFactRow + Self.idlePause.facts
      if isUrgent || progress.hasMore {
        due = pauseEnd
      } else {
        due = max(pauseEnd, jobs.isEmpty ? maintenance.nextIdleStep(at: end) : maintenance.nextStep)
      }
      guard !events.isEmpty || maintenance.statistics != before else { continue }
      report(.maintained(events, maintenance.statistics))
    }
  }

  /// Runs and completes jobs. Returns those deferred to the next round.
  private func perform(_ jobs: [Work], _ engine: Result<MemoryEngine, any Error>) -> [Work] {
    var completions: [Completion] = []
    var deferredJobs: [Work] = []
    var rest = jobs[...]
    var capacity = Self.groupMax - jobs.count
    /// Requests that arrive before a sync share it.
    func next() -> Work? {
      if rest.isEmpty, !completions.isEmpty, capacity > 0, queue.pendingCount > 0 {
        rest = queue.nextBatch(limit: capacity, timeoutNanoseconds: 0)?[...] ?? []
        capacity -= rest.count
      }
      return rest.popFirst()
    }
    while let work = next() {
      guard
        let completion = deferredJobs.count < Self.deferredMax
          ? work(engine) : work(.failure(MemoryFault.busy))
      else {
        deferredJobs.append(work)
        continue
      }
      if case .success(let engine) = engine, !engine.isSynced, !completion.skipsSync {
        completions.append(completion)
      } else {
        completion.finish(nil)
      }
    }
    guard !completions.isEmpty, case .success(let engine) = engine else { return deferredJobs }
    var attachments: [Attachment] = []
    let outcome = Result {
      try engine.store.sync {
        attachments = completions.compactMap { $0.onCommit?() }
      }
    }
    // Restarts the count of unsynced bytes, or small commits would wait for the disk twice.
    WorkerThread.paceWrites()
    var failure: (any Error)?
    if case .failure(let error) = outcome { failure = error }
    for attachment in attachments { attachment.finish(isSynced: failure == nil) }
    for completion in completions { completion.finish(failure) }
    return deferredJobs
  }
}

/// The error that the engine failed to open or is stopping.
struct MemoryEngineClosed: Error, CustomStringConvertible {
  let reason: String

  var description: String { reason }
}
