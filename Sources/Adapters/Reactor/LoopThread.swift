internal import Platform
import Glibc
import Synchronization

/// A thread of its own that runs one loop from start to `stop()`.
package final class LoopThread: Sendable {
  /// How other threads reach the loop.
  package let handle: LoopHandle
  private let run: Computation<Void>

  /// Starts a thread, makes a loop on it, and runs `setUp` there before the first turn.
  ///
  /// Returns once `setUp` has returned. What `setUp` makes and nobody else owns is handed to
  /// ``EventLoop/attach(_:)``, and released on the loop's thread when the loop ends.
  ///
  /// - Throws: what `setUp` threw, or ``SystemCallError`` when the loop cannot be made.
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

  /// Stops the loop and waits for its thread.
  ///
  /// - Throws: what ended the loop early, if anything did.
  package func stopAndJoin() throws {
    handle.stop()
    try join()
  }

  /// Waits for the thread to end. Joining twice is allowed.
  package func join() throws { try run.value() }

}
