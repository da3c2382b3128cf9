import CPlatform
import Glibc
internal import Platform

/// Delivers termination signals as loop events, and ignores signals that would kill the process by
/// accident.
///
/// SIGTERM and SIGINT always terminate. SIGHUP terminates a process started in a terminal, unless
/// it runs under `nohup`; otherwise it requests a reload. SIGUSR1 and SIGUSR2 are ignored, as are
/// SIGPIPE, SIGXFSZ and SIGTTOU, so the writes that raise these fail or succeed like any other.
///
/// `block()` must be called on the main thread before any other thread starts, because threads
/// inherit their creator's signal mask, and a signal goes to any thread that does not block it.
package enum TerminationSignals {
  private static let numbers: [Int32] = [SIGTERM, SIGINT, SIGHUP]
  /// Whether the process started with a controlling terminal and should exit when it closes.
  private static let exitsOnHangup = cplatform_signal_is_ignored(SIGHUP) == 0 && hasTerminal

  /// Blocks the default action of these signals in this thread and those it starts later.
  package static func block() {
    // A blocked signal reaches the signalfd even if it is ignored.
    if !exitsOnHangup { signal(SIGHUP, SIG_IGN) }
    for number in [SIGUSR1, SIGUSR2, SIGPIPE, SIGXFSZ, SIGTTOU] { signal(number, SIG_IGN) }
    // If the parent ignores it, no child's status could be collected.
    signal(SIGCHLD, SIG_DFL)
    System.processes.block(signals: numbers)
  }

  private static var hasTerminal: Bool {
    let terminal = open("/dev/tty", O_RDWR | O_NOCTTY | O_CLOEXEC)
    if terminal >= 0 { close(terminal) }
    return terminal >= 0
  }

  /// Calls `handler` on the loop with the number of each terminating signal, and `reload` for a
  /// non-terminating SIGHUP. If `reload` is set, SIGHUP terminates only once the terminal has
  /// actually closed. The descriptor lives as long as the process.
  package static func watch(
    on loop: EventLoop, reload: (() -> Void)? = nil, handler: @escaping (Int32) -> Void
  ) throws -> Registration {
    let descriptor = try numbers.withUnsafeBufferPointer { buffer in
      try SystemCallError.check(
        System.sockets.openSignals(buffer.baseAddress, buffer.count), "signalfd")
    }
    return try loop.register(descriptor: descriptor, interest: .readable) { _ in
      while true {
        let number = System.sockets.nextSignal(descriptor)
        guard number > 0 else { return }
        let hangupTerminates = exitsOnHangup && (reload == nil || !hasTerminal)
        let terminates = number != SIGHUP || hangupTerminates
        if terminates { handler(number) } else { reload?() }
      }
    }
  }
}
