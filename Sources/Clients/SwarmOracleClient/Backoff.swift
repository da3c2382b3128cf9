internal import Platform

/// Exponential backoff for polling, with a deadline.
package struct Backoff: Sendable {
  private let deadlineMilliseconds: Int
  private let pauseMillisecondsMax: Int
  private var pauseMilliseconds: Int

  /// Starts waiting for at most `milliseconds`; pauses grow from `pauseMin` to `pauseMax`.
  package init(milliseconds: Int, pauseMin: Int = 2, pauseMax: Int = 100) {
    pauseMilliseconds = pauseMin
    deadlineMilliseconds = SystemClock.milliseconds + milliseconds
    pauseMillisecondsMax = pauseMax
  }

  /// Milliseconds until the deadline; negative after it.
  var left: Int { deadlineMilliseconds - SystemClock.milliseconds }

  /// Pauses a little longer than the last time; `false` when time is up.
  package mutating func pause() -> Bool {
    let left = left
    guard left > 0 else { return false }
    SystemClock.pause(milliseconds: min(left, pauseMilliseconds))
    pauseMilliseconds = min(pauseMilliseconds * 3 / 2 + 1, pauseMillisecondsMax)
    return true
  }
}
