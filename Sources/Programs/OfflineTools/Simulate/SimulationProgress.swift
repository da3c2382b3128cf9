internal import Platform
package import ProgramKit

/// The state of a command's simulations, which a thread prints to stderr at intervals of wall time.
///
/// It only observes the runs, so it has no effect on their results.
package final class SimulationProgress: Sendable {
  /// A description of an unfinished run. It is called on the reporting thread.
  package typealias Status = @Sendable () -> String

  private struct State: Sendable {
    var task = ""
    var expectedCount: Int?
    var doneCount = 0
    /// The unfinished runs that have a status, oldest first.
    var running: [(number: Int, status: Status)] = []
    var lastNumber = 0
  }

  /// Keeps the line short, however many threads run.
  private static let statusesShownMax = 4

  private let state = Lock(State())

  private init() {}

  /// Prints the progress while `body` runs. A command that ends within the delay prints none.
  package static func reporting<Value>(
    on console: Console, delayMilliseconds: UInt64 = 5_000, intervalMilliseconds: UInt64 = 10_000,
    _ body: (SimulationProgress) throws -> Value
  ) rethrows -> Value {
    let progress = SimulationProgress()
    let hasEnded = Monitor(false)
    let start = SystemClock.milliseconds
    let reporter = WorkerThread {
      var milliseconds = delayMilliseconds
      while hasEnded.wait(nanoseconds: milliseconds * 1_000_000, { $0 ? () : nil }) == nil {
        console.error("after \((SystemClock.milliseconds - start) / 1_000) s: \(progress.text)")
        milliseconds = intervalMilliseconds
      }
    }
    defer {
      hasEnded.update { $0 = true }
      reporter.join()
    }
    return try body(progress)
  }

  /// Starts a task with an unknown number of runs.
  package func begin(_ task: String) { state.withLock { $0 = State(task: task) } }

  /// Announces further runs of the task.
  package func expect(runs count: Int) {
    state.withLock { $0.expectedCount = ($0.expectedCount ?? 0) + count }
  }

  /// Counts one run, and shows its status while it lasts.
  package func track<Value>(_ status: Status? = nil, _ run: () throws -> Value) rethrows -> Value {
    let number = state.withLock { state in
      state.lastNumber += 1
      if let status { state.running.append((state.lastNumber, status)) }
      return state.lastNumber
    }
    defer {
      state.withLock { state in
        state.running.removeAll { $0.number == number }
        state.doneCount += 1
      }
    }
    return try run()
  }

  /// Counts the runs of a `Threads.forEach`.
  func forEach(_ count: Int, threads: Int, _ run: @escaping @Sendable (Int) -> Void) {
    expect(runs: count)
    Threads.forEach(count, threads: threads) { [self] index in track { run(index) } }
  }

  /// The progress as one line.
  package var text: String {
    let state = state.withLock { $0 }
    var head = state.task
    if state.expectedCount != 1 {
      head += ", runs done: \(state.doneCount)" + (state.expectedCount.map { " of \($0)" } ?? "")
    }
    let statuses = state.running.prefix(Self.statusesShownMax).map { $0.status() }
    return ([head] + statuses).joined(separator: "; ")
  }
}
