internal import Primitives
internal import ServiceKit

/// One instant at which somebody who follows events does something.
final class MCPAlarm {
  /// Those that may be set at once: whoever waits for events leaves places for other requests.
  private static let countMax = 512

  private let waits: PendingRequests
  private var wait: WaitID<Bool>?

  init(_ waits: PendingRequests) { self.waits = waits }

  /// Refuses to have somebody wait when too many do.
  static func checkRoom(_ waits: PendingRequests) throws(APIProblem) {
    guard waits.count(.event) < countMax else {
      throw .overloaded(5, "too many clients are waiting for events")
    }
  }

  /// Does something at an instant, and no more at the one that was set before.
  func set(at instant: Instant, _ work: @escaping () -> Void) {
    clear()
    wait = waits.begin(.event, until: instant, late: true) { isTime in
      if isTime { work() }
    }
  }

  /// Forgets the instant.
  func clear() {
    guard let wait else { return }
    self.wait = nil
    waits.end(wait, with: false)
  }
}
