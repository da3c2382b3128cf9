internal import JSONText
internal import Platform
package import ProgramKit

/// Any program as an agent: asked every open question once, its answers sent to the swarm.
///
/// ```
/// GET /v1/questions?phase=OPEN&unansweredBy=me ─► question JSON ─► PROGRAM's standard input
///                                                                          │ standard output
///               POST /v1/questions/{id}/answers ◄─ text or {"value": …} ◄──┘
/// ```
///
/// A program that fails, hangs or writes too much gives no answer to that question; the agent goes
/// on with the others, and tries it again when it is started anew. One that cannot be started ends
/// the agent.
package struct ProgramAgent {
  /// What the agent does besides running its program.
  package struct Settings: Sendable {
    /// Its place at the nodes.
    package var desk: QuestionClient.Settings
    /// The program and its arguments.
    package var program: [String]
    /// What one run may take.
    package var limits = ProgramLimits()
    /// Runs at a time.
    package var concurrency = 1
    /// Whether the swarm's autoscaler sets that number.
    package var isPool = false
    /// Milliseconds between two looks for questions.
    package var pollMilliseconds = 1_000

    package init(_ desk: QuestionClient.Settings, program: [String]) {
      self.desk = desk
      self.program = program
    }
  }

  /// What came of one question.
  package enum Event: Sendable {
    /// An answer was accepted.
    case answered(question: String, value: String)
    /// The node took no answer: there is one already, or the question has closed.
    case refused(question: String, reason: String)
    /// The program gave no answer.
    case failed(question: String, ProgramFault)
    /// The program named a member that no answer has; told once for each name.
    case passedOver(member: String)
    /// No node can be reached; the agent goes on trying.
    case unreachable(String)
  }

  /// Names of members that are told of.
  private static let passedOverMax = 100

  private let settings: Settings
  private let desk: QuestionClient
  private let poolSize: PoolSize?
  private let report: (Event) -> Void
  private var passedOver: Set<String> = []

  /// Makes an agent; `report` is told of every question.
  package init(_ settings: Settings, report: @escaping (Event) -> Void) {
    self.settings = settings
    self.report = report
    desk = QuestionClient(settings.desk)
    poolSize = settings.isPool ? PoolSize(settings.desk) : nil
  }

  /// Answers until `shouldStop` says so, looking for questions in between.
  ///
  /// Ends with an error only when the program cannot be started, or the node refuses the token.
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

  /// Answers every open question that was not dealt with yet; returns how many were accepted. Ends
  /// with a `ProgramFault` when the program cannot be started.
  package mutating func runOnce(until shouldStop: () -> Bool = { false }) throws -> Int {
    var accepted = 0
    try desk.forEachPage { page in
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
        tell(of: output.unknownFields)
        if let reason = try desk.submit(output.answer.body, to: question) {
          report(.refused(question: question, reason: reason))
        } else {
          accepted += 1
          report(.answered(question: question, value: output.answer.displayText))
        }
      } catch let fault as ProgramFault {
        if case .notStarted = fault { throw fault }
        report(.failed(question: question, fault))
      }
      desk.markHandled(question)
    }
    return accepted
  }

  private mutating func tell(of members: [String]) {
    for member in members where passedOver.count < ProgramAgent.passedOverMax {
      if passedOver.insert(member).inserted { report(.passedOver(member: member)) }
    }
  }
}
