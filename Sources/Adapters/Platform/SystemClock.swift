internal import Glibc

/// The operating system's clocks. Unqualified times are monotonic, from an arbitrary origin.
package enum SystemClock {
  /// Monotonic nanoseconds.
  package static var nanoseconds: UInt64 { read(CLOCK_MONOTONIC) }

  /// Monotonic milliseconds.
  package static var milliseconds: Int { Int(nanoseconds / 1_000_000) }

  /// Milliseconds since 1970 in UTC; may jump in either direction.
  package static var wallMilliseconds: UInt64 { read(CLOCK_REALTIME) / 1_000_000 }

  /// CPU time that all threads of the process have used, in nanoseconds.
  package static var processCPUNanoseconds: UInt64 { read(CLOCK_PROCESS_CPUTIME_ID) }

  /// CPU time that the calling thread has used, in nanoseconds.
  package static var threadCPUNanoseconds: UInt64 { read(CLOCK_THREAD_CPUTIME_ID) }

  /// Blocks the calling thread; returns at once unless `milliseconds` is positive.
  package static func pause(milliseconds: Int) {
    if milliseconds > 0 {
      wait(until: nanoseconds + UInt64(Int32(clamping: milliseconds)) * 1_000_000)
    }
  }

  /// Blocks the calling thread until a monotonic time in nanoseconds.
  package static func wait(until deadline: UInt64) { System.scheduler.pause(until: deadline) }

  private static func read(_ clock: clockid_t) -> UInt64 { System.scheduler.time(clock) }
}
