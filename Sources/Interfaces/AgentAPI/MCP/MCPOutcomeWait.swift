internal import AgentService
internal import HandlerKit
internal import JSONText
internal import Primitives
internal import QuestionService
internal import ServiceKit

/// A wait for a question to settle, short enough that clients do not time out.
///
/// One call of the consensus endpoint does the waiting. Progress reports come from this node's
/// replica, so that they cost no round to a majority.
final class MCPOutcomeWait {
  /// The OpenAI Agents SDK and AutoGen time out after five seconds, other clients after thirty.
  static let rule = FieldRule(
    "waitSeconds", .integer(1...25), defaultValue: "4", "Seconds to wait for the outcome.")
  private static let progressInterval = TimeSpan.seconds(1)

  private let api: AgentAPI
  private let consensus: OperationCall
  private let timeout: TimeSpan
  private let progressTimer: MCPTimer
  private var report: ((Int64, Int64) -> Void)?
  private var done: ((Result<ConsensusView, APIProblem>) -> Void)?
  private var reportedCount: Int64 = -1

  /// `consensus` is the call that reads the question's state.
  init(_ api: AgentAPI, _ consensus: OperationCall, for timeout: TimeSpan) {
    self.api = api
    self.consensus = consensus
    self.timeout = timeout
    progressTimer = MCPTimer(api.service.backend.requestWaits)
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

  /// Starts the wait. `report` receives the current and required answer counts. `done` is called
  /// once, in a later loop iteration.
  func begin(
    report: ((Int64, Int64) -> Void)?, done: @escaping (Result<ConsensusView, APIProblem>) -> Void
  ) {
    self.report = report
    self.done = done
    api.service.backend.later { [self] in
      reportProgress()
      wait()
    }
  }

  /// Ends the wait without calling `done`.
  func cancel() {
    done = nil
    report = nil
    progressTimer.clear()
  }

  private func wait() {
    var call = consensus
    let milliseconds = timeout.nanoseconds / 1_000_000
    call.parameters.append(JSONMember(key: "waitMilliseconds", value: .number(milliseconds)))
    call.isDisconnected = { [self] in done == nil || consensus.isDisconnected() }
    run(call) { [self] result in
      guard let done else { return }
      cancel()
      done(result)
    }
  }

  private func reportProgress() {
    guard report != nil else { return }
    var call = consensus
    call.parameters.removeAll { $0.key == "consistency" }
    call.parameters.append(JSONMember(key: "consistency", value: "local"))
    run(call) { [self] result in
      guard let report else { return }
      // The waiting call reports a problem that lasts.
      if case .success(let view) = result, view.progress.answers > reportedCount {
        reportedCount = view.progress.answers
        report(view.progress.answers, view.progress.required)
      }
      guard self.report != nil, progressTimer.hasCapacity else { return }
      progressTimer.set(at: api.service.backend.now + Self.progressInterval, reportProgress)
    }
  }

  private func run(
    _ call: OperationCall, completion: @escaping (Result<ConsensusView, APIProblem>) -> Void
  ) {
    Deferred.run(completion) { () throws(APIProblem) in
      try api.run(call, as: .getConsensus, on: api.service.questionHandler)
    }
  }
}
