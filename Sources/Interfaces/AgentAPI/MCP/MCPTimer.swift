internal import Primitives
internal import ServiceKit

/// A one-shot timer for MCP requests that wait for events or report progress.
final class MCPTimer {
  /// The maximum number of active timers, which leaves wait slots for other requests.
  private static let countMax = 512

  private let waits: PendingRequests
  private var wait: WaitID<Bool>?

  init(_ waits: PendingRequests) { self.waits = waits }

  /// Whether another timer may be set.
  var hasCapacity: Bool { waits.count(.event) < Self.countMax }

  /// Throws if too many clients are waiting for events.
  static func checkCapacity(_ waits: PendingRequests) throws(APIProblem) {
    guard waits.count(.event) < countMax else {
      throw .overloaded(5, "too many clients are waiting for events")
    }
  }

  /// Schedules `work`, replacing any earlier schedule.
  func set(at instant: Instant, _ work: @escaping () -> Void) {
    clear()
    wait = waits.begin(.event, until: instant, onTimeout: true) { didFire in
      if didFire { work() }
    }
  }

  /// Cancels the timer.
  func clear() {
    guard let wait else { return }
    self.wait = nil
    waits.end(wait, with: false)
  }
}
