package import Glibc

/// The interface under all clocks, threads and locks. Programs use it through `SystemClock`,
/// `WorkerThread`, `Lock` and `Monitor`.
package protocol Scheduler: Sendable {
  /// An initialized POSIX mutex.
  typealias RawLock = UnsafeMutablePointer<pthread_mutex_t>
  /// An initialized POSIX condition variable on the monotonic clock.
  typealias RawCondition = UnsafeMutablePointer<pthread_cond_t>

  /// Reads a POSIX clock, in nanoseconds.
  func time(_ clock: clockid_t) -> UInt64
  /// Blocks the calling thread until a monotonic time.
  func pause(until deadline: UInt64)
  /// Starts a thread, which is detached when its handle is released.
  func startThread(_ body: @escaping @Sendable () -> Void) -> any ThreadHandle
  /// Lowers the calling thread's priority; see `WorkerThread`.
  func lowerPriority(niceness: Int32, isBackground: Bool)
  /// Acquires a lock.
  func lock(_ lock: RawLock)
  /// Releases a lock.
  func unlock(_ lock: RawLock)
  /// Releases a lock while it waits for a broadcast; false on timeout. May wake spuriously.
  func wait(for condition: RawCondition, releasing lock: RawLock, until deadline: UInt64?) -> Bool
  /// Wakes all threads that wait for a condition.
  func broadcast(_ condition: RawCondition)
}

/// A thread of a `Scheduler`.
package protocol ThreadHandle: Sendable {
  /// Waits until the thread has ended; the second call returns at once.
  func join()
}
