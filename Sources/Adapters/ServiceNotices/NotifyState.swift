/// A state machine without I/O that decides which sd_notify messages to send, and when.
///
/// ```
/// starting ── its loop runs ─► running ── stop signal ─► stopping
///     ▲                           │
///     └── replaces itself ────────┘
/// ```
///
/// - S1: during startup, only progress extends the timeout, so a hung startup is killed.
/// - S2: once the loop runs, the timeout is never extended, since that would mask a hung loop.
package struct NotifyState: Sendable {
  /// The lifecycle phase of the process.
  package enum Phase: Hashable, Sendable {
    /// Starting up, or preparing a restart.
    case starting
    /// The event loop is running and reports the status.
    case running
    /// Shutdown was requested.
    case stopping
  }

  /// The time allowed for each startup step.
  package static let stepTimeoutMicroseconds: UInt64 = 300_000_000
  /// The minimum interval between timeout extensions within one task.
  package static let extensionIntervalNanoseconds: UInt64 = 10_000_000_000

  package private(set) var phase = Phase.starting
  private var status = ""
  private var isReady = false
  private var extendedAt: UInt64?

  package init() {}

  /// Enters another phase; `stopping` is terminal.
  package mutating func enter(_ next: Phase) {
    guard phase != .stopping else { return }
    phase = next
    extendedAt = nil
  }

  /// Returns the message for a new startup task, if any. `now` is in nanoseconds.
  package mutating func begin(_ work: String, at now: UInt64) -> String? {
    guard phase == .starting else { return nil }
    status = work
    extendedAt = now
    return "STATUS=\(work)\n\(NotifyState.extendTimeout)"
  }

  /// Returns the message for progress on the current startup task, if one is due.
  package mutating func advance(at now: UInt64) -> String? {
    guard phase == .starting else { return nil }
    if let extendedAt, now < extendedAt + NotifyState.extensionIntervalNanoseconds { return nil }
    extendedAt = now
    return NotifyState.extendTimeout
  }

  /// Returns a message with the changes in a running process's state, if any. Readiness is reported
  /// only once, because a service manager cannot revoke it.
  package mutating func update(isReady: Bool, status: String) -> String? {
    guard phase == .running else { return nil }
    var lines: [String] = []
    if isReady, !self.isReady {
      self.isReady = true
      lines.append("READY=1")
    }
    if status != self.status {
      self.status = status
      lines.append("STATUS=\(status)")
    }
    return lines.isEmpty ? nil : lines.joined(separator: "\n")
  }

  private static let extendTimeout = "EXTEND_TIMEOUT_USEC=\(stepTimeoutMicroseconds)"
}
