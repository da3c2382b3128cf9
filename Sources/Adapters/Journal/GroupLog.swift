/// A store's files, owned by the thread of a `GroupWriter`. Any error stops the writer.
package protocol GroupLog: Sendable {
  /// The unit of submission and acknowledgement.
  associatedtype Step: Sendable
  /// State that the store and the writer thread share under the queue's lock, such as statistics.
  associatedtype SharedState: Sendable
  /// The error of a failed write.
  associatedtype Failure: Error

  /// The error for waiting on a writer that has stopped without a failure.
  static var closed: Failure { get }

  /// Runs under the lock as a group is dequeued, to collect work added by `GroupWriter.request`.
  mutating func beginGroup(_ shared: inout SharedState)

  /// Makes steps durable in order, and calls `acknowledge` for each durable prefix.
  mutating func write(_ steps: [Step], for writer: GroupWriter<Self>) throws(Failure)

  /// Whether there is background work.
  var hasIdleWork: Bool { get }

  /// Does some background work while no step is queued.
  mutating func idle() throws(Failure)

  /// Does the last writes of an orderly close.
  mutating func finish(for writer: GroupWriter<Self>) throws(Failure)
}

extension GroupLog {
  package mutating func beginGroup(_ shared: inout SharedState) {}
  package var hasIdleWork: Bool { false }
  package mutating func idle() throws(Failure) {}
  package mutating func finish(for writer: GroupWriter<Self>) throws(Failure) {}
}

/// The counters and backlog of a `GroupWriter`.
package struct GroupStatistics: Hashable, Sendable {
  package internal(set) var queuedSteps = 0
  package internal(set) var queuedBytes = 0
  /// Steps rejected because the queue was full.
  package internal(set) var refusals: UInt64 = 0
  /// Groups begun.
  package internal(set) var groups: UInt64 = 0
  /// Steps acknowledged.
  package internal(set) var steps: UInt64 = 0

  package init() {}
}
