internal import HandlerKit
internal import EventService
internal import AnswerCore
internal import QuestionService
internal import AgentService
internal import JSONText
internal import Primitives
internal import ServiceKit

/// Waits until a question is settled, for as long as a client surely waits.
///
/// It looks at the question when an event may have settled it, and when the phase ends in which it
/// is: where nothing becomes final, time alone ends a question.
final class MCPOutcomeWait: EventFollower {
  /// How it ended.
  enum End {
    case settled(ConsensusView)
    /// Time was up.
    case open(ConsensusView)
    case refused(APIProblem)
  }

  /// The OpenAI Agents SDK and AutoGen give up after five seconds, other clients after thirty.
  static let rule = FieldRule(
    "waitSeconds", .integer(1...25), fallback: "4", "Seconds to wait for the outcome.")
  /// What leaves a question open, for whoever does not want to hear of each answer.
  private static let talk: Set<String> = [
    "answer:submitted", "critique:submitted", "answer:revised", "vote:submitted",
    "consensus:tentative",
  ]

  private let api: AgentAPI
  private let consensus: OperationCall
  private let room: Room
  private let credentials: Credentials
  private let deadline: Instant
  private let alarm: MCPAlarm
  private var subscription: EventSubscription?
  private var report: ((Int64, Int64) -> Void)?
  private var done: ((End) -> Void)?
  /// How the question stood last.
  private var latest: ConsensusView?
  private var reported: Int64 = -1
  /// Whether it is about to look, or looks.
  private var isLooking = false
  private var hasNews = false

  private var service: AgentService { api.service }

  /// Prepares to follow the room of a question; `consensus` tells how that stands.
  init(
    _ api: AgentAPI, _ consensus: OperationCall, of room: Room, by credentials: Credentials,
    for span: TimeSpan
  ) {
    self.api = api
    self.consensus = consensus
    self.room = room
    self.credentials = credentials
    deadline = api.service.backend.now + span
    alarm = MCPAlarm(api.service.backend.requestWaits)
  }

  /// How long the arguments of a call ask to wait.
  static func span(in arguments: [JSONMember], by rule: FieldRule = rule) throws(APIProblem)
    -> TimeSpan
  {
    let given = arguments.filter { $0.key == rule.name }
    let values = try ObjectRule("", [rule]).read(.object(given))
      .get()
    if case .integer(let seconds)? = values[rule.name] { return .seconds(UInt64(seconds)) }
    return .seconds(rule.fallback.flatMap { UInt64($0) } ?? 0)
  }

  /// Whether a question takes answers, or they are opened or debated, or the ledger is about to
  /// settle it.
  static func isOpen(_ consensus: ConsensusView, at service: AgentService) -> Bool {
    let (life, isSettled) = consensus.standing
    return [.open, .opening, .debating].contains(life.phase)
      || !isSettled && service.shared.isFinalizing
  }

  /// Begins; `report` hears how many answers there are of how many it takes, and `done` how it
  /// ended, once and in a later turn of the loop.
  func begin(report: ((Int64, Int64) -> Void)?, done: @escaping (End) -> Void) {
    self.report = report
    self.done = done
    do throws(APIProblem) {
      subscription = try service.events.follow([room], after: nil, by: credentials, self)
      alarm.set(at: deadline) { [self] in timeHasCome() }
      lookSoon()
    } catch {
      service.backend.later { [self] in end(.refused(error)) }
    }
  }

  /// Ends it without a word, because nobody listens any more.
  func cancel() {
    done = nil
    report = nil
    alarm.clear()
    subscription?.cancel()
    subscription = nil
  }

  private func end(_ end: End) {
    guard let done else { return }
    cancel()
    done(end)
  }

  // MARK: News

  func take(_ batch: EventBatch) -> Bool {
    let isNews = batch.events.contains {
      report != nil || !MCPOutcomeWait.talk.contains($0.type)
    }
    if isNews { lookSoon() }
    return true
  }

  func reset(_ room: Room, _ reason: String) { lookSoon() }

  /// Looks in the next turn: the feed is not to be disturbed while it tells its news.
  private func lookSoon() {
    hasNews = true
    guard !isLooking, done != nil else { return }
    isLooking = true
    service.backend.later { [self] in look() }
  }

  private func look() {
    hasNews = false
    guard done != nil else { return }
    Deferred.run(see) { () throws(APIProblem) in
      try api.run(consensus, as: .getConsensus, on: service.questionHandler)
    }
  }

  private func see(_ result: Result<ConsensusView, APIProblem>) {
    isLooking = false
    guard done != nil else { return }
    switch result {
    case .failure(let problem): end(.refused(problem))
    case .success(let view):
      latest = view
      guard MCPOutcomeWait.isOpen(view, at: service) else { return end(.settled(view)) }
      guard service.backend.now < deadline else { return end(.open(view)) }
      let (answers, required) = view.progress
      if answers > reported {
        reported = answers
        report?(answers, required)
      }
      if hasNews { return lookSoon() }
      alarm.set(at: min(deadline, phaseEnd(view) ?? deadline)) { [self] in timeHasCome() }
    }
  }

  private func timeHasCome() {
    if let latest, !isLooking, service.backend.now >= deadline {
      end(.open(latest))
    } else {
      lookSoon()
    }
  }

  /// The instant behind the end of the question's phase; `nil` when that has passed.
  private func phaseEnd(_ view: ConsensusView) -> Instant? {
    let now = service.backend.wallMilliseconds
    guard case let end = view.standing.life.ends, end >= now
    else { return nil }
    // Bounded, since a deadline may be a year away.
    return service.backend.now + .milliseconds(min(end - now + 1, 60_000))
  }
}
