internal import Platform

/// The schedule and pacing of a background scrub, which rereads a store periodically so that
/// corruption is found while replicas still have the data. The store supplies the round.
///
/// A requested round does not pause, and a request ends the pauses of the round in progress. Each
/// round should open its own connections: a page cache hides what the disk has lost.
package final class Scrubber<Outcome: Sendable>: Sendable {
  /// The recipient of a requested round's outcome, called on the scrubber's thread.
  package typealias Completion = @Sendable (Outcome) -> Void

  fileprivate struct Queue: Sendable {
    var requests: [Completion] = []
    var isStopped = false
  }

  /// One round in progress.
  package struct Round {
    /// Whether a caller is waiting for this round.
    package let isRequested: Bool
    /// Its start on the monotonic clock, in nanoseconds.
    package let start = SystemClock.nanoseconds
    /// The interval that preceded it, in nanoseconds.
    package let intervalNanoseconds: UInt64
    fileprivate let queue: Monitor<Queue>

    /// Pauses unless a round is requested; false when the round must end.
    package func pause(nanoseconds: UInt64) -> Bool {
      queue.wait(nanoseconds: isRequested ? 0 : nanoseconds) { queue in
        queue.isStopped ? false : queue.requests.isEmpty ? nil : true
      } ?? true
    }

    /// Waits even if a round is requested; false when the round must end.
    package func wait(nanoseconds: UInt64) -> Bool {
      queue.wait(nanoseconds: nanoseconds) { $0.isStopped ? false : nil } ?? true
    }
  }

  private let queue = Monitor(Queue())
  private let firstNanoseconds: UInt64
  private let intervalNanoseconds: UInt64

  /// Sets the delay before the first round, and the interval between later ones.
  package init(firstNanoseconds: UInt64, intervalNanoseconds: UInt64) {
    self.firstNanoseconds = firstNanoseconds
    self.intervalNanoseconds = intervalNanoseconds
  }

  /// Whether `stop` was called.
  package var isStopped: Bool { queue.read { $0.isStopped } }

  /// Requests a round as soon as possible; false, without calling `completion`, after `stop`.
  package func request(_ completion: @escaping Completion) -> Bool {
    queue.update { queue in
      if !queue.isStopped { queue.requests.append(completion) }
      return !queue.isStopped
    }
  }

  /// Ends `run` at the next pause.
  package func stop() { queue.update { $0.isStopped = true } }

  /// Runs rounds on the calling thread until `stop`; requests that remain get `whenStopped`.
  package func run(whenStopped: Outcome, _ round: (Round) -> Outcome) {
    var interval = firstNanoseconds
    while true {
      _ = queue.wait(nanoseconds: interval) { $0.isStopped || !$0.requests.isEmpty ? true : nil }
      let (requests, isStopped) = queue.update { queue in
        defer { queue.requests = [] }
        return (queue.requests, queue.isStopped)
      }
      let next = Round(isRequested: !requests.isEmpty, intervalNanoseconds: interval, queue: queue)
      let outcome = isStopped ? whenStopped : round(next)
      for completion in requests { completion(outcome) }
      if isStopped { return }
      interval = intervalNanoseconds
    }
  }
}
