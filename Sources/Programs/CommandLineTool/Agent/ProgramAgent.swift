internal import JSONText
internal import Platform
package import ProgramKit

/// An agent that runs a program once per open question and submits its output as the answer.
///
/// ```
///                       GET /v1/agents/me/work ─► question JSON ─► PROGRAM's standard input
///                                                                          │ standard output
///               POST /v1/questions/{id}/answers ◄─ text or {"value": …} ◄──┘
/// ```
///
/// If the node finds an answer invalid, the program runs once more, with the error in `rejected`.
/// A program that then fails, hangs or writes too much yields no answer. A respondent submits that
/// as a failure; any other agent retries the question after a restart. A program that cannot be
/// started stops the agent. Programs do not debate: in each round, the agent votes for its own
/// answer.
package struct ProgramAgent {
  /// The configuration of a program agent.
  package struct Settings: Sendable {
    /// The settings of its connection to the nodes.
    package var client: QuestionClient.Settings
    /// The program and its arguments.
    package var program: [String]
    /// The limits per run.
    package var limits = ProgramLimits()
    /// The number of concurrent runs.
    package var concurrency = 1
    /// Whether the swarm's autoscaler sets that number.
    package var isPool = false
    /// The pause after an error, and the interval of what must be polled.
    package var pollMilliseconds = 1_000

    package init(_ client: QuestionClient.Settings, program: [String]) {
      self.client = client
      self.program = program
    }
  }

  /// A result or problem to report.
  package enum Event: Sendable {
    /// An answer was accepted.
    case answered(question: String, value: String)
    /// The node rejected the answer: it is invalid or not the first, or the question has closed.
    case refused(question: String, reason: String)
    /// The program produced no answer.
    case failed(question: String, ProgramFault)
    /// The output had an unknown field; reported once per name.
    case ignored(field: String)
    /// No node is reachable; the agent keeps retrying.
    case unreachable(String)
  }

  /// A run of the program for an item.
  private struct Attempt {
    let item: WorkItem
    /// The previous run's answer and the node's error; `nil` for the first run.
    var rejected: JSONValue?

    var input: [UInt8] {
      item.question.merging(["rejected": rejected]).compact + [UInt8(ascii: "\n")]
    }
  }

  /// The maximum number of unknown field names reported.
  private static let ignoredFieldsMax = 100
  /// The longest wait for a program, after which the agent looks for new work.
  private static let waitMilliseconds = 20
  /// The longest wait for work, after which the agent looks whether it should stop.
  private static let idleWaitMilliseconds = 200

  private let settings: Settings
  private let client: QuestionClient
  private let poolSize: PoolSize?
  private let report: (Event) -> Void
  private var ignoredFields: Set<String> = []
  /// The writes that no node has taken yet: an answer, or else a vote.
  private var unsent: [(attempt: Attempt, answer: ProgramAnswer?)] = []
  /// The second runs that wait to be started.
  private var retries: [Attempt] = []
  private var acceptedCount = 0

  /// Writes in flight abort when `isCancelled` returns true.
  package init(
    _ settings: Settings, report: @escaping (Event) -> Void,
    isCancelled: (@Sendable () -> Bool)? = nil
  ) {
    self.settings = settings
    self.report = report
    client = QuestionClient(settings.client, isCancelled: isCancelled)
    poolSize = settings.isPool ? PoolSize(settings.client) : nil
  }

  /// Answers questions until `shouldStop` returns true.
  ///
  /// Throws only if the program cannot be started or the node rejects the token.
  package mutating func run(until shouldStop: () -> Bool) throws {
    try run(isOnce: false, until: shouldStop)
  }

  /// Answers questions until none is left, and returns the number of accepted answers. Throws a
  /// `ProgramFault` if the program cannot be started.
  package mutating func runOnce() throws -> Int {
    acceptedCount = 0
    try run(isOnce: true) { false }
    return acceptedCount
  }

  private mutating func run(isOnce: Bool, until shouldStop: () -> Bool) throws {
    let feed = WorkFeed(
      settings.client, pollMilliseconds: settings.pollMilliseconds, isOnce: isOnce)
    defer { feed.stop() }
    var runs = ProgramRuns<Attempt>(program: settings.program, limits: settings.limits)
    var retryTime = Int.min
    while !shouldStop() {
      if SystemClock.milliseconds >= retryTime {
        do {
          try send(feed)
          if feed.isDrained, runs.count == 0, retries.isEmpty { return }
          try start(&runs, from: feed)
        } catch let refusal as APIRefusal where refusal.status == 401 || refusal.status == 403 {
          throw refusal
        } catch is Interruption {
          return
        } catch let error where !isOnce {
          report(.unreachable("\(error)"))
          retryTime = SystemClock.milliseconds + settings.pollMilliseconds
        }
      }
      guard runs.count > 0 || SystemClock.milliseconds < retryTime else { continue }
      for (attempt, result) in runs.advance(waitMilliseconds: Self.waitMilliseconds) {
        try handle(result, of: attempt)
      }
    }
  }

  private mutating func start(_ runs: inout ProgramRuns<Attempt>, from feed: WorkFeed) throws {
    let concurrency = poolSize?.update(unfinished: runs.count) ?? settings.concurrency
    while runs.count < max(concurrency, 1), let attempt = retries.popLast() {
      runs.start(attempt, input: attempt.input)
    }
    let items = try feed.take(
      upTo: max(concurrency - runs.count, 0),
      waitMilliseconds: runs.count == 0 ? Self.idleWaitMilliseconds : 0)
    for item in items {
      let attempt = Attempt(item: item)
      if item.round == 0 {
        runs.start(attempt, input: attempt.input)
      } else {
        unsent.append((attempt, nil))
      }
    }
  }

  private mutating func handle(
    _ result: Result<[UInt8], ProgramFault>, of attempt: Attempt
  ) throws {
    do {
      let isStructured = attempt.item.question["type"] == "structured"
      let output = try ProgramOutput(result.get(), isStructured: isStructured)
      reportIgnored(fields: output.unknownFields)
      if let error = output.answer.error {
        report(.failed(question: attempt.item.questionID, .reported(error)))
      }
      unsent.append((attempt, output.answer))
    } catch {
      if case .notStarted = error { throw error }
      giveUp(attempt, after: error)
    }
  }

  private mutating func giveUp(_ attempt: Attempt, after fault: ProgramFault) {
    report(.failed(question: attempt.item.questionID, fault))
    if attempt.item.isRespondent { unsent.append((attempt, .failure("the program \(fault)"))) }
  }

  private mutating func send(_ feed: WorkFeed) throws {
    while let (attempt, answer) = unsent.first {
      if let answer {
        try submit(answer, of: attempt, feed)
      } else {
        try client.endRound(attempt.item)
        feed.finish(attempt.item)
      }
      unsent.removeFirst()
    }
  }

  private mutating func submit(
    _ answer: ProgramAnswer, of attempt: Attempt, _ feed: WorkFeed
  ) throws {
    let question = attempt.item.questionID
    switch try client.submit(answer.body, to: question) {
    case .invalid(let reason) where answer.error == nil:
      guard attempt.rejected == nil else { return giveUp(attempt, after: .malformed(reason)) }
      report(.refused(question: question, reason: reason))
      let rejected: JSONValue = ["answer": answer.body, "error": .string(reason)]
      return retries.append(Attempt(item: attempt.item, rejected: rejected))
    // The item stays unfinished, since the node still lists it.
    case .invalid(let reason): return report(.refused(question: question, reason: reason))
    case .rejected(let reason): report(.refused(question: question, reason: reason))
    case .accepted where answer.error != nil: break
    case .accepted(let resent):
      acceptedCount += 1
      report(.answered(question: question, value: resent ?? answer.displayText))
    }
    feed.finish(attempt.item)
  }

  private mutating func reportIgnored(fields: [String]) {
    for field in fields where ignoredFields.count < ProgramAgent.ignoredFieldsMax {
      if ignoredFields.insert(field).inserted { report(.ignored(field: field)) }
    }
  }
}
