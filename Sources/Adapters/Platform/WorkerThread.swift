internal import CPlatform
internal import Glibc
internal import Synchronization

/// An operating system thread that runs one closure.
package final class WorkerThread: Sendable {
  /// The nice value of threads started in its scope, and of their descendants. Above 0 they also
  /// pace their writes.
  @TaskLocal package static var niceness: Int32 = 0

  private let thread: Mutex<pthread_t?>

  /// Starts a thread.
  ///
  /// - Parameters:
  ///   - isBackground: whether it runs at low CPU priority and paces its writes.
  ///   - body: the closure to run.
  package init(isBackground: Bool = false, _ body: @escaping @Sendable () -> Void) {
    let start = ThreadStart(isBackground: isBackground, body)
    var thread = pthread_t()
    let context = unsafe Unmanaged.passRetained(start).toOpaque()
    let status = unsafe pthread_create(&thread, nil, runThread, context)
    precondition(status == 0, "pthread_create failed with \(status)")
    self.thread = Mutex(thread)
  }

  /// Detaches an unjoined thread, which keeps running and frees its stack when it exits.
  deinit { if let thread = thread.withLock({ $0 }) { pthread_detach(thread) } }

  /// Makes the calling thread flush its writes incrementally, so that they never stall other
  /// threads' small syncs for long.
  package static func paceWrites() { cplatform_write_gently() }

  /// Waits until the closure has returned; the second call returns at once.
  package func join() {
    guard let thread = thread.withLock({ $0.take() }) else { return }
    let status = pthread_join(thread, nil)
    precondition(status == 0, "pthread_join failed with \(status)")
  }
}

/// The arguments of a new thread.
private final class ThreadStart: Sendable {
  let niceness = WorkerThread.niceness
  let isBackground: Bool
  let body: @Sendable () -> Void

  init(isBackground: Bool, _ body: @escaping @Sendable () -> Void) {
    self.isBackground = isBackground
    self.body = body
  }
}

/// The nice value of background threads, for about a tenth of the normal CPU share. A lower share
/// would risk long priority inversions on locks.
private let backgroundNice: Int32 = 10

/// The entry of every thread: a function outside of any closure, so that it inherits no isolation.
private func runThread(_ context: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  guard let context else { return nil }
  let start = unsafe Unmanaged<ThreadStart>.fromOpaque(context).takeRetainedValue()
  // On Linux the priority is per thread. If setting it fails, the thread runs at normal priority.
  if start.niceness > 0 { cplatform_run_gently(start.niceness) }
  if start.isBackground, getpriority(.init(PRIO_PROCESS.rawValue), 0) < backgroundNice {
    _ = setpriority(.init(PRIO_PROCESS.rawValue), 0, backgroundNice)
  }
  if start.isBackground || start.niceness > 0 { WorkerThread.paceWrites() }
  WorkerThread.$niceness.withValue(start.niceness, operation: start.body)
  return nil
}
