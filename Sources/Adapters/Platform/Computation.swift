/// A future whose value is computed on a dedicated thread.
package final class Computation<Value: Sendable>: Sendable {
  private let outcome: Monitor<Result<Value, any Error>?>
  private let thread: WorkerThread

  /// Starts the computation immediately.
  package init(_ body: @escaping @Sendable () throws -> Value) {
    let outcome = Monitor<Result<Value, any Error>?>(nil)
    self.outcome = outcome
    thread = WorkerThread {
      let result = Result { try body() }
      outcome.update { $0 = result }
    }
  }

  /// Whether `value` returns without waiting for the work.
  package var isDone: Bool { outcome.read { $0 != nil } }

  /// Waits for the result and returns or throws it. May be called repeatedly.
  package func value() throws -> Value {
    let result = outcome.wait { $0 }
    thread.join()
    return try result.get()
  }
}
