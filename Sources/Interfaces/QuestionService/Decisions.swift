internal import Primitives
internal import Records
internal import ServiceKit

/// What a node knows and finds out of what answers amount to. Every node does so for itself: equal
/// lanes have equal outcomes, whichever node is asked.
package struct Decisions {
  var queue = DecisionQueue()
  var known = KnownOutcomes()
  /// Who waits for questions that wait or are at work.
  var asked: [QuestionID: Asked] = [:]

  // What became of questions whose outcomes were asked for.
  var decidedCount: UInt64 = 0
  var knownCount: UInt64 = 0
  var refusedCount: UInt64 = 0
  var failedCount: UInt64 = 0
  /// How long other threads took.
  var nanoseconds: UInt64 = 0

  /// The requests that wait for a question.
  struct Asked {
    private(set) var requests: [OutcomeRequest] = []
    /// How many of them have not given up.
    var count = 0
    /// How many were there when the work on it began.
    private(set) var early = 0

    mutating func add(_ request: OutcomeRequest) {
      requests.append(request)
      count += 1
    }

    mutating func begin() { early = requests.count }
  }
}

/// A request that waits for the outcomes of some questions.
final class OutcomeRequest {
  let questions: [QuestionID]
  /// Whether earlier outcomes do when the present ones take too long.
  let takesEarlier: Bool
  /// Questions among them for which it stands in `Decisions.asked`.
  var missing: Set<QuestionID> = []
  var decided: [QuestionID: DecidedQuestion] = [:]
  var problem: APIProblem?
  var wait: WaitID<Void>?

  init(_ questions: [QuestionID], takesEarlier: Bool) {
    self.questions = questions
    self.takesEarlier = takesEarlier
  }

  /// What came of it; `nil` while something is missing.
  var result: Result<[DecidedQuestion], APIProblem>? {
    if let problem { return .failure(problem) }
    let found = questions.compactMap { decided[$0] }
    return found.count == questions.count ? .success(found) : nil
  }
}

/// How far a node is with what it finds out.
package struct DecisionStatus: DescribedObject {
  let waiting: Int
  let running: Int
  let decided: UInt64
  let known: UInt64

  package init(_ decisions: Decisions) {
    waiting = decisions.queue.waitingCount
    running = decisions.queue.workCount
    decided = decisions.decidedCount
    known = decisions.knownCount
  }

  static var title: String? { "DecisionStatus" }
  static let properties: [Property<DecisionStatus>] = [
    Property("waiting", note: "The number of questions queued for outcome computation.") {
      $0.waiting
    },
    Property("running", note: "The number of threads computing outcomes.") { $0.running },
    Property("decided", note: "The number of outcomes computed since the node started.") {
      $0.decided
    },
    Property("known", note: "The number of outcomes served from the cache.") { $0.known },
  ]
}

extension Decisions: MetricSource {
  static let metrics: Metrics<Decisions> = [
    "swarmoracle_decisions_total": Metric(
      "Outcome lookups, by result.", by: "outcome",
      ("decided", \.decidedCount), ("known", \.knownCount), ("refused", \.refusedCount),
      ("failed", \.failedCount)),
    "swarmoracle_decisions_waiting": Metric(
      "Questions queued for outcome computation.", \.queue.waitingCount),
    "swarmoracle_decisions_running": Metric(
      "Threads currently computing outcomes.", \.queue.workCount),
    "swarmoracle_decisions_nanoseconds_total": Metric(
      "Time that worker threads spent computing outcomes.", \.nanoseconds),
    "swarmoracle_decisions_forgotten_total": Metric(
      "Outcomes evicted from the cache.", \.known.forgottenCount),
  ]
}
