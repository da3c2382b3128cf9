internal import Platform
import Glibc
import Synchronization

/// A dedicated thread that runs one event loop until `stop()`.
package final class LoopThread: Sendable {
  package let handle: LoopHandle
  private let run: Computation<Void>

  /// Starts a thread, creates a loop on it, and runs `setUp` there before the first iteration.
  ///
  /// Returns once `setUp` has returned. Pass objects that have no other owner to
  /// ``EventLoop/attach(_:)``; they are released on the loop's thread when the loop ends.
  ///
  /// - Throws: the error from `setUp`, or ``SystemCallError`` if the loop cannot be created.
  package init(setUp: @escaping @Sendable (EventLoop) throws -> Void) throws {
    let start = Monitor<LoopHandle??>(nil)
    run = Computation {
      defer { start.update { if $0 == nil { $0 = .some(nil) } } }
      let loop = try EventLoop()
      defer { loop.releaseAttachments() }
      try setUp(loop)
      start.update { $0 = loop.handle }
      try loop.run()
    }
    guard let handle = start.wait({ $0 }) else {
      try run.value()
      preconditionFailure("a loop that never started ended without an error")
    }
    self.handle = handle
  }

  /// Stops the loop and joins its thread.
  ///
  /// - Throws: the error that ended the loop early, if any.
  package func stopAndJoin() throws {
    handle.stop()
    try join()
  }

  /// Waits for the thread to end. Joining twice is allowed.
  package func join() throws { try run.value() }

}
