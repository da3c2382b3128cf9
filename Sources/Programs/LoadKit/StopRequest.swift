internal import ProgramKit
internal import Synchronization

/// A process-wide request to end the measurement, which long waits poll.
package enum StopRequest {
  private static let isRequested = Atomic(false)

  /// Requests a stop, after a signal.
  package static func request() { isRequested.store(true, ordering: .relaxed) }

  /// Throws if a stop was requested.
  package static func check() throws {
    if isRequested.load(ordering: .relaxed) { throw WorkFailure("interrupted") }
  }
}
