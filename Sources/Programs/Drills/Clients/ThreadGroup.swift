internal import Platform
internal import Synchronization

/// Threads that work until they are done or cancelled.
final class ThreadGroup: Sendable {
  private let cancelled = Atomic(false)
  private let threads = Mutex<[WorkerThread]>([])

  var isCancelled: Bool { cancelled.load(ordering: .relaxed) }

  func start(_ body: @escaping @Sendable () -> Void) {
    threads.withLock { $0.append(WorkerThread(body)) }
  }

  /// Asks the threads to begin nothing more.
  func cancel() { cancelled.store(true, ordering: .relaxed) }

  /// Waits until all threads have ended.
  func join() { for thread in threads.withLock({ $0 }) { thread.join() } }

  /// Cancels and joins; may be called again.
  func stop() {
    cancel()
    join()
  }
}
