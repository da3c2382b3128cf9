internal import AgentService
internal import AnswerCore
internal import HandlerKit
internal import JSONText
internal import Primitives
internal import QuestionService
internal import ServiceKit

/// A wait for a question to settle, short enough that clients do not time out.
///
/// The consensus endpoint does the waiting. For progress reports, it is called once a second.
final class MCPOutcomeWait {
  /// The result of the wait.
  enum End {
    case settled(ConsensusView)
    /// The wait timed out.
    case open(ConsensusView)
    case refused(APIProblem)
  }

  /// The OpenAI Agents SDK and AutoGen time out after five seconds, other clients after thirty.
  static let rule = FieldRule(
    "waitSeconds", .integer(1...25), defaultValue: "4", "Seconds to wait for the outcome.")
  private static let progressInterval = TimeSpan.seconds(1)

  private let api: AgentAPI
  private let consensus: OperationCall
  private let deadline: Instant
  private var report: ((Int64, Int64) -> Void)?
  private var done: ((End) -> Void)?
  private var reportedCount: Int64 = -1

  private var now: Instant { api.service.backend.now }

  /// `consensus` is the call that reads the question's state.
  init(_ api: AgentAPI, _ consensus: OperationCall, for timeout: TimeSpan) {
    self.api = api
    self.consensus = consensus
    deadline = api.service.backend.now + timeout
  }

  /// Returns the timeout that a call's arguments request.
  static func timeout(in arguments: [JSONMember], by rule: FieldRule = rule) throws(APIProblem)
    -> TimeSpan
  {
    let matching = arguments.filter { $0.key == rule.name }
    let values = try ObjectRule("", [rule]).read(.object(matching))
      .get()
    if case .integer(let seconds)? = values[rule.name] { return .seconds(UInt64(seconds)) }
    return .seconds(rule.defaultValue.flatMap { UInt64($0) } ?? 0)
  }

  /// Whether a question is in its answer, reveal or debate phase, or the ledger is about to settle
  /// it.
  static func isOpen(_ consensus: ConsensusView, at service: AgentService) -> Bool {
    let (lifecycle, isSettled) = consensus.state
    if [.open, .opening, .debating].contains(lifecycle.phase) { return true }
    return !isSettled && service.shared.isFinalizing
  }

  /// Starts the wait from the question's current state. `report` receives the current and required
  /// answer counts. `done` is called once, in a later loop iteration.
  func begin(
    from view: ConsensusView, report: ((Int64, Int64) -> Void)?, done: @escaping (End) -> Void
  ) {
    self.report = report
    self.done = done
    api.service.backend.later { [self] in wait(after: view) }
  }

  /// Ends the wait without calling `done`.
  func cancel() {
    done = nil
    report = nil
  }

  private func end(_ end: End) {
    guard let done else { return }
    cancel()
    done(end)
  }

  private func wait(after view: ConsensusView) {
    guard done != nil else { return }
    let start = now
    guard start < deadline else { return end(.open(view)) }
    let (answers, required) = view.progress
    if answers > reportedCount {
      reportedCount = answers
      report?(answers, required)
    }
    let until = report == nil ? deadline : min(deadline, start + Self.progressInterval)
    let milliseconds = (until.since(start).nanoseconds + 999_999) / 1_000_000
    var call = consensus
    call.parameters.append(JSONMember(key: "waitMilliseconds", value: .number(milliseconds)))
    Deferred.run { [self] in
      handle($0, until: until)
    } _: { () throws(APIProblem) in
      try api.run(call, as: .getConsensus, on: api.service.questionHandler)
    }
  }

  private func handle(_ result: Result<ConsensusView, APIProblem>, until: Instant) {
    switch result {
    case .failure(let problem): end(.refused(problem))
    case .success(let view):
      guard Self.isOpen(view, at: api.service) else { return end(.settled(view)) }
      // An endpoint that has stopped waiting early would do so again.
      if now < until { end(.open(view)) } else { wait(after: view) }
    }
  }
}
