internal import Glibc
internal import Platform

/// Waiting for signals in place of handling them.
package struct SignalWait: Sendable {
  private var set = sigset_t()

  package init() {}

  /// Blocks the signals of an end and of children, so that they can be waited for: before any
  /// thread starts, so that all of them leave these signals to the one that waits.
  ///
  /// Without `hangUp`, SIGHUP is left alone: a blocked signal arrives even if it is ignored.
  package mutating func begin(hangUp: Bool = true) {
    sigemptyset(&set)
    for signal in [SIGINT, SIGTERM, SIGCHLD] { sigaddset(&set, signal) }
    if hangUp { sigaddset(&set, SIGHUP) }
    pthread_sigmask(SIG_BLOCK, &set, nil)
  }

  /// The next signal, or `nil` after `milliseconds`.
  package func wait(milliseconds: Int) -> Int32? { next(milliseconds: milliseconds)?.signal }

  /// The next signal, and whether it is a Ctrl-C, which the whole process group has received.
  package func next(milliseconds: Int) -> (signal: Int32, isTyped: Bool)? {
    var (set, details) = (set, siginfo_t())
    var time = timespec(tv_sec: milliseconds / 1_000, tv_nsec: milliseconds % 1_000 * 1_000_000)
    let signal = sigtimedwait(&set, &details, &time)
    // Processes send signals with a code of 0 or less.
    return signal > 0 ? (signal, signal == SIGINT && details.si_code > 0) : nil
  }

  /// Waits a moment, unless somebody wants the work to end.
  package func pause(milliseconds: Int) throws {
    guard let signal = wait(milliseconds: milliseconds), signal != SIGCHLD else { return }
    throw WorkFailure("interrupted")
  }

  /// Waits until something holds; false when that takes too long. Somebody may want the work to
  /// end.
  package func wait(milliseconds: Int, until condition: () throws -> Bool) throws -> Bool {
    let start = SystemClock.milliseconds
    while try condition() == false {
      guard SystemClock.milliseconds - start < milliseconds else { return false }
      try pause(milliseconds: 5)
    }
    return true
  }

  /// Waits until something holds, which must not take too long.
  package func wait(
    for what: String, milliseconds: Int, until condition: () throws -> Bool
  ) throws {
    guard try wait(milliseconds: milliseconds, until: condition) else {
      throw WorkFailure("timed out waiting for \(what) after \(milliseconds / 1_000) s")
    }
  }

  /// Does work on a thread of its own. The first signal of an end calls `stop`, which must make the
  /// work end soon; it is returned beside what the work has come to.
  package func during<Value: Sendable>(
    _ work: @escaping @Sendable () throws -> Value, stop: () -> Void
  ) -> (result: Result<Value, any Error>, signal: Int32?) {
    let computation = Computation(work)
    var ending: Int32?
    while true {
      if computation.isDone { return (Result { try computation.value() }, ending) }
      guard let signal = wait(milliseconds: 50), signal != SIGCHLD, ending == nil else { continue }
      ending = signal
      stop()
    }
  }
}

extension Monitor {
  /// A copy of the state.
  package var value: State { read { copy $0 } }
}
