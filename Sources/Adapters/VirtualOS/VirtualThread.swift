internal import Glibc
internal import Platform
internal import Reactor

/// A real thread that runs only while the `VirtualScheduler` lets it.
///
/// Safe: one thread runs at a time (V1).
final class VirtualThread: @unchecked Sendable {
  let number: UInt64
  let process: VirtualProcess
  let joiners = WaitQueue()
  var body: (@Sendable () -> Void)?
  var timer: TimerToken?
  /// The time at which a blocked thread will run.
  var dueAt = UInt64.max
  var hasEnded = false
  /// The datagrams of its last receive call, which it reads in place.
  var received: [Burst] = []
  private let semaphore = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

  init(_ number: UInt64, in process: VirtualProcess) {
    self.number = number
    self.process = process
    sem_init(semaphore, 0, 0)
  }

  deinit { semaphore.deallocate() }

  func resume() { sem_post(semaphore) }

  /// Waits for `resume`. A killed thread exits here, which runs no Swift code (V3).
  func suspend() {
    while sem_wait(semaphore) != 0 {}
    if hasEnded { pthread_exit(nil) }
  }
}

/// The threads that wait for one thing.
final class WaitQueue {
  var threads: [VirtualThread] = []
}
