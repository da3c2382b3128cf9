package import Primitives

/// The phases of a write, for the `Server-Timing` header.
package final class WriteTiming {
  private var last: Instant
  private let start: Instant
  private var text = ""

  package init(since start: Instant) {
    self.start = start
    last = start
    text.reserveCapacity(96)
  }

  /// Records the end of a phase.
  func end(_ phase: String, at instant: Instant) {
    append(phase, max(instant, last).since(last))
    text += ", "
    last = max(instant, last)
  }

  /// Ends the write, and returns the header's value.
  package func finish(at now: Instant) -> String {
    append("total", now.since(start))
    return text
  }

  private func append(_ name: String, _ duration: TimeSpan) {
    let tenths = duration.nanoseconds / 100_000
    text += name
    text += ";dur=\(tenths / 10).\(tenths % 10)"
  }
}
