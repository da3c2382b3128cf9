internal import Glibc
internal import Platform
internal import Synchronization

/// Threads that always want a processor, so that nodes have to wait for theirs.
final class BusyThreads {
  private final class Shared: Sendable {
    let isOver = Atomic(false)
  }

  private let shared = Shared()
  private let threads: [WorkerThread]

  /// Starts so many.
  init(_ count: Int) {
    threads = (0..<count).map { [shared] _ in
      WorkerThread {
        while !shared.isOver.load(ordering: .relaxed) {}
      }
    }
  }

  /// The processors of this host.
  static var processorCount: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

  /// Has all of them end.
  func end() {
    shared.isOver.store(true, ordering: .relaxed)
    for thread in threads { thread.join() }
  }
}
