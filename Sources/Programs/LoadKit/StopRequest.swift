internal import ProgramKit
internal import Synchronization

/// A process-wide request to end the measurement, which long waits poll.
package enum StopRequest {
  private static let isMade = Atomic(false)

  /// Makes the request, after a signal.
  package static func make() { isMade.store(true, ordering: .relaxed) }

  /// Throws once the request is made.
  package static func check() throws {
    if isMade.load(ordering: .relaxed) { throw WorkFailure("interrupted") }
  }
}
