internal import CPlatform
internal import Glibc
internal import Synchronization

/// A thread of the operating system that runs one closure .
package final class WorkerThread: Sendable {
  /// The nice value of the threads that are started in its scope, and of those that they start.
  /// Above 0 they also write gently.
  @TaskLocal package static var niceness: Int32 = 0

  private let thread: Mutex<pthread_t?>

  /// Starts a thread.
  ///
  /// - Parameters:
  ///   - isBackground: whether it gets processor time mostly when no other thread wants it, and
  ///     writes gently.
  ///   - body: what it runs.
  package init(isBackground: Bool = false, _ body: @escaping @Sendable () -> Void) {
    let start = ThreadStart(isBackground: isBackground, body)
    var thread = pthread_t()
    let context = unsafe Unmanaged.passRetained(start).toOpaque()
    let status = unsafe pthread_create(&thread, nil, runThread, context)
    precondition(status == 0, "pthread_create failed with \(status)")
    self.thread = Mutex(thread)
  }

  /// A thread that nobody has joined runs on, and frees its stack when it ends.
  deinit { if let thread = thread.withLock({ $0 }) { pthread_detach(thread) } }

  /// Has the calling thread bring what it writes to the disk piece by piece, so that it never holds
  /// up for long those who sync little.
  package static func writeGently() { cplatform_write_gently() }

  /// Waits until the closure has returned; the second call returns at once.
  package func join() {
    guard let thread = thread.withLock({ $0.take() }) else { return }
    let status = pthread_join(thread, nil)
    precondition(status == 0, "pthread_join failed with \(status)")
  }
}

/// What a new thread is given.
private final class ThreadStart: Sendable {
  let niceness = WorkerThread.niceness
  let isBackground: Bool
  let body: @Sendable () -> Void

  init(isBackground: Bool, _ body: @escaping @Sendable () -> Void) {
    self.isBackground = isBackground
    self.body = body
  }
}

/// The nice value of background threads: they get about a tenth of what others get. With less they
/// could keep a lock for long that others wait for.
private let backgroundNice: Int32 = 10

/// The entry of every thread: a function outside of any closure, so that it inherits no isolation.
private func runThread(_ context: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  guard let context else { return nil }
  let start = unsafe Unmanaged<ThreadStart>.fromOpaque(context).takeRetainedValue()
  // On Linux this is the calling thread's alone. Without it the thread does the same, less kindly.
  if start.niceness > 0 { cplatform_run_gently(start.niceness) }
  if start.isBackground, getpriority(.init(PRIO_PROCESS.rawValue), 0) < backgroundNice {
    _ = setpriority(.init(PRIO_PROCESS.rawValue), 0, backgroundNice)
  }
  if start.isBackground || start.niceness > 0 { WorkerThread.writeGently() }
  WorkerThread.$niceness.withValue(start.niceness, operation: start.body)
  return nil
}
