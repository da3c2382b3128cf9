import CPlatform
import Glibc
import Platform

/// The I/O events that a registration waits for.
package struct Interest: OptionSet, Sendable {
  /// The kernel-independent bits of the platform shim.
  package let rawValue: UInt32
  package init(rawValue: UInt32) { self.rawValue = rawValue }
  /// Data, a connection or the end of the stream can be read.
  package static let readable = Interest(rawValue: CPLATFORM_READABLE)
  /// Bytes can be written without blocking.
  package static let writable = Interest(rawValue: CPLATFORM_WRITABLE)
}

/// The I/O events reported for a descriptor.
package struct Readiness: OptionSet, Sendable {
  /// The kernel-independent bits of the platform shim.
  package let rawValue: UInt32
  package init(rawValue: UInt32) { self.rawValue = rawValue }
  /// Reading will not block.
  package static let readable = Readiness(rawValue: CPLATFORM_READABLE)
  /// Writing will not block.
  package static let writable = Readiness(rawValue: CPLATFORM_WRITABLE)
  /// The peer has shut down writing, or closed the connection.
  package static let hangup = Readiness(rawValue: CPLATFORM_HANGUP)
  /// The descriptor has a pending error.
  package static let failed = Readiness(rawValue: CPLATFORM_FAILED)
}

/// A watched descriptor.
package struct Registration: Sendable {
  /// Owned by the caller that registered it.
  package let descriptor: Int32
  let slot: Slot
}

/// A handle to a turn-end hook, used to request that it runs.
package struct TurnEndHook: Sendable {
  let index: Int
}

/// A handle to a timer of one loop.
package struct TimerToken: Hashable, Sendable {
  let slot: Slot
}

/// Event loop statistics, for a watchdog.
package struct EventLoopMetrics: Sendable {
  /// Iterations run.
  package private(set) var turns: UInt64 = 0
  /// Descriptor events handled.
  package private(set) var events: UInt64 = 0
  /// The longest iteration, excluding the wait for events.
  package private(set) var longestTurnNanoseconds: UInt64 = 0

  mutating func record(events count: Int, turnNanoseconds: UInt64) {
    turns &+= 1
    events &+= UInt64(count)
    longestTurnNanoseconds = max(longestTurnNanoseconds, turnNanoseconds)
  }
}

/// A system call that failed.
package struct SystemCallError: Error, CustomStringConvertible, Equatable {
  /// The `errno` value.
  package let number: Int32
  /// The name of the call.
  package let call: String

  package init(number: Int32, call: String) {
    self.number = number
    self.call = call
  }

  /// The call's name and the system's error message.
  package var description: String {
    "\(call): \(SystemError.text(number))"
  }

  /// Turns a shim's negative result into a thrown error.
  @discardableResult
  package static func check(_ result: Int32, _ call: String) throws -> Int32 {
    guard result >= 0 else { throw SystemCallError(number: -result, call: call) }
    return result
  }
}
