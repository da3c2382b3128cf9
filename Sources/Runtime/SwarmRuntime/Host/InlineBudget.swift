/// The budget for frames that the event loop verifies itself.
///
/// Handing a frame to an idle thread and back takes two wake-ups, which cost more than its
/// signature. Under load the threads are awake anyway, and the loop has no time to spare.
package struct InlineBudget {
  /// The size of a proposal among a few validators, which also bounds the signatures of a frame.
  private static let frameBytesMax = 1_024
  private static let framesPerWindow = 32
  private static let windowNanoseconds: UInt64 = 100_000_000
  /// Bounds the delay of a loop iteration, however many swarms share the loop.
  private static let turnNanosecondsMax: UInt64 = 3_000_000

  private var windowEnd: UInt64 = 0
  private var remaining = 0

  package init() {}

  /// Charges for a frame in the iteration that began at `start`. Returns false if a worker thread
  /// must verify it.
  package mutating func admit(bytes: Int, turnStart start: UInt64, turnAge: UInt64) -> Bool {
    if start >= windowEnd {
      (windowEnd, remaining) = (start + Self.windowNanoseconds, Self.framesPerWindow)
    }
    guard remaining > 0, bytes <= Self.frameBytesMax, turnAge < Self.turnNanosecondsMax else {
      return false
    }
    remaining -= 1
    return true
  }
}
