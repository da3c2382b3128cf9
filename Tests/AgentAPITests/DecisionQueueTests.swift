import QuestionService
import AgentService
import Primitives
import Records
import Testing

/// The scheduling of outcome computations.
@Suite struct DecisionQueueTests {
  private var queue = DecisionQueue()
  private var now = Instant.origin + .seconds(100)

  private func question(_ number: UInt64) -> QuestionID { QuestionID(high: 0, low: number) }

  private mutating func add(_ number: UInt64, answers: UInt32) -> Bool {
    queue.add(question(number), answers: answers, at: now)
  }

  /// Starts the next job and returns it with its question numbers.
  private mutating func begin() -> (work: DecisionQueue.Job, numbers: [UInt64])? {
    queue.begin(at: now).map { ($0, $0.questions.map(\.low)) }
  }

  @Test mutating func `small questions with waiting clients are scheduled first`() throws {
    for (number, answers) in [(1, 3_000), (2, 100_000), (3, 2_000), (4, 10), (5, 20)] {
      #expect(add(UInt64(number), answers: UInt32(answers)))
    }
    queue.abandon(question(4))
    let first = try #require(begin())
    #expect(first.numbers == [5, 3])
    let second = try #require(begin())
    #expect(second.numbers == [1, 4])
    #expect(begin() == nil)
    queue.end(first.work)
    #expect(begin()?.numbers == [2])
    #expect(queue.waitingCount == 0)
  }

  @Test mutating func `small questions never wait behind large ones`() throws {
    for number in 1...3 as ClosedRange<UInt64> { #expect(add(number, answers: 1_000_000)) }
    let long = try #require(begin())
    #expect(long.numbers == [1])
    #expect(begin() == nil)
    #expect(add(4, answers: 1))
    let short = try #require(begin())
    #expect(short.numbers == [4])
    queue.end(short.work)
    #expect(begin() == nil)
    queue.end(long.work)
    #expect(begin()?.numbers == [2])
  }

  @Test(arguments: [true, false])
  mutating func `no question starves`(isAwaited: Bool) throws {
    #expect(add(0, answers: 1_000_000))
    if !isAwaited { queue.abandon(question(0)) }
    var (number, hasStarted) = (UInt64(1), false)
    while !hasStarted {
      try #require(number < 20_000)
      // Enough answers to fill one job.
      #expect(add(number, answers: 4_000))
      number += 1
      let next = try #require(begin())
      hasStarted = next.numbers == [0]
      queue.end(next.work)
      now = now + .milliseconds(5)
    }
    #expect(number > 100)
  }

  @Test mutating func `a queued or running question is not enqueued twice`() throws {
    for _ in 0..<3 { #expect(add(1, answers: 5)) }
    #expect(queue.waitingCount == 1)
    let work = try #require(begin()).work
    #expect(queue.isRunning(question(1)))
    #expect(add(1, answers: 5))
    #expect(queue.waitingCount == 0)
    queue.end(work)
    #expect(begin() == nil)
    #expect(add(1, answers: 5))
    #expect(begin()?.numbers == [1])
  }

  @Test mutating func `a full queue rejects a question unless it can evict an abandoned one`() {
    for number in 0..<UInt64(DecisionQueue.waitingMax) { #expect(add(number, answers: 10_000)) }
    #expect(!add(10_000, answers: 1))
    #expect(queue.retryAfterSeconds == 30)
    queue.abandon(question(7))
    #expect(add(10_000, answers: 1))
    #expect(!add(10_001, answers: 1))
    #expect(queue.waitingCount == DecisionQueue.waitingMax)
    // Question 7 was evicted.
    #expect(!add(7, answers: 1))
    #expect(add(8, answers: 1))
    now = now + .seconds(60)
    for number in 9...10 as ClosedRange<UInt64> { queue.abandon(question(number)) }
    for number in 20_000...20_001 as ClosedRange<UInt64> { #expect(add(number, answers: 1)) }
    #expect(!add(20_002, answers: 1))
  }

  @Test mutating func `the questions of a failed job are retried individually`() throws {
    for number in 1...3 as ClosedRange<UInt64> { #expect(add(number, answers: 5)) }
    let work = try #require(begin())
    #expect(work.numbers == [1, 2, 3])
    let start = now
    now = now + .seconds(1)
    queue.requeue(work.work)
    #expect(add(4, answers: 5))
    for number in 1...3 as ClosedRange<UInt64> {
      let next = try #require(begin())
      #expect(next.numbers == [number])
      #expect(next.work.firstAttempt == start)
      queue.end(next.work)
    }
    #expect(begin()?.numbers == [4])
  }
}
