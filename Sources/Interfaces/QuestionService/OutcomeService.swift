package import SwarmBackend
package import HandlerKit
internal import ExecutionCore
internal import Primitives
internal import Records
package import ServiceKit
internal import SwarmState

/// The computation of outcomes: at once if cached or cheap, else on worker threads, once for all
/// concurrent requests.
///
/// Whoever asks sees the answers that were there by then, or later ones. So who comes while a
/// question is at work gets the same outcome if nothing has changed by its end, and else waits for
/// the next one.
package final class OutcomeService {
  /// Answers that are decided on at once, all questions of a request together.
  private static let decidedAtOnceMax: UInt32 = 256
  /// How long it is tried to read answers at rest that go on changing.
  private static let retryTimeout = TimeSpan.seconds(5)

  private unowned let backend: any TableBackend & ReadBackend & ClockBackend
  private let metrics: CompatibilityMetrics
  package private(set) var decisions = Decisions()
  /// Evicted answers that were loaded for an outcome.
  private var readAnswers = ReadAnswers()
  var estimates = Estimates()

  package init(
    _ backend: any TableBackend & ReadBackend & ClockBackend, _ metrics: CompatibilityMetrics
  ) {
    self.backend = backend
    self.metrics = metrics
  }

  /// Ends all waits, and drops everything that was derived from the tables.
  package func reset() {
    backend.requestWaits.expire([.outcome])
    decisions.queue.removeWaiting()
    decisions.known = KnownOutcomes()
    readAnswers = ReadAnswers()
    estimates.last = nil
  }

  /// What the answers to some questions amount to; `nil` when that takes time.
  func decideAtOnce(
    _ questions: [QuestionSummary]
  ) throws(APIProblem) -> [DecidedQuestion]? {
    if questions.isEmpty { return [] }
    var found: [(reading: OutcomeInput, known: ExplainedOutcome?)] = []
    var answers: UInt32 = 0
    for question in questions {
      guard let reading = reading(of: question.question) else {
        throw backend.unknownQuestion(question.question)
      }
      let known = decisions.known.outcome(of: question.question, reading.version)
      if known == nil {
        guard !reading.isEvicted, question.answers <= Self.decidedAtOnceMax - answers else {
          return nil
        }
        answers += question.answers
      }
      found.append((reading, known))
    }
    let (root, now) = (backend.lanesRoot, backend.wallMilliseconds)
    return zip(questions, found).map { question, found in
      let decided = DecidedQuestion(
        question: backend.summary(of: question.question) ?? question,
        explained: found.known ?? found.reading.explain(), lanesRoot: root, milliseconds: now)
      if found.known == nil {
        keep(decided, found.reading)
        // The clock stands still within a turn: what takes longer is not done at once.
        metrics.countDecision(on: question, microseconds: 0)
      } else {
        decisions.knownCount += 1
      }
      return decided
    }
  }

  /// The answers to a posted question at present, and those at rest if they were read before.
  func reading(of question: QuestionID) -> OutcomeInput? {
    backend.lookUp { $0.reading(of: question) }?.reusing(readAnswers[question])
      .without(backend.finalSummary.questions.refusals(of: question))
  }

  private func keep(_ decided: DecidedQuestion, _ reading: OutcomeInput) {
    decisions.decidedCount += 1
    decisions.known.keep(decided, reading.version)
  }

  // MARK: Requests that wait

  /// Has other threads find out what the answers to some questions amount to.
  func decide(
    _ questions: [QuestionSummary], until deadline: Instant, orEarlier takesEarlier: Bool,
    completion: @escaping (Result<[DecidedQuestion], APIProblem>) -> Void
  ) {
    let request = OutcomeRequest(questions.map(\.question), takesEarlier: takesEarlier)
    request.wait = backend.requestWaits.begin(.outcome, until: deadline, late: ()) { [self] _ in
      leave(request)
      completion(request.result ?? earlier(request))
    }
    let (root, now) = (backend.lanesRoot, backend.wallMilliseconds)
    for question in questions where request.problem == nil {
      if let version = reading(of: question.question)?.version,
        let known = decisions.known.outcome(of: question.question, version)
      {
        decisions.knownCount += 1
        request.decided[question.question] = DecidedQuestion(
          question: question, explained: known, lanesRoot: root, milliseconds: now)
      } else {
        ask(for: question, request)
      }
    }
    startWorks()
    if request.result != nil { backend.later { [self] in end([request]) } }
  }

  /// Has a request wait for a question, or refuses it when too many wait.
  private func ask(for question: QuestionSummary, _ request: OutcomeRequest) {
    let name = question.question
    if decisions.asked[name] == nil {
      guard decisions.queue.add(name, answers: question.answers, at: backend.now) else {
        decisions.refusedCount += 1
        request.problem = .overloaded(
          decisions.queue.pauseSeconds, "too many outcome computations are queued")
        return
      }
    }
    decisions.asked[name, default: Decisions.Asked()].add(request)
    request.missing.insert(name)
  }

  /// Has a request wait no more for what it has not got.
  private func leave(_ request: OutcomeRequest) {
    for question in request.missing {
      decisions.asked[question]?.count -= 1
      release(question)
    }
    request.missing = []
  }

  /// Takes note when nobody waits any more for a question that is not at work.
  private func release(_ question: QuestionID) {
    guard decisions.asked[question]?.count ?? 0 == 0, !decisions.queue.isAtWork(question) else {
      return
    }
    decisions.asked[question] = nil
    decisions.queue.leave(question)
  }

  /// What is left for a request whose time is over. Answers may come faster than they are decided
  /// on: then there are only ever earlier outcomes.
  private func earlier(_ request: OutcomeRequest) -> Result<[DecidedQuestion], APIProblem> {
    let found = request.questions.compactMap { request.decided[$0] ?? decisions.known[$0] }
    if request.takesEarlier, found.count == request.questions.count { return .success(found) }
    return .failure(
      .overloaded(
        decisions.queue.pauseSeconds,
        "computing the outcome takes longer than this request can wait; it continues, with"
          + " \(decisions.queue.waitingCount) others queued, so a retry will find the result"
      ))
  }

  /// Ends the waits of requests.
  private func end(_ requests: [OutcomeRequest]) {
    backend.forEachInBatches(requests[...]) { [self] request in
      if let wait = request.wait { backend.requestWaits.end(wait, with: ()) }
    }
  }

  // MARK: Works

  private func startWorks() {
    while let work = decisions.queue.begin(at: backend.now) { start(work) }
  }

  private func start(_ work: DecisionQueue.Work) {
    let begun = backend.now
    let (root, now) = (backend.lanesRoot, backend.wallMilliseconds)
    let tasks = work.questions.compactMap { name in
      backend.summary(of: name).flatMap { question in
        reading(of: name).map { (question: question, reading: $0) }
      }
    }
    guard tasks.count == work.questions.count else {
      return fail(work, .notHeld("the question expired while its outcome was queued"))
    }
    for question in work.questions { decisions.asked[question]?.begin() }
    backend.compute { source in
      var read: [CountedAnswers] = []
      let outcomes = try tasks.map { try $0.reading.explain(reading: source, into: &read) }
      return (outcomes: outcomes, read: read)
    } completion: { [self] result in
      let nanoseconds = backend.now.since(begun).nanoseconds
      decisions.nanoseconds += nanoseconds
      switch result {
      case .success(let found):
        decisions.queue.end(work)
        for answers in found.read { readAnswers.keep(answers) }
        for (task, outcome) in zip(tasks, found.outcomes) {
          let decided = DecidedQuestion(
            question: task.question, explained: outcome, lanesRoot: root, milliseconds: now)
          keep(decided, task.reading)
          metrics.countDecision(
            on: task.question, microseconds: nanoseconds / 1_000 / UInt64(tasks.count))
          give(decided, task.reading.version)
        }
      case .failure(let fault): fail(work, fault)
      }
      startWorks()
    }
  }

  /// Gives an outcome to all who wait for it, if it is that of the present answers, else to those
  /// who came before these were looked at.
  private func give(_ decided: DecidedQuestion, _ version: OutcomeVersion) {
    let question = decided.question.question
    guard let asked = decisions.asked.removeValue(forKey: question) else { return }
    let isPresent = reading(of: question)?.version == version
    var complete: [OutcomeRequest] = []
    for (place, request) in asked.requests.enumerated() {
      guard request.missing.remove(question) != nil else { continue }
      if isPresent || place < asked.early {
        request.decided[question] = decided
      } else {
        ask(for: backend.summary(of: question) ?? decided.question, request)
      }
      if request.result != nil { complete.append(request) }
    }
    end(complete)
  }

  /// Has a work done again that may end better, and tells all who wait for another one.
  private func fail(_ work: DecisionQueue.Work, _ fault: ReadFault) {
    let mayEndBetter =
      switch fault {
      case .busy: false
      case .moved: backend.now.since(work.firstTry) < Self.retryTimeout
      case .failed, .notHeld: work.questions.count > 1
      }
    if mayEndBetter {
      decisions.queue.putBack(work)
      work.questions.forEach(release)
      return
    }
    decisions.queue.end(work)
    var failed: [OutcomeRequest] = []
    for question in work.questions {
      decisions.failedCount += 1
      for request in decisions.asked.removeValue(forKey: question)?.requests ?? []
      where request.missing.remove(question) != nil {
        request.problem = APIProblem(fault)
        failed.append(request)
      }
    }
    end(failed)
  }
}
