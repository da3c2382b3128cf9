internal import Primitives

/// The priority queue of questions that an agent has yet to answer.
///
/// The nodes list the open questions; the queue adds local state: which are in flight, and which
/// are backing off after a failure. Questions are ordered by fewest failures, then by earliest
/// deadline. Times are milliseconds on any single clock.
package struct QuestionQueue: Sendable {
  /// A queued question.
  package struct Item: Hashable, Sendable {
    package let question: AskedQuestion
    /// The question's deadline; `nil` if unknown.
    package let deadline: Int?
    /// The earliest time of the next attempt.
    var due: Int
    /// The number of consecutive failed requests.
    var failures = 0
    /// The number of those failures that the server had started to process.
    var attempts = 0

    func isExpired(at time: Int) -> Bool {
      guard let deadline else { return false }
      return deadline <= time
    }
  }

  private let policy: ModelRetryPolicy
  private var generator: Xoshiro256
  private var queuedItems: [Item] = []
  private var inFlight: [Item] = []

  package init(_ policy: ModelRetryPolicy, seed: UInt64) {
    self.policy = policy
    generator = Xoshiro256(seed: seed)
  }

  /// The number of questions dequeued but not yet finished.
  package var inFlightCount: Int { inFlight.count }

  /// The number of questions that are in flight or waiting.
  package var count: Int { inFlight.count + queuedItems.count }

  /// Returns the number of questions that are in flight or due.
  package func busyCount(at now: Int) -> Int {
    inFlight.count + queuedItems.count { $0.due <= now }
  }

  /// Adds a question. `wall` is the same moment as `now`, in milliseconds since 1970.
  package mutating func add(_ question: AskedQuestion, at now: Int, wall: Int) {
    // If a listed question has expired by the local clock, the clocks differ: trust the node.
    let deadline = question.deadlineMilliseconds.flatMap { $0 > wall ? now + $0 - wall : nil }
    queuedItems.append(Item(question: question, deadline: deadline, due: now))
  }

  /// Removes and returns the waiting questions whose deadline has passed.
  package mutating func removeExpired(at now: Int) -> [Item] {
    defer { queuedItems.removeAll { $0.isExpired(at: now) } }
    return queuedItems.filter { $0.isExpired(at: now) }
  }

  /// Returns the time at which the next question is due, at least `now`; `nil` if none is waiting.
  package func nextDue(at now: Int) -> Int? {
    queuedItems.filter { !$0.isExpired(at: now) }.map { max($0.due, now) }.min()
  }

  /// Dequeues the next due question. The caller must finish or requeue it.
  package mutating func next(at now: Int) -> Item? {
    let eligible = queuedItems.indices.filter { index in
      queuedItems[index].due <= now && !queuedItems[index].isExpired(at: now)
    }
    let next = eligible.min { left, right in
      (queuedItems[left].failures, queuedItems[left].deadline ?? .max, left)
        < (queuedItems[right].failures, queuedItems[right].deadline ?? .max, right)
    }
    guard let next else { return nil }
    let item = queuedItems.remove(at: next)
    inFlight.append(item)
    return item
  }

  /// Removes an in-flight question that was answered or abandoned.
  package mutating func finish(_ item: Item) {
    inFlight.removeAll { $0.question.task == item.question.task }
  }

  /// Requeues a question after a failed request. Returns false, and drops the question, if it
  /// should not be retried.
  package mutating func requeue(_ item: Item, after fault: ModelFault, at now: Int) -> Bool {
    finish(item)
    var item = item
    switch fault.consequence {
    case .unanswered, .rejected: return false
    // The server is at fault, so its circuit breaker decides when to retry.
    case .unreachable, .blocked, .abandoned: item.due = now
    case .transient(let isCostly):
      item.failures += 1
      item.attempts += isCostly ? 1 : 0
      item.due = now + policy.delay(after: item.failures, &generator)
    }
    guard item.attempts < policy.attemptsMax, !item.isExpired(at: item.due) else { return false }
    queuedItems.append(item)
    return true
  }
}
