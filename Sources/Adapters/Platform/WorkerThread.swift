internal import CPlatform

/// A thread that runs one closure.
package final class WorkerThread: Sendable {
  /// The nice value of threads started in its scope, and of their descendants. Above 0 they also
  /// pace their writes.
  @TaskLocal package static var niceness: Int32 = 0

  private let thread: any ThreadHandle

  /// Starts a thread.
  ///
  /// - Parameters:
  ///   - isBackground: whether it runs at low CPU priority and paces its writes.
  ///   - body: the closure to run.
  package init(isBackground: Bool = false, _ body: @escaping @Sendable () -> Void) {
    thread = System.scheduler.startThread { [niceness = Self.niceness] in
      if isBackground || niceness > 0 {
        System.scheduler.lowerPriority(niceness: niceness, isBackground: isBackground)
        WorkerThread.paceWrites()
      }
      WorkerThread.$niceness.withValue(niceness, operation: body)
    }
  }

  /// Makes the calling thread flush its writes incrementally, so that they never stall other
  /// threads' small syncs for long.
  package static func paceWrites() { cplatform_write_gently() }

  /// Waits until the closure has returned; the second call returns at once.
  package func join() { thread.join() }
}
