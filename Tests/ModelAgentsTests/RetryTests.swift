import HTTPClient
import ModelAgents
import Primitives
import Testing

private let busy = ModelFault.refused(status: 503, message: "busy", retryMilliseconds: nil)
private let broken = ModelFault.refused(status: 500, message: "oops", retryMilliseconds: nil)
private let unreachable = ModelFault.transport(.cannotConnect, message: "nobody is there")
private let unknown = ModelFault.refused(status: 404, message: "no model", retryMilliseconds: nil)

struct RetryAfterTests {
  @Test(
    arguments: [
      ("0", 0), ("20", 20_000), (" 7 ", 7_000), ("1.5", 2_000), ("99999999999999999999", 3_600_000),
      ("Wed, 21 Oct 2015 07:28:10 GMT", 10_000), ("Wed, 21 Oct 2015 07:27:00 GMT", 0), ("-1", nil),
      ("soon", nil), ("", nil), ("Wed, 21 Oct 2015", nil), (".", nil),
    ] as [(String, Int?)])
  func `seconds and dates parse as delays`(text: String, delay: Int?) {
    // 2015-10-21T07:28:00Z
    #expect(RetryAfter.milliseconds(text, now: 1_445_412_480_000) == delay)
  }
}

struct RetryPlanTests {
  @Test func `delays double up to the maximum, with 50% jitter`() {
    let plan = ModelRetryPolicy(delayMilliseconds: 100, delayMillisecondsMax: 1_000)
    var generator = Xoshiro256(seed: 1)
    for (failures, ceiling) in [(1, 100), (2, 200), (3, 400), (4, 800), (5, 1_000), (1_000, 1_000)]
    {
      let delays = (0..<100).map { _ in plan.delay(after: failures, &generator) }
      #expect(delays.allSatisfy { (ceiling / 2...ceiling).contains($0) })
      #expect(Set(delays).count > 10)
    }
  }
}

/// A circuit breaker with a helper for admission requests.
private struct BreakerHarness {
  var breaker = CircuitBreaker(
    backoff: ModelRetryPolicy(delayMilliseconds: 100, delayMillisecondsMax: 800), seed: 1)

  /// Attempts `count` simultaneous requests. Returns the retry time of each, or `nil` if it is
  /// admitted.
  mutating func admit(_ count: Int = 1, at now: Int) -> [Int?] {
    (0..<count).map { _ in breaker.admit(at: now) }
  }
}

struct CircuitBreakerTests {
  @Test func `opens after three failures in a row`() throws {
    var harness = BreakerHarness()
    for fault in [broken, busy] { harness.breaker.failed(fault, at: 0) }
    harness.breaker.succeeded()
    for fault in [broken, busy] { harness.breaker.failed(fault, at: 0) }
    let before = harness.admit(2, at: 0)
    #expect(before == [nil, nil] && !harness.breaker.isOpen)
    harness.breaker.failed(broken, at: 0)
    let after = harness.admit(at: 0)
    #expect(harness.breaker.isOpen && (50...100).contains(after[0] ?? 0))
  }

  @Test func `admits one probe after each backoff, and closes when it succeeds`() throws {
    var harness = BreakerHarness()
    var now = 0
    for opening in 1...6 {
      harness.breaker.failed(unreachable, at: now)
      #expect(harness.breaker.isExhausted == (opening >= 4))
      let end = harness.admit(at: now)[0]
      now = try #require(end)
      let admissions = harness.admit(2, at: now)
      #expect(admissions[0] == nil && admissions[1] != nil)
    }
    harness.breaker.succeeded()
    let admissions = harness.admit(2, at: now)
    #expect(admissions == [nil, nil] && !harness.breaker.isOpen)
  }

  @Test func `gives up immediately on a fault that needs an operator`() {
    var harness = BreakerHarness()
    harness.breaker.failed(unknown, at: 0)
    let admissions = harness.admit(at: 0)
    #expect(harness.breaker.isExhausted && admissions == [800])
  }

  @Test func `honors the server's Retry-After delay`() {
    var harness = BreakerHarness()
    harness.breaker.failed(
      .refused(status: 429, message: "slower", retryMilliseconds: 5_000), at: 10)
    let admissions = harness.admit(at: 11) + harness.admit(at: 5_010)
    #expect(admissions == [5_010, nil] && !harness.breaker.isOpen)
  }

  @Test func `admits another probe after a cancelled one`() throws {
    var harness = BreakerHarness()
    harness.breaker.failed(unreachable, at: 0)
    let end = harness.admit(at: 0)[0]
    let now = try #require(end)
    let first = harness.admit(at: now)
    harness.breaker.failed(.transport(.cancelled, message: ""), at: now)
    let second = harness.admit(at: now)
    #expect(first == [nil] && second == [nil])
  }

