internal import SwarmBackend
package import Primitives
package import Records

/// An earliest-deadline-first queue of questions whose outcomes worker threads are to compute.
///
/// Cheap questions and those that a request waits for come first. A question is due at its arrival
/// time plus a delay that grows with its answers, and later still once no request waits for it.
/// Later arrivals do not change that, so no question starves.
///
/// Invariants:
/// - **D1** A question is queued or running at most once.
/// - **D2** At least one job slot is reserved for short jobs, so that small questions wait only for
///   other small ones.
/// - **D3** At most `waitingMax` questions are queued, besides those requeued after a failure.
package struct DecisionQueue {
  /// The limit on queued questions.
  package static let waitingMax = 4_096
  /// The cost limit of a short job, roughly in answers. A costlier question is a long job of its
  /// own.
  package static let shortJobCostMax = 4_096
  /// The fixed cost of a question, in addition to its answers.
  private static let questionCost = 16
  /// A lower bound on throughput.
  private static let costPerSecond = 250_000

  /// Questions whose outcomes are computed together.
  package struct Job: Sendable {
    fileprivate var entries: [Entry]

    /// The questions, the most urgent first.
    package var questions: [QuestionID] { entries.map(\.question) }
    /// The time of the earliest attempt at any of the questions.
    package var firstAttempt: Instant { entries.compactMap(\.firstAttempt).min() ?? .origin }
    fileprivate var isLong: Bool { entries.contains(where: \.isLong) }
  }

  fileprivate struct Entry {
    let question: QuestionID
    let cost: Int
    /// The arrival time.
    let start: Instant
    var isAwaited = true
    /// Whether the question must be a job of its own.
    var runsAlone = false
    var firstAttempt: Instant?

    var isLong: Bool { cost > DecisionQueue.shortJobCostMax }

    /// The scheduling deadline: arrival plus about sixteen times the expected duration.
    var due: Instant {
      let delay = TimeSpan.microseconds(UInt64(min(16 * cost, 2_000_000)))
      return start + delay + (isAwaited ? .zero : .seconds(10))
    }
  }

  /// The sort key of a queued question.
  private struct QueueKey: Comparable {
    let due: Instant
    let number: UInt64

    static func < (left: QueueKey, right: QueueKey) -> Bool {
      (left.due, left.number) < (right.due, right.number)
    }
  }

  private var waiting = ChunkedMap<QueueKey, Entry>()
  /// The queued questions that no request waits for.
  private var abandoned = ChunkedMap<QueueKey, QuestionID>()
  private var waitingCost = 0
  private var lastNumber: UInt64 = 0
  // Used only for lookup.
  private var keys: [QuestionID: QueueKey] = [:]
  private var running: Set<QuestionID> = []
  /// The number of running jobs.
  package private(set) var jobCount = 0
  private var isLongJobRunning = false

  package init() {}

  /// Whether a question's outcome is being computed.
  package func isRunning(_ question: QuestionID) -> Bool { running.contains(question) }

  package var waitingCount: Int { waiting.count }

  /// The estimated time until the queue has capacity again.
  package var retryAfterSeconds: Int { min(1 + waitingCost / DecisionQueue.costPerSecond, 30) }

  /// Enqueues a question that a request waits for, unless it is already queued or running. A full
  /// queue drops its last abandoned question; returns false if there is none.
  package mutating func add(_ question: QuestionID, answers: UInt32, at now: Instant) -> Bool {
    if running.contains(question) { return true }
    if var entry = remove(question) {
      entry.isAwaited = true
      insert(entry)
      return true
    }
    if waiting.count >= DecisionQueue.waitingMax {
      guard let last = abandoned.last?.value else { return false }
      remove(last)
    }
    insert(
      Entry(question: question, cost: Int(answers) + DecisionQueue.questionCost, start: now))
    return true
  }

  /// Deprioritizes a question that no request waits for any more. Its outcome is still computed, so
  /// that a retry finds it.
  package mutating func abandon(_ question: QuestionID) {
    guard var entry = remove(question) else { return }
    entry.isAwaited = false
    insert(entry)
  }

  /// Drops all queued questions.
  package mutating func removeWaiting() {
    for question in Array(keys.keys) { remove(question) }
  }

  /// Dequeues the next job; `nil` if none can run or the concurrency limit is reached.
  package mutating func begin(at now: Instant) -> Job? {
    guard jobCount < ComputeLimits.concurrencyMax else { return nil }
    var job = Job(entries: [])
    var budget = DecisionQueue.shortJobCostMax
    for (_, entry) in waiting {
      if entry.isLong && (isLongJobRunning || !job.entries.isEmpty) { continue }
      if !job.entries.isEmpty && (entry.runsAlone || entry.cost > budget) { break }
      job.entries.append(entry)
      budget -= entry.cost
      if entry.runsAlone || budget <= 0 { break }
    }
    guard !job.entries.isEmpty else { return nil }
    for index in job.entries.indices {
      let question = job.entries[index].question
      remove(question)
      running.insert(question)
      job.entries[index].firstAttempt = job.entries[index].firstAttempt ?? now
    }
    jobCount += 1
    isLongJobRunning = isLongJobRunning || job.isLong
    return job
  }

  /// Records the end of a job.
  package mutating func end(_ job: Job) {
    precondition(jobCount > 0, "a job ended that did not start")
    jobCount -= 1
    if job.isLong { isLongJobRunning = false }
    running.subtract(job.questions)
  }

  /// Requeues the questions of a failed job as awaited and separate jobs, so that each succeeds or
  /// fails independently.
  package mutating func requeue(_ job: Job) {
    end(job)
    for var entry in job.entries {
      entry.runsAlone = true
      entry.isAwaited = true
      insert(entry)
    }
  }

  private mutating func insert(_ entry: Entry) {
    precondition(keys[entry.question] == nil, "D1: a question waits twice")
    lastNumber += 1
    let key = QueueKey(due: entry.due, number: lastNumber)
    keys[entry.question] = key
    waiting[key] = entry
    if !entry.isAwaited { abandoned[key] = entry.question }
    waitingCost += entry.cost
  }

  @discardableResult
  private mutating func remove(_ question: QuestionID) -> Entry? {
    guard let key = keys.removeValue(forKey: question),
      let entry = waiting.removeValue(forKey: key)
    else { return nil }
    abandoned[key] = nil
    waitingCost -= entry.cost
    return entry
  }
}
