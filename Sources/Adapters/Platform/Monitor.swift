internal import Glibc

/// State behind a lock with a condition variable.
///
/// Safe: `state` is touched only between `pthread_mutex_lock` and `pthread_mutex_unlock` of
/// `mutex`; both pthread objects live at fixed addresses of their own from `init` to `deinit`, and
/// `deinit` runs when no thread holds a reference any more. The state never leaves the closures
/// except as their `Sendable` result.
package final class Monitor<State: Sendable>: @unchecked Sendable {
  /// The maximum timeout: one year.
  private static var nanosecondsMax: UInt64 { 31_536_000_000_000_000 }

  private var state: State
  private let mutex: UnsafeMutablePointer<pthread_mutex_t>
  private let condition: UnsafeMutablePointer<pthread_cond_t>

  package init(_ state: State) {
    self.state = state
    mutex = .allocate(capacity: 1)
    condition = .allocate(capacity: 1)
    mutex.initialize(to: pthread_mutex_t())
    condition.initialize(to: pthread_cond_t())
    var attributes = pthread_condattr_t()
    let statuses = unsafe (
      pthread_condattr_init(&attributes), pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC),
      pthread_mutex_init(mutex, nil), pthread_cond_init(condition, &attributes)
    )
    precondition(statuses == (0, 0, 0, 0), "pthread refused a lock: \(statuses)")
    _ = unsafe pthread_condattr_destroy(&attributes)
  }

  deinit {
    _ = unsafe pthread_cond_destroy(condition)
    _ = unsafe pthread_mutex_destroy(mutex)
    condition.deallocate()
    mutex.deallocate()
  }

  /// Runs `body` on the state and wakes every waiter when it returns.
  package func update<Result: Sendable>(_ body: (inout State) -> Result) -> Result {
    lock()
    defer {
      // Unlock first: a woken thread often runs immediately and would block on the mutex.
      unlock()
      System.scheduler.broadcast(condition)
    }
    return body(&state)
  }

  /// Runs `body` on the state without waking waiters.
  package func read<Result: Sendable>(_ body: (borrowing State) -> Result) -> Result {
    lock()
    defer { unlock() }
    return Monitor.lend(&state, to: body)
  }

  /// Borrows the state in place; passing a class property directly would copy it.
  private static func lend<Result>(
    _ state: inout State, to body: (borrowing State) -> Result
  ) -> Result {
    body(state)
  }

  /// Waits until `body` returns a value.
  package func wait<Result: Sendable>(_ body: (inout State) -> Result?) -> Result {
    lock()
    defer { unlock() }
    while true {
      if let result = body(&state) { return result }
      _ = System.scheduler.wait(for: condition, releasing: mutex, until: nil)
    }
  }

  /// Waits until `body` returns a value; `nil` on timeout.
  package func wait<Result: Sendable>(
    nanoseconds: UInt64, _ body: (inout State) -> Result?
  ) -> Result? {
    lock()
    defer { unlock() }
    let deadline = SystemClock.nanoseconds + min(nanoseconds, Self.nanosecondsMax)
    while true {
      if let result = body(&state) { return result }
      guard System.scheduler.wait(for: condition, releasing: mutex, until: deadline) else {
        return body(&state)
      }
    }
  }

  private func lock() { System.scheduler.lock(mutex) }

  private func unlock() { System.scheduler.unlock(mutex) }
}
