internal import Memories
internal import MemoryStorage
internal import StorageThreads

/// The thread on which a library lives: what it is asked for waits in one bounded queue.
///
/// One sync of the disk serves everything that waited together; only then is anybody answered who
/// wrote, or read what was written. Between such groups the store is maintained, a step at a time.
final class LibraryThread: Sendable {
  /// Answers, with what kept the disk from having everything, if something did.
  typealias Answer = @Sendable ((any Error)?) -> Void
  /// What the thread does; without a library it only says that there is none.
  typealias Work = @Sendable (Result<Library, LibraryClosed>) -> Answer

  /// Requests that may wait.
  private static let queuedMax = 1_024
  /// Requests that one sync serves at most, so that none waits long for the others.
  private static let groupMax = 64

  private struct Queue {
    var works: [Work] = []
    var isStopping = false
    var isScrubWanted = false
  }

  private let queue: Monitor<Queue>
  private let thread: WorkerThread

  /// Opens the library on the new thread.
  init(watchedBy watch: MemoryStoreWatch, _ open: @escaping @Sendable () throws -> Library) {
    let queue = Monitor(Queue())
    self.queue = queue
    watch.requestScrub = { queue.update { $0.isScrubWanted = true } }
    thread = WorkerThread { [report = watch.makeReporter(), seconds = watch.scrubSeconds] in
      WorkerThread.writeGently()
      do {
        let library = try open()
        LibraryThread.serve(library, queue, scrubSeconds: seconds, report)
        // What is in the write-ahead logs is on the disk; the next start takes it from there.
        try? library.close()
      } catch {
        report(.notOpened(error))
        let closed = LibraryClosed(reason: "\(error)")
        while let works = LibraryThread.next(queue, within: .max) {
          LibraryThread.perform(works, .failure(closed))
        }
      }
    }
  }

  /// Has something done; false when too much waits.
  func submit(_ work: @escaping Work) -> Bool {
    queue.update { queue in
      guard !queue.isStopping, queue.works.count < LibraryThread.queuedMax else { return false }
      queue.works.append(work)
      return true
    }
  }

  /// Ends the thread once it has done what it is at; what waits is given up.
  func stop() {
    let works = queue.update { queue in
      queue.isStopping = true
      defer { queue.works = [] }
      return queue.works
    }
    for work in works { work(.failure(LibraryClosed(reason: "the node stops")))(nil) }
    thread.join()
  }

  private static func serve(
    _ library: Library, _ queue: Monitor<Queue>, scrubSeconds: Int,
    _ report: (MemoryStoreWatch.Report) -> Void
  ) {
    let start = SuspendingClock.now
    var now: UInt64 = 0
    var maintenance = MemoryMaintenance(library.store, scrubSeconds: scrubSeconds, at: now)
    while let works = next(queue, within: maintenance.nextStep - min(now, maintenance.nextStep)) {
      perform(works, .success(library))
      if queue.read({ $0.isScrubWanted }) {
        queue.update { $0.isScrubWanted = false }
        maintenance.scrubNow()
      }
      let before = maintenance.statistics
      now = UInt64(clamping: start.duration(to: .now).attoseconds / 1_000_000_000)
      let events = maintenance.step(at: now)
      guard !events.isEmpty || maintenance.statistics != before else { continue }
      report(.maintained(events, maintenance.statistics))
    }
  }

  /// The next group, which is empty when nothing came in time; `nil` at the end.
  private static func next(_ queue: Monitor<Queue>, within nanoseconds: UInt64) -> [Work]? {
    let group = queue.wait(nanoseconds: nanoseconds) { queue -> [Work]?? in
      if !queue.works.isEmpty {
        let group = Array(queue.works.prefix(groupMax))
        queue.works.removeFirst(group.count)
        return .some(group)
      }
      return queue.isStopping ? .some(nil) : nil
    }
    return group ?? []
  }

  private static func perform(_ works: [Work], _ library: Result<Library, LibraryClosed>) {
    var answers: [Answer] = []
    for work in works {
      let answer = work(library)
      if case .success(let library) = library, !library.isSynced {
        answers.append(answer)
      } else {
        answer(nil)
      }
    }
    guard !answers.isEmpty, case .success(let library) = library else { return }
    let outcome = Result { try library.sync() }
    var failure: (any Error)?
    if case .failure(let error) = outcome { failure = error }
    for answer in answers { answer(failure) }
  }
}

/// There is no library.
struct LibraryClosed: Error, CustomStringConvertible {
  let reason: String

  var description: String { reason }
}
