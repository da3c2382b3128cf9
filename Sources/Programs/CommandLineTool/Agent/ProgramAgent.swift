internal import JSONText
internal import Platform
package import ProgramKit

/// An agent that runs a program once per open question and submits its output as the answer.
///
/// ```
/// GET /v1/questions?phase=OPEN&unansweredBy=me ─► question JSON ─► PROGRAM's standard input
///                                                                          │ standard output
///               POST /v1/questions/{id}/answers ◄─ text or {"value": …} ◄──┘
/// ```
///
/// A program that fails, hangs or writes too much yields no answer; the agent continues with the
/// other questions, and retries that one after a restart. A program that cannot be started stops
/// the agent.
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
    /// The polling interval for questions.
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

  private let settings: Settings
  private let client: QuestionClient
  private let poolSize: PoolSize?
  private let report: (Event) -> Void
  private var ignoredFields: Set<String> = []

  package init(_ settings: Settings, report: @escaping (Event) -> Void) {
    self.settings = settings
    self.report = report
    client = QuestionClient(settings.client)
    poolSize = settings.isPool ? PoolSize(settings.client) : nil
  }

  /// Polls for questions and answers them until `shouldStop` returns true.
  ///
  /// Throws only if the program cannot be started or the node rejects the token.
  package mutating func run(until shouldStop: () -> Bool) throws {
    while !shouldStop() {
      do {
        _ = try runOnce(until: shouldStop)
      } catch let refusal as APIRefusal where refusal.status == 401 || refusal.status == 403 {
        throw refusal
      } catch let fault as ProgramFault {
        throw fault
      } catch {
        report(.unreachable("\(error)"))
      }
      if shouldStop() { return }
      _ = poolSize?.update(unfinished: 0)
      SystemClock.pause(milliseconds: settings.pollMilliseconds)
    }
  }

  /// Answers every open question not yet handled, and returns the number of accepted answers.
  /// Throws a `ProgramFault` if the program cannot be started.
  package mutating func runOnce(until shouldStop: () -> Bool = { false }) throws -> Int {
    var accepted = 0
    try client.forEachPage { page in
      accepted += try answer(page)
      return !shouldStop()
    }
    return accepted
  }

  private mutating func answer(_ questions: [JSONValue]) throws -> Int {
    let identifiers = questions.compactMap { $0["id"]?.string }
    let inputs = questions.map { $0.compact + [UInt8(ascii: "\n")] }
    let pool = ProgramPool(
      program: settings.program, limits: settings.limits, concurrency: settings.concurrency)
    var accepted = 0
    try pool.run(inputs, resize: poolSize?.update) { index, result in
      let question = identifiers[index]
      do {
        let output = try ProgramOutput(try result.get())
        reportIgnored(fields: output.unknownFields)
        if let reason = try client.submit(output.answer.body, to: question) {
          report(.refused(question: question, reason: reason))
        } else {
          accepted += 1
          report(.answered(question: question, value: output.answer.displayText))
        }
      } catch let fault as ProgramFault {
        if case .notStarted = fault { throw fault }
        report(.failed(question: question, fault))
      }
      client.markHandled(question)
    }
    return accepted
  }

  private mutating func reportIgnored(fields: [String]) {
    for field in fields where ignoredFields.count < ProgramAgent.ignoredFieldsMax {
      if ignoredFields.insert(field).inserted { report(.ignored(field: field)) }
    }
  }
}