  @Test func `an unparsable reply resets the failure count`() {
    var harness = BreakerHarness()
    for fault in [broken, broken, .unreadable("nonsense"), broken, broken] {
      harness.breaker.failed(fault, at: 0)
    }
    #expect(!harness.breaker.isOpen)
  }
}

struct AgendaTests {
  private static func question(_ id: String, ends: Int? = nil) -> AskedQuestion {
    AskedQuestion(id: id, text: "Why?", deadlineMilliseconds: ends)
  }

  private static func agenda(_ questions: [AskedQuestion]) -> QuestionQueue {
    var agenda = QuestionQueue(
      ModelRetryPolicy(delayMilliseconds: 100, delayMillisecondsMax: 800), seed: 1)
    for question in questions { agenda.add(question, at: 0, wall: 1_000) }
    return agenda
  }

  /// Dequeues the next `count` questions and returns their ids.
  private static func next(_ count: Int, of agenda: inout QuestionQueue, at now: Int) -> [String?] {
    (0..<count).map { _ in agenda.next(at: now)?.question.id }
  }

  /// Fails the next question as soon as it is due. Returns that time and whether it will be
  /// retried.
  private static func fail(
    _ agenda: inout QuestionQueue, _ fault: ModelFault, at now: Int
  ) throws -> (now: Int, willRetry: Bool) {
    let now = try #require(agenda.nextDue(at: now))
    let next = agenda.next(at: now)
    let item = try #require(next)
    return (now, agenda.requeue(item, after: fault, at: now))
  }

  @Test func `questions are ordered by deadline, and expired ones are skipped`() {
    var agenda = Self.agenda([
      Self.question("late", ends: 9_000), Self.question("soon", ends: 2_000),
      Self.question("open"), Self.question("now", ends: 1_001),
    ])
    #expect(agenda.nextDue(at: 1) == 1)
    let next = Self.next(4, of: &agenda, at: 1)
    #expect(next == ["soon", "late", "open", nil])
    #expect(agenda.nextDue(at: 1) == nil && agenda.inFlightCount == 3)
  }

  @Test func `a question that has expired by the local clock is asked if a node lists it`() {
    var agenda = Self.agenda([Self.question("q", ends: 500)])
    let next = Self.next(1, of: &agenda, at: 0)
    #expect(next == ["q"])
  }

  @Test func `a failed question backs off and lets others go first`() throws {
    var agenda = Self.agenda([Self.question("a"), Self.question("b")])
    let (_, willRetry) = try Self.fail(&agenda, busy, at: 0)
    let next = Self.next(1, of: &agenda, at: 500)
    #expect(willRetry && next == ["b"])
    let due = try #require(agenda.nextDue(at: 0))
    let last = Self.next(1, of: &agenda, at: due - 1) + Self.next(1, of: &agenda, at: due)
    #expect((50...100).contains(due) && last == [nil, "a"])
  }

  @Test func `a question is dropped after four costly failures`() throws {
    var agenda = Self.agenda([Self.question("q")])
    var now = 0
    for failures in 1...4 {
      let result = try Self.fail(&agenda, broken, at: now)
      #expect(result.willRetry == (failures < 4))
      now = result.now
    }
    #expect(agenda.inFlightCount == 0 && agenda.nextDue(at: now) == nil)
  }

  @Test(arguments: [busy, unreachable, unknown])
  func `a question is retried until its deadline while the server is unavailable`(fault: ModelFault)
    throws
  {
    var agenda = Self.agenda([Self.question("q", ends: 100_000)])
    var now = 0
    for _ in 0..<20 {
      let result = try Self.fail(&agenda, fault, at: now)
      #expect(result.willRetry)
      now = result.now
    }
    let next = agenda.next(at: 98_999)
    let item = try #require(next)
    let willRetry = agenda.requeue(item, after: fault, at: 99_000)
    #expect(!willRetry)
  }

  @Test func `a question that backs off or has expired leaves room for another`() throws {
    var agenda = Self.agenda([Self.question("a", ends: 2_000), Self.question("b")])
    #expect(agenda.busyCount(at: 0) == 2)
    _ = try Self.fail(&agenda, busy, at: 0)
    #expect(agenda.busyCount(at: 0) == 1 && agenda.count == 2)
    let expired = agenda.removeExpired(at: 1_000)
    #expect(expired.map(\.question.id) == ["a"] && agenda.count == 1)
  }
}
