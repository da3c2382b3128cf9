internal import Synchronization
internal import Memories
internal import MemoryService
internal import MemoryStorage
internal import Platform

/// The thread that owns a `MemoryEngine`, behind one bounded queue.
///
/// One sync of the disk serves everything that waited together; only then is anybody answered who
/// wrote, or read what was written. Between such groups the store is maintained and the engine
/// indexes, a slice at a time. A request that needs more indexing waits for the next round, so that
/// it holds up no other. What no request waits for takes a third of the time at most: a request
/// comes here several times, and would otherwise wait for a slice each time.
final class MemoryWorker: Sendable {
  /// Answers, with what kept the disk from having everything, if something did.
  typealias Answer = @Sendable ((any Error)?) -> Void
  /// The thread's work; without an engine it only says why there is none. `nil`: it is to be
  /// repeated in the next round.
  typealias Work = @Sendable (Result<MemoryEngine, any Error>) -> Answer?

  /// Requests that may wait.
  private static let queuedMax = 1_024
  /// Requests that one sync serves at most, so that none waits long for the others.
  private static let groupMax = 64
  /// Requests that may wait for indexing.
  private static let waitingMax = 512

  /// The longest rest behind a slice.
  private static let restNanosecondsMax: UInt64 = 100_000_000

  /// The rest of a current catalog, unless so many facts arrive. Requests evaluate what they need
  /// themselves, and a larger batch of the other entries shares more pages.
  private static let idleRest = (nanoseconds: UInt64(500_000_000), facts: Int64(256))

  private let queue = Worker<Work>(jobsMax: queuedMax)
  private let isScrubWanted = Atomic(false)

  /// Opens the engine on the new thread. `onCataloged` is called there whenever the catalog has
  /// changed and is current again.
  init(
    scrubSeconds seconds: Int, reportingTo inbox: SwarmInbox,
    _ open: @escaping @Sendable () throws -> MemoryEngine,
    onCataloged: @escaping @Sendable () -> Void
  ) {
    let report = { @Sendable (report: MemoryStoreWatch.Report) in inbox.call { $0.handle(report) } }
    queue.start { [self] queue in
      WorkerThread.paceWrites()
      do {
        let engine = try open()
        serve(engine, scrubSeconds: seconds, report, onCataloged)
        // What is in the write-ahead logs is on the disk; the next start takes it from there.
        try? engine.close()
      } catch {
        report(.notOpened(error))
        let closed = MemoryEngineClosed(reason: "\(error)")
        while let works = queue.nextBatch() {
          _ = perform(works, .failure(closed))
        }
      }
    }
  }

  func scrubNow() {
    isScrubWanted.store(true, ordering: .relaxed)
    // A full queue wakes the thread as well.
    _ = submit { _ in { _ in } }
  }

  /// Has something done; false when too much waits.
  func submit(_ work: @escaping Work) -> Bool { queue.submit(work) == .accepted }

  /// Ends the thread once it has done what it is at; what waits is given up.
  func stop() {
    queue.cancel { work in work(.failure(MemoryEngineClosed(reason: "the node is stopping")))?(nil)
    }
  }

  private func serve(
    _ engine: MemoryEngine, scrubSeconds: Int,
    _ report: (MemoryStoreWatch.Report) -> Void, _ onCataloged: () -> Void
  ) {
    let start = SystemClock.nanoseconds
    var now: UInt64 { SystemClock.nanoseconds - start }
    var maintenance = MemoryMaintenance(engine.store, scrubSeconds: scrubSeconds, at: 0)
    var (due, restEnd): (UInt64, UInt64) = (0, 0)
    var (waiting, reported): ([Work], UInt64?) = ([], nil)
    var rowsMax: Int64 = 0
    defer { _ = perform(waiting, .failure(MemoryEngineClosed(reason: "the node is stopping"))) }
    while let works = queue.nextBatch(limit: Self.groupMax, timeoutNanoseconds: due - min(now, due))
    {
      engine.beginRound()
      engine.store.beginBatch()
      waiting = perform(waiting + works, .success(engine))
      let begin = now
      due = restEnd
      let isDue = begin >= restEnd || engine.lastFactRow > rowsMax || !engine.store.isUsable
      guard isDue || !waiting.isEmpty else { continue }
      // Whatever fails here also fails the next request, and damage is reported below.
      let progress = (try? engine.workInBackground()) ?? (isCurrent: false, hasMore: false)
      // The store keeps any failure that the next commit does not make up for. Successive slices
      // change the same pages, so they share a commit.
      if progress.isCurrent || !progress.hasMore { try? engine.store.endBatch() }
      if progress.isCurrent, reported != engine.evaluationCount {
        reported = engine.evaluationCount
        onCataloged()
      }
      if isScrubWanted.exchange(false, ordering: .relaxed) { maintenance.scrubNow() }
      let before = maintenance.statistics
      let events = maintenance.step(at: now)
      let (end, isUrgent) = (now, !progress.isCurrent && progress.hasMore || !waiting.isEmpty)
      // Recalls wait for vectors, and embedding starts only from here.
      let isAwaited = progress.hasMore || engine.model != nil
      let idle = isAwaited ? 0 : maintenance.nextStep - min(end, maintenance.nextStep)
      let rest = min(2 * (end - begin), Self.restNanosecondsMax)
      restEnd = isUrgent ? 0 : end + max(rest, min(idle, Self.idleRest.nanoseconds))
      rowsMax = isAwaited ? .max : engine.lastFactRow + Self.idleRest.facts
      due =
        isUrgent || progress.hasMore
        ? restEnd
        : max(restEnd, works.isEmpty ? maintenance.nextIdleStep(at: end) : maintenance.nextStep)
      guard !events.isEmpty || maintenance.statistics != before else { continue }
      report(.maintained(events, maintenance.statistics))
    }
  }

  /// Does works and answers them; returns those that wait for the next round.
  private func perform(_ works: [Work], _ engine: Result<MemoryEngine, any Error>) -> [Work] {
    var answers: [Answer] = []
    var waiting: [Work] = []
    var (rest, room) = (works[...], Self.groupMax - works.count)
    /// Requests that arrive before a sync share it.
    func next() -> Work? {
      if rest.isEmpty, !answers.isEmpty, room > 0, queue.pendingCount > 0 {
        rest = queue.nextBatch(limit: room, timeoutNanoseconds: 0)?[...] ?? []
        room -= rest.count
      }
      return rest.popFirst()
    }
    while let work = next() {
      guard
        let answer = waiting.count < Self.waitingMax
          ? work(engine) : work(.failure(MemoryFault.busy))
      else {
        waiting.append(work)
        continue
      }
      if case .success(let engine) = engine, !engine.isSynced {
        answers.append(answer)
      } else {
        answer(nil)
      }
    }
    guard !answers.isEmpty, case .success(let engine) = engine else { return waiting }
    let outcome = Result { try engine.sync() }
    // Restarts the count of unsynced bytes, or small commits would wait for the disk twice.
    WorkerThread.paceWrites()
    var failure: (any Error)?
    if case .failure(let error) = outcome { failure = error }
    for answer in answers { answer(failure) }
    return waiting
  }
}

/// There is no engine.
struct MemoryEngineClosed: Error, CustomStringConvertible {
  let reason: String

  var description: String { reason }
}
