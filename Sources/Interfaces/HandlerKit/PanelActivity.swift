package import Operations
package import Primitives
package import Records

/// A node's local view of the members and clients of panels. None of it is replicated.
package final class PanelActivity {
  /// A member's report on itself.
  package struct Load: Equatable {
    /// The number of tasks that it works on at once.
    package var concurrency = Int.max
    /// The usual duration of a task; 0 if unknown.
    package var latencyMilliseconds = 0
    /// The time for which its provider has asked it to wait.
    package var pausedMilliseconds = 0

    package init() {}
  }

  /// The time after which a silent member counts as offline.
  private static let reportLifetime = TimeSpan.seconds(7)

  private var reports: [String: [AgentID: (load: Load, expires: Instant)]] = [:]
  /// The size in parts of each prompt that was admitted, but whose consultation is not open yet.
  package var admitted: [String: [ConsultationID: Int]] = [:]
  /// The time until which a client waits for each consultation that is cancelled without one.
  package var awaitedUntil: [ConsultationID: Instant] = [:]

  /// Records a member's poll. One without a report leaves the last report in place.
  package func record(_ load: Load, of member: AgentID, in panel: String, at now: Instant) {
    reports[panel] = reports[panel]?.filter { $0.value.expires > now }
    let last = load == Load() ? reports[panel]?[member]?.load : nil
    reports[panel, default: [:]][member] = (last ?? load, now + Self.reportLifetime)
  }

  /// Returns a member's latest report; `nil` if it has not polled this node recently.
  package func load(of member: AgentID, in panel: String, at now: Instant) -> Load? {
    reports[panel]?[member].flatMap { $0.expires > now ? $0.load : nil }
  }
}
