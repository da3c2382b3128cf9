internal import Glibc

/// A wait with a deadline that looks often at first and seldom later.
package struct Backoff: Sendable {
  private let deadlineMilliseconds: Int
  private let pauseMillisecondsMax: Int
  private var pauseMilliseconds: Int

  /// Starts waiting for at most `milliseconds`; pauses grow from `pauseMin` to `pauseMax`.
  package init(milliseconds: Int, pauseMin: Int = 2, pauseMax: Int = 100) {
    pauseMilliseconds = pauseMin
    deadlineMilliseconds = MonotonicClock.milliseconds + milliseconds
    pauseMillisecondsMax = pauseMax
  }

  /// Milliseconds until the deadline; negative after it.
  var left: Int { deadlineMilliseconds - MonotonicClock.milliseconds }

  /// Pauses a little longer than the last time; `false` when time is up.
  package mutating func pause() -> Bool {
    let left = left
    guard left > 0 else { return false }
    MonotonicClock.pause(milliseconds: min(left, pauseMilliseconds))
    pauseMilliseconds = min(pauseMilliseconds * 3 / 2 + 1, pauseMillisecondsMax)
    return true
  }
}

/// The clock that never jumps.
package enum MonotonicClock {
  /// Nanoseconds since some moment in the past.
  package static var nanoseconds: UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
  }

  /// Milliseconds since the same moment.
  package static var milliseconds: Int { Int(nanoseconds / 1_000_000) }

  /// Waits for some time; not at all when there is none left.
  package static func pause(milliseconds: Int) {
    if milliseconds > 0 { poll(nil, 0, Int32(clamping: milliseconds)) }
  }

  /// Waits until a moment in nanoseconds; at once when it is over.
  package static func wait(until moment: UInt64) {
    var time = timespec(
      tv_sec: Int(moment / 1_000_000_000), tv_nsec: Int(moment % 1_000_000_000))
    while clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nil) == EINTR {}
  }
}

/// The clock that people go by.
package enum WallClock {
  /// Milliseconds since 1970 in UTC.
  package static var milliseconds: UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return UInt64(time.tv_sec) * 1_000 + UInt64(time.tv_nsec) / 1_000_000
  }
}
