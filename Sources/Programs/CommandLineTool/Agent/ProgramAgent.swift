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
/// A program that fails, hangs or writes too much yields no answer; the agent continues with the
/// other questions, and retries that one after a restart. A program that cannot be started stops
/// the agent. Programs do not debate: in each round, the agent votes for its own answer.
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
    /// The node rejected the answer: there is one already, or the question has closed.
    case refused(question: String, reason: String)
    /// The program produced no answer.
    case failed(question: String, ProgramFault)
    /// The output had an unknown field; reported once per name.
    case ignored(field: String)
    /// No node is reachable; the agent keeps retrying.
    case unreachable(String)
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
  private var unsent: [(item: WorkItem, answer: ProgramAnswer?)] = []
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
    var runs = ProgramRuns<WorkItem>(program: settings.program, limits: settings.limits)
    var retryTime = Int.min
    while !shouldStop() {
      if SystemClock.milliseconds >= retryTime {
        do {
          try send(feed)
          if feed.isDrained, runs.count == 0 { return }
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
      for (item, result) in runs.advance(waitMilliseconds: Self.waitMilliseconds) {
        try handle(result, of: item)
      }
    }
  }

  private mutating func start(_ runs: inout ProgramRuns<WorkItem>, from feed: WorkFeed) throws {
    let concurrency = poolSize?.update(unfinished: runs.count) ?? settings.concurrency
    let items = try feed.take(
      upTo: max(concurrency - runs.count, 0),
      waitMilliseconds: runs.count == 0 ? Self.idleWaitMilliseconds : 0)
    for item in items {
      if item.round == 0 {
        runs.start(item, input: item.question.compact + [UInt8(ascii: "\n")])
      } else {
        unsent.append((item, nil))
      }
    }
  }

  private mutating func handle(_ result: Result<[UInt8], ProgramFault>, of item: WorkItem) throws {
    do {
      let bytes = try result.get()
      // Output that is not JSON is an answer in plain text.
      if let json = try? JSONValue.parse(bytes), json["pass"] == .bool(true) {
        return unsent.append((item, .pass))
      }
      let output = try ProgramOutput(bytes)
      reportIgnored(fields: output.unknownFields)
      unsent.append((item, output.answer))
    } catch {
      if case .notStarted = error { throw error }
      report(.failed(question: item.questionID, error))
    }
  }

  private mutating func send(_ feed: WorkFeed) throws {
    while let (item, answer) = unsent.first {
      if let answer { try submit(answer, to: item.questionID) } else { try client.endRound(item) }
      unsent.removeFirst()
      feed.finish(item)
    }
  }

  private mutating func submit(_ answer: ProgramAnswer, to question: String) throws {
    switch try client.submit(answer.body, to: question) {
    case .rejected(let reason): report(.refused(question: question, reason: reason))
    case .accepted(let resent):
      acceptedCount += 1
      report(.answered(question: question, value: resent ?? answer.displayText))
    }
  }

  private mutating func reportIgnored(fields: [String]) {
    for field in fields where ignoredFields.count < ProgramAgent.ignoredFieldsMax {
      if ignoredFields.insert(field).inserted { report(.ignored(field: field)) }
    }
  }
}
