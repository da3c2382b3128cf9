internal import CPlatform
internal import Glibc
internal import Platform
package import Reactor
package import Telemetry

/// A client of the sd_notify(3) protocol, which reports readiness and status to a service manager
/// such as systemd.
///
/// No call blocks. If the socket is full or missing, the message is retried at the next
/// opportunity.
package final class ServiceNotifier: Sendable {
  /// An environment variable.
  package typealias Variable = (name: String, value: String)

  private static let variableNames = ["NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"]
  /// The upper bound on the watchdog timeout.
  private static let watchdogMicrosecondsMax: UInt64 = 86_400_000_000

  private let path: String
  private let sender: Int32
  /// The interval between watchdog heartbeats; `nil` if the watchdog is disabled.
  private let heartbeatNanoseconds: UInt64?
  private let state = Lock(NotifyState())

  /// Creates a client from the sd_notify variables, if set, and unsets them so that child processes
  /// do not inherit them. Call before starting other threads, which could read the environment
  /// concurrently.
  package static func takeFromEnvironment() -> ServiceNotifier? {
    let variables = variableNames.compactMap { name in
      System.processes.variable(name).map { Variable(name, $0) }
    }
    for name in variableNames { unsetenv(name) }
    return ServiceNotifier(variables)
  }

  /// Parses the sd_notify variables; `nil` without a usable `NOTIFY_SOCKET`.
  package init?(_ variables: [Variable]) {
    func value(_ name: String) -> String? { variables.first { $0.name == name }?.value }
    // Other address types (vsock) are for hypervisors.
    guard let path = value("NOTIFY_SOCKET"), path.hasPrefix("/") || path.hasPrefix("@") else {
      return nil
    }
    let sender = cplatform_local_sender()
    guard sender >= 0 else { return nil }
    // Watchdog settings for another PID were merely inherited.
    let isWatched = value("WATCHDOG_PID").map { $0 == "\(System.processes.currentID)" } ?? true
    let limit = isWatched ? value("WATCHDOG_USEC").flatMap { UInt64($0) } ?? 0 : 0
    self.path = path
    self.sender = sender
    heartbeatNanoseconds =
      limit > 0 ? min(limit, ServiceNotifier.watchdogMicrosecondsMax) * 500 : nil
  }

  deinit { _ = cplatform_close(sender) }

  // MARK: Startup and restart

  /// Reports startup progress, from any thread. Ignored once the loop runs.
  package func reportProgress(_ progress: WorkProgress) {
    let now = SystemClock.nanoseconds
    notify { state in
      switch progress {
      case .began(let work): state.begin(work, at: now)
      case .advanced: state.advance(at: now)
      }
    }
  }

  /// Extends the timeout for cleanup after the loop has stopped and before the node restarts. Does
  /// nothing if shutdown was requested.
  package func leaveLoop() {
    state.withLock { $0.enter(.starting) }
    reportProgress(.advanced)
  }

  // MARK: While the loop runs

  /// Enters the running phase. Watchdog heartbeats come from a timer on `loop` itself, so they stop
  /// if it hangs.
  package func attach(_ loop: EventLoop) {
    state.withLock { $0.enter(.running) }
    guard let heartbeatNanoseconds else { return }
    loop.schedule(at: loop.now()) { [self, unowned loop] in
      sendHeartbeat(loop, every: heartbeatNanoseconds)
    }
  }

  private func sendHeartbeat(_ loop: EventLoop, every interval: UInt64) {
    // Retry early after a failed send; the next regular heartbeat would be too late.
    let delay = send("WATCHDOG=1") ? interval : interval / 8
    loop.schedule(at: loop.now() + delay) { [self, unowned loop] in
      sendHeartbeat(loop, every: interval)
    }
  }

  /// Reports readiness and status, if they changed.
  package func report(isReady: Bool, status: String) {
    notify { $0.update(isReady: isReady, status: status) }
  }

  /// Reports that a requested shutdown has begun.
  package func reportStopping() {
    state.withLock { $0.enter(.stopping) }
    _ = send("STOPPING=1\nSTATUS=draining requests before stopping")
  }

  // MARK: The socket

  /// Sends a transition's message, and commits the new state only if the send succeeds.
  private func notify(_ transition: (inout NotifyState) -> String?) {
    state.withLock { state in
      var updated = state
      if let text = transition(&updated), send(text) { state = updated }
    }
  }

  private func send(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    return cplatform_local_post(sender, path, bytes, bytes.count) >= 0
  }
}
