internal import LoadKit
internal import Platform
internal import ProgramKit

/// A set of event subscribers that records when one event reaches each of them.
final class ArrivalTracker {
  /// The state that the subscribers' protocol handlers share with the tracker.
  final class Log {
    /// Bytes that identify the awaited event; empty while there is none.
    fileprivate(set) var marker: [UInt8] = []
    /// The arrival times of that event, in nanoseconds.
    var arrivals: [UInt64] = []
    /// Handshakes and subscriptions that were confirmed.
    var confirmations = 0
  }

  let log = Log()
  let connections: ConnectionGroup
  private let errorPrefix: String
  private let timeoutSeconds: UInt64

  /// Connection errors start with `errorPrefix` and refer to the server as `peer`.
  init(peer: String, errorPrefix: String, timeoutSeconds: UInt64) throws {
    connections = try ConnectionGroup(peer: peer)
    self.errorPrefix = errorPrefix
    self.timeoutSeconds = timeoutSeconds
  }

  /// Runs the connections until `isDone` holds; `timeout` is the error message on a timeout.
  func wait(timeout: @autoclosure () -> String, until isDone: () throws -> Bool) throws {
    let isInTime = try connections.run(nanoseconds: timeoutSeconds * 1_000_000_000) {
      if try isDone() { return true }
      if let fault = connections.counts.fault { throw WorkFailure("\(errorPrefix): \(fault)") }
      return false
    }
    guard isInTime else { throw WorkFailure(timeout()) }
  }

  /// Causes an event that contains `marker`, on another thread. Returns the delays of its first
  /// `count` arrivals in microseconds, ascending.
  func latencies(
    of marker: String, count: Int, timeout: @autoclosure () -> String,
    _ trigger: @escaping @Sendable () throws -> Void
  ) throws -> [UInt32] {
    (log.marker, log.arrivals) = (Array(marker.utf8), [])
    let start = SystemClock.nanoseconds
    let outcome = Monitor<Result<Void, any Error>>(.success(()))
    let thread = WorkerThread {
      let result = Result(catching: trigger)
      outcome.update { $0 = result }
    }
    defer { thread.join() }
    try wait(timeout: timeout()) {
      try outcome.value.get()
      return log.arrivals.count >= count
    }
    log.marker = []
    thread.join()
    try outcome.value.get()
    return log.arrivals.prefix(count).map { UInt32(clamping: ($0 - min(start, $0)) / 1_000) }
  }
}

/// A subscription to an unframed stream of events, which records each marker once.
struct StreamDialect: ClientCodec {
  let preface: [UInt8]
  let log: ArrivalTracker.Log
  /// The last received bytes, kept because a marker may span two reads.
  var tail: [UInt8] = []
  var lastMarker: [UInt8] = []

  func nextRequest() -> [UInt8]? { nil }

  mutating func receive(_ bytes: UnsafeRawBufferPointer, reply: inout [UInt8]) -> Int? {
    tail += bytes
    if !log.marker.isEmpty, lastMarker != log.marker, tail.has(log.marker) {
      lastMarker = log.marker
      log.arrivals.append(SystemClock.nanoseconds)
    }
    tail = Array(tail.suffix(256))
    return nil
  }
}
