internal import Platform
internal import Synchronization

/// Threads that work until they are done or cancelled.
final class ThreadGroup: Sendable {
  private let cancelled = Atomic(false)
  private let threads = Lock<[WorkerThread]>([])

  var isCancelled: Bool { cancelled.load(ordering: .relaxed) }

  func start(_ body: @escaping @Sendable () -> Void) {
    threads.withLock { $0.append(WorkerThread(body)) }
  }

  /// Signals the threads not to start new work.
  func cancel() { cancelled.store(true, ordering: .relaxed) }

  /// Waits until an instant of `SystemClock.nanoseconds`; false if the group is cancelled first.
  func wait(until instant: UInt64) -> Bool {
    while !isCancelled {
      let now = SystemClock.nanoseconds
      if now >= instant { break }
      SystemClock.pause(milliseconds: Int(min((instant - now) / 1_000_000 + 1, 50)))
    }
    return !isCancelled
  }

  /// Waits until all threads have ended.
  func join() { for thread in threads.withLock({ $0 }) { thread.join() } }

  /// Cancels and joins the threads. Idempotent.
  func stop() {
    cancel()
    join()
  }
}
