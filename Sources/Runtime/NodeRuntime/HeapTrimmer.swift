internal import Platform
internal import Reactor

/// Says when it is worth the time to give freed memory back: when the process holds much more than
/// it did at some moment since the last time, and does not go on growing.
package struct MemoryWatch {
  /// What is worth the time, in bytes.
  package static let worthwhile = 64 << 20

  /// The least that the process held since memory was given back; nothing before the first time.
  private var least = 0
  private var last = 0

  package init() {}

  /// Takes a look at how many bytes the process holds; whether freed ones should be given back,
  /// which is put off while the node may not pause.
  package mutating func look(at bytes: Int, mayPause: Bool) -> Bool {
    defer { last = bytes }
    least = min(least, bytes)
    return mayPause && bytes - least >= MemoryWatch.worthwhile
      && bytes - last < MemoryWatch.worthwhile / 8
  }

  /// Notes how many bytes the process holds after that.
  package mutating func gaveBack(leaving bytes: Int) {
    least = bytes
    last = bytes
  }
}

/// The thread that gives freed memory back to the system.
///
/// The allocator keeps what a thread has freed for that thread. A node frees much at once, when
/// questions come to rest or a tree was written, and would hold for ever what its busiest moment
/// took.
///
/// The allocator looks through all that one thread has freed in one go, a millisecond for each
/// megabyte, and that thread waits when it needs memory. A leader that is silent for so long is
/// replaced. So a node that leads others keeps what it has freed until another one leads.
final class HeapTrimmer: Sendable {
  private struct State {
    var isStopping = false
    var mayPause = true
  }

  private static let pauseNanoseconds: UInt64 = 10_000_000_000

  private let state = Monitor(State())
  private let thread: WorkerThread

  /// Starts the thread.
  init() {
    thread = WorkerThread { [state] in
      var watch = MemoryWatch()
      while state.wait(
        nanoseconds: HeapTrimmer.pauseNanoseconds, { $0.isStopping ? true : nil }) == nil
      {
        let mayPause = state.read { $0.mayPause }
        guard let bytes = ProcessUsage.memory?.anonymous, watch.look(at: bytes, mayPause: mayPause)
        else {
          continue
        }
        FreedMemory.giveBack()
        watch.gaveBack(leaving: ProcessUsage.memory?.anonymous ?? bytes)
      }
    }
  }

  /// Says whether the node may pause for a part of a second.
  func allowPauses(_ mayPause: Bool) { state.update { $0.mayPause = mayPause } }

  /// Ends the thread.
  func stop() {
    state.update { $0.isStopping = true }
    thread.join()
  }

}
