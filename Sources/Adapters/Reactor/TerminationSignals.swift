import CPlatform
import Glibc

/// Turns the signals that are to end a process into events of a loop, and ignores those that would
/// end it by accident.
///
/// SIGTERM and SIGINT always end it. SIGHUP says that the terminal is gone: it ends a process that
/// was started in one, unless `nohup` had it ignored; otherwise it asks for a reload. The others
/// that would end or halt a process mean nothing here: SIGUSR1, SIGUSR2, and those of writes to a
/// closed pipe, beyond a limit of file sizes or to a terminal from the background, which fail or
/// pass like other writes.
///
/// `block()` must be called on the main thread before any other thread starts, because a thread
/// inherits the mask of the one that made it, and a signal goes to any thread that does not block
/// it.
package enum TerminationSignals {
  private static let numbers: [Int32] = [SIGTERM, SIGINT, SIGHUP]
  /// Whether the process had a terminal at its start, whose end it is to follow.
  private static let followsTerminal = cplatform_signal_is_ignored(SIGHUP) == 0 && hasTerminal

  /// Blocks the default action of these signals in this thread and those it starts later.
  package static func block() {
    // A blocked signal is delivered to its descriptor although it is ignored.
    if !followsTerminal { signal(SIGHUP, SIG_IGN) }
    for number in [SIGUSR1, SIGUSR2, SIGPIPE, SIGXFSZ, SIGTTOU] { signal(number, SIG_IGN) }
    let result = numbers.withUnsafeBufferPointer { buffer in
      cplatform_signals_block(buffer.baseAddress, buffer.count)
    }
    precondition(result == 0, "pthread_sigmask failed with \(result)")
  }

  private static var hasTerminal: Bool {
    let terminal = open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC)
    if terminal >= 0 { close(terminal) }
    return terminal >= 0
  }

  /// Calls `handler` on the loop with the number of each signal that ends the process, and `reload`
  /// for a SIGHUP that does not. With a `reload`, SIGHUP ends a process only once its terminal is
  /// really gone. The descriptor lives as long as the process.
  package static func watch(
    on loop: EventLoop, reload: (() -> Void)? = nil, handler: @escaping (Int32) -> Void
  ) throws -> Registration {
    let descriptor = try numbers.withUnsafeBufferPointer { buffer in
      try SystemCallError.check(
        cplatform_signals_create(buffer.baseAddress, buffer.count), "signalfd")
    }
    return try loop.register(descriptor: descriptor, interest: .readable) { _ in
      while true {
        let number = cplatform_signals_next(descriptor)
        guard number > 0 else { return }
        let ends = number != SIGHUP || followsTerminal && (reload == nil || !hasTerminal)
        if ends { handler(number) } else { reload?() }
      }
    }
  }
}
