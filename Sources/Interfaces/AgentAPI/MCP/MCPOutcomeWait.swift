internal import HandlerKit
internal import EventService
internal import AnswerCore
internal import QuestionService
internal import AgentService
internal import JSONText
internal import Primitives
internal import ServiceKit

/// A wait for a question to settle, short enough that clients do not time out.
///
/// It rechecks the question after each event that may have settled it, and at the end of its phase:
/// without finality, only time ends a question.
final class MCPOutcomeWait: EventSubscriber {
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
  /// The events that leave a question open. They are ignored unless progress is reported.
  private static let nonSettlingEvents: Set<String> = [
    "answer:submitted", "critique:submitted", "answer:revised", "vote:submitted",
    "consensus:tentative",
  ]

  private let api: AgentAPI
  private let consensus: OperationCall
  private let topic: Topic
  private let credentials: Credentials
  private let deadline: Instant
  private let timer: MCPTimer
  private var subscription: EventSubscription?
  private var report: ((Int64, Int64) -> Void)?
  private var done: ((End) -> Void)?
  /// The question's last observed state.
  private var latestView: ConsensusView?
  private var reportedCount: Int64 = -1
  /// Whether a check is scheduled or in flight.
  private var isChecking = false
  private var needsCheck = false

  private var service: AgentService { api.service }

  /// Creates a wait on a question's topic; `consensus` is the call that reads its state.
  init(
    _ api: AgentAPI, _ consensus: OperationCall, of topic: Topic, by credentials: Credentials,
    for timeout: TimeSpan
  ) {
    self.api = api
    self.consensus = consensus
    self.topic = topic
    self.credentials = credentials
    deadline = api.service.backend.now + timeout
    timer = MCPTimer(api.service.backend.requestWaits)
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

  /// Starts the wait. `report` receives the current and required answer counts. `done` is called
  /// once, in a later loop iteration.
  func begin(report: ((Int64, Int64) -> Void)?, done: @escaping (End) -> Void) {
    self.report = report
    self.done = done
    do throws(APIProblem) {
      subscription = try service.events.subscribe([topic], after: nil, by: credentials, self)
      timer.set(at: deadline) { [self] in timerFired() }
      scheduleCheck()
    } catch {
      service.backend.later { [self] in end(.refused(error)) }
    }
  }

  /// Ends the wait without calling `done`.
  func cancel() {
    done = nil
    report = nil
    timer.clear()
    subscription?.cancel()
    subscription = nil
  }

  private func end(_ end: End) {
    guard let done else { return }
    cancel()
    done(end)
  }

  // MARK: Events

  func receive(_ batch: EventBatch) -> Bool {
    let isRelevant = batch.events.contains {
      report != nil || !MCPOutcomeWait.nonSettlingEvents.contains($0.type)
    }
    if isRelevant { scheduleCheck() }
    return true
  }

  func reset(_ topic: Topic, _ reason: String) { scheduleCheck() }

  /// Defers the check to the next loop iteration, to avoid reentering the feed during delivery.
  private func scheduleCheck() {
    needsCheck = true
    guard !isChecking, done != nil else { return }
    isChecking = true
    service.backend.later { [self] in check() }
  }

  private func check() {
    needsCheck = false
    guard done != nil else { return }
    Deferred.run(handle) { () throws(APIProblem) in
      try api.run(consensus, as: .getConsensus, on: service.questionHandler)
    }
  }

  private func handle(_ result: Result<ConsensusView, APIProblem>) {
    isChecking = false
    guard done != nil else { return }
    switch result {
    case .failure(let problem): end(.refused(problem))
    case .success(let view):
      latestView = view
      guard MCPOutcomeWait.isOpen(view, at: service) else { return end(.settled(view)) }
      guard service.backend.now < deadline else { return end(.open(view)) }
      let (answers, required) = view.progress
      if answers > reportedCount {
        reportedCount = answers
        report?(answers, required)
      }
      if needsCheck { return scheduleCheck() }
      timer.set(at: min(deadline, phaseEnd(view) ?? deadline)) { [self] in timerFired() }
    }
  }

  private func timerFired() {
    if let latestView, !isChecking, service.backend.now >= deadline {
      end(.open(latestView))
    } else {
      scheduleCheck()
    }
  }

  /// Returns the instant just after the question's phase ends; `nil` if that has passed.
  private func phaseEnd(_ view: ConsensusView) -> Instant? {
    let now = service.backend.wallMilliseconds
    let end = view.state.lifecycle.ends
    guard end >= now else { return nil }
    // Bounded, since a deadline may be a year away.
    return service.backend.now + .milliseconds(min(end - now + 1, 60_000))
  }
}
