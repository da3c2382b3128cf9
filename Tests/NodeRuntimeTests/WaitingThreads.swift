import Foundation
import Testing

/// Threads for tests that mostly wait for other processes.
///
/// All other tests share one thread per CPU. A test that blocks such a thread starves CPU-bound
/// tests and leaves a CPU idle.
///
/// Safe: `jobs` is accessed only under `condition`'s lock.
final class WaitingThreads: TaskExecutor, @unchecked Sendable {
  /// At most four tests run nodes concurrently: more would slow each other down too much.
  static let shared = WaitingThreads(count: 4)

  private let condition = NSCondition()
  private var jobs: [UnownedJob] = []

  private init(count: Int) {
    for _ in 0..<count { Thread { [self] in work() }.start() }
  }

  func enqueue(_ job: consuming ExecutorJob) {
    let job = UnownedJob(job)
    condition.lock()
    jobs.append(job)
    condition.signal()
    condition.unlock()
  }

  private func work() {
    while true {
      condition.lock()
      while jobs.isEmpty { condition.wait() }
      let job = jobs.removeFirst()
      condition.unlock()
      job.runSynchronously(on: asUnownedTaskExecutor())
    }
  }
}

/// A trait that runs every test of a suite on `WaitingThreads`.
struct WaitingTrait: TestTrait, SuiteTrait, TestScoping {
  var isRecursive: Bool { true }

  func provideScope(
    for test: Test, testCase: Test.Case?,
    performing function: @concurrent @Sendable () async throws -> Void
  ) async throws {
    try await withTaskExecutorPreference(WaitingThreads.shared) { try await function() }
  }
}

extension Trait where Self == WaitingTrait {
  /// Marks tests that block while waiting for nodes.
  static var waitsForNodes: Self { Self() }
}
