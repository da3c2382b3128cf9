internal import CPlatform
internal import Glibc
internal import Synchronization

/// The operating system's clocks and threads.
struct HostScheduler: Scheduler {
  /// The nice value of background threads, for about a tenth of the normal CPU share. A lower share
  /// would risk long priority inversions on locks.
  private static let backgroundNice: Int32 = 10

  func time(_ clock: clockid_t) -> UInt64 {
    var time = timespec()
    _ = unsafe clock_gettime(clock, &time)
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
  }

  func pause(until deadline: UInt64) {
    var time = timespec(nanoseconds: deadline)
    while clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nil) == EINTR {}
  }

  func startThread(_ body: @escaping @Sendable () -> Void) -> any ThreadHandle {
    HostThread(body)
  }

  func lowerPriority(niceness: Int32, isBackground: Bool) {
    // On Linux the priority is per thread. If setting it fails, the thread runs at normal priority.
    if niceness > 0 { cplatform_run_gently(niceness) }
    if isBackground, getpriority(.init(PRIO_PROCESS.rawValue), 0) < Self.backgroundNice {
      _ = setpriority(.init(PRIO_PROCESS.rawValue), 0, Self.backgroundNice)
    }
  }

  func lock(_ lock: RawLock) {
    let status = unsafe pthread_mutex_lock(lock)
    precondition(status == 0, "pthread_mutex_lock failed with \(status)")
  }

  func unlock(_ lock: RawLock) { _ = unsafe pthread_mutex_unlock(lock) }

  func wait(for condition: RawCondition, releasing lock: RawLock, until deadline: UInt64?) -> Bool {
    var time = timespec(nanoseconds: deadline ?? 0)
    let status =
      deadline == nil
      ? pthread_cond_wait(condition, lock) : pthread_cond_timedwait(condition, lock, &time)
    precondition(status == 0 || status == ETIMEDOUT, "pthread_cond_wait failed with \(status)")
    return status == 0
  }

  func broadcast(_ condition: RawCondition) { _ = unsafe pthread_cond_broadcast(condition) }
}

/// A POSIX thread.
package final class HostThread: ThreadHandle {
  private let thread: Mutex<pthread_t?>

  /// Starts the thread.
  package init(_ body: @escaping @Sendable () -> Void) {
    var thread = pthread_t()
    let context = unsafe Unmanaged.passRetained(ThreadStart(body)).toOpaque()
    let status = unsafe pthread_create(&thread, nil, runThread, context)
    precondition(status == 0, "pthread_create failed with \(status)")
    self.thread = Mutex(thread)
  }

  /// Detaches an unjoined thread, which keeps running and frees its stack when it exits.
  deinit { if let thread = thread.withLock({ $0 }) { pthread_detach(thread) } }

  /// Waits until the thread has ended.
  package func join() {
    guard let thread = thread.withLock({ $0.take() }) else { return }
    let status = pthread_join(thread, nil)
    precondition(status == 0, "pthread_join failed with \(status)")
  }
}

private final class ThreadStart: Sendable {
  let body: @Sendable () -> Void

  init(_ body: @escaping @Sendable () -> Void) { self.body = body }
}

/// The entry of every thread: a function outside of any closure, so that it inherits no isolation.
private func runThread(_ context: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  if let context { unsafe Unmanaged<ThreadStart>.fromOpaque(context).takeRetainedValue().body() }
  return nil
}

extension timespec {
  init(nanoseconds: UInt64) {
    self.init(tv_sec: Int(nanoseconds / 1_000_000_000), tv_nsec: Int(nanoseconds % 1_000_000_000))
  }
}
