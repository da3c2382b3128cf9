internal import Histories
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// The agents that ask and answer a scenario's questions, and the readers of their outcomes.
///
/// These agents stay on their side of a partition until a call fails there, so that questions and
/// answers are written on every side.
final class QuestionClients: Sendable {
  private struct TrackedQuestion: Sendable {
    let id: String
    let askedAt: UInt64
    /// Whether more than one node may have written the ask.
    let isRetried: Bool
    var record: QuestionRecord
    /// Whether it is gone with the disk of the only node that had it, as `local` allows.
    var isLost = false

    var mayHaveRefusal: Bool { isRetried || !record.refused.isEmpty }
  }

  /// A question's state on one node.
  private enum Status {
    /// The node is down, or lacks the question.
    case unavailable
    case unsettled
    case settled
  }

  /// The maximum number of concurrently open questions; each has a thread.
  private static let concurrencyMax = 256
  /// The category of the questions, which keeps those of other clients out of the lists of work.
  private static let category = "predictive"
  /// The longest wait of one request, which delays the end of the run.
  private static let waitMillisecondsMax = 1_000
  /// The most items that a request for work can leave out.
  private static let exceptionsMax = 200
  /// The statuses of a node that lacks the agent or the question, or whose deadline has passed.
  private static let declinedStatuses = [401, 404, 409]

  private let clients: ScenarioClients
  private let questions = Monitor<[TrackedQuestion]>([])

  init(_ clients: ScenarioClients) { self.clients = clients }

  /// The questions that were asked. After `finish`, it omits those whose loss was allowed.
  var records: [QuestionRecord] { questions.value.filter { !$0.isLost }.map(\.record) }

  /// The ids of the settled questions. After `finish`, those that may have a refusal come first.
  var settledIDs: [String] {
    let settled = questions.value.filter { $0.record.settlement != nil }
    return (settled.filter(\.mayHaveRefusal) + settled.filter { !$0.mayHaveRefusal }).map(\.id)
  }

  /// Asks questions on the `load` threads from `start`, and polls for settlements on the `pollers`
  /// threads.
  func start(at start: UInt64, load: ThreadGroup, pollers: ThreadGroup) {
    guard clients.scenario.questions != nil else { return }
    load.start { [self] in
      var threads: [WorkerThread] = []
      for number in 0... {
        guard let plan = clients.scenario.plannedQuestion(number),
          load.wait(until: start + plan.at.nanoseconds)
        else { break }
        if threads.count == Self.concurrencyMax { threads.removeFirst().join() }
        threads.append(WorkerThread { [self] in run(plan, number, load) })
      }
      for thread in threads { thread.join() }
    }
    for node in clients.target.ids.indices { pollers.start { self.watch(node, pollers) } }
  }

  /// Waits until the questions have settled on `nodes`, which must agree, and reads which answers
  /// count.
  func finish(at nodes: [Int], lastDataLoss: UInt64, _ signals: SignalWaiter) throws {
    let readers = nodes.map {
      clients.target.client($0, .untilConfirmed(attemptTimeoutMilliseconds: 5_000))
    }
    let end = SystemClock.milliseconds + DrillCheck.timeoutMilliseconds
    for (index, question) in questions.value.enumerated() {
      // It was asked at `local`.
      if question.askedAt < lastDataLoss,
        readers.allSatisfy({ read(index, by: $0) == .unavailable })
      {
        questions.update { $0[index].isLost = $0[index].record.settlement == nil }
        continue
      }
      for (node, reader) in zip(nodes, readers) {
        let isSettled = try signals.wait(milliseconds: end - SystemClock.milliseconds) {
          read(index, by: reader) == .settled
        }
        if !isSettled {
          recordViolation("question \(question.id) is not settled on node \(node + 1)")
        }
      }
      guard questions.read({ $0[index].record.settlement != nil }), let reader = readers.first
      else {
        continue
      }
      for answer in try reader.get("/v1/questions/\(question.id)/answers")["answers"]?.array ?? [] {
        guard let agent = clients.answerers.firstIndex(where: { $0.id == answer["agent"]?.string })
        else { continue }
        questions.update {
          $0[index].record.answers[agent].isWritten = true
          $0[index].record.answers[agent].isCounted =
            answer["counted"] == .bool(true) && answer["refused"] != .bool(true)
        }
      }
    }
  }

  private func run(_ plan: PlannedQuestion, _ number: Int, _ threads: ThreadGroup) {
    guard let (id, call, isRetried) = ask(plan, number, threads) else { return }
    // The node's deadline is later, so an answer that is on time here is also on time there.
    let deadline = call + plan.window.nanoseconds
    let index = questions.update {
      $0.append(
        TrackedQuestion(
          id: id, askedAt: call, isRetried: isRetried,
          record: QuestionRecord(deadline: deadline, answerCount: plan.answers.count)))
      return $0.count - 1
    }
    let helpers = ThreadGroup()
    defer { helpers.join() }
    for (agent, answer) in plan.answers.enumerated() {
      helpers.start { [self] in
        let due = call + answer.after.nanoseconds
        guard submit(answer, to: id, as: clients.answerers[agent], at: due, threads) else { return }
        let isTimely = SystemClock.nanoseconds <= deadline
        questions.update {
          $0[index].record.answers[agent].isWritten = true
          $0[index].record.answers[agent].isTimely = isTimely
        }
      }
    }
    guard threads.wait(until: deadline + PlannedQuestion.observationDelay.nanoseconds) else {
      return
    }
    for node in plan.nodes {
      read(index, by: clients.target.client(node, clients.target.polling))
    }
  }

  /// Asks at the first running node that knows the asker. Returns the question's id and the time of
  /// the first request.
  private func ask(
    _ plan: PlannedQuestion, _ number: Int, _ threads: ThreadGroup
  ) -> (id: String, call: UInt64, isRetried: Bool)? {
    let text = "Does question \(number + 1) of the drill settle?"
    let body: JSONValue = [
      "text": .string(text), "type": "boolean", "category": .string(Self.category),
      "mode": clients.scenario.questions?.answers == .hidden ? "bft" : "hybrid",
      "minimumAnswers": .number(plan.answers.count),
      "deadlineSeconds": .fixedPoint(Int64(plan.window.nanoseconds / 1_000_000), scale: 3),
    ]
    let key = APIClient.freshKey()
    let start = SystemClock.nanoseconds
    for node in plan.nodes {
      let call = agent(clients.answerers[plan.answers.count], at: node, threads).send(
        "POST", clients.path("/v1/questions", at: .local), body, key: key, policy: clients.policy)
      if call.hasUnknownAttempt { clients.log.update { _ = $0.retriedQuestions.insert(text) } }
      if Self.isDeclined(call) { continue }
      let reply = clients.log.update { $0.record(call, .local) }
      let isRetried = clients.log.read { $0.retriedQuestions.contains(text) }
      return reply?["id"]?.string.map { ($0, start, isRetried) }
    }
    return nil
  }

  /// Answers at `due`, through the first running node that lists the question as work. Returns
  /// whether the answer was acknowledged.
  private func submit(
    _ answer: PlannedQuestion.Answer, to id: String, as answerer: DrillAgent, at due: UInt64,
    _ threads: ThreadGroup
  ) -> Bool {
    for node in answer.nodes {
      let agent = agent(answerer, at: node, threads)
      guard findsWork(id, by: agent, until: due) else { continue }
      guard threads.wait(until: due) else { return false }
      let call = agent.send(
        "POST", clients.path("/v1/questions/\(id)/answers", at: .quorum),
        ["value": .string(answer.value)], policy: clients.policy)
      guard Self.isDeclined(call) else {
        return clients.log.update { $0.record(call, .quorum) } != nil
      }
      // An answer that may be stored on another side still shows as a call that failed.
      guard call.hasUnknownAttempt else { continue }
      let attempt = WriteAttempt(
        tier: .quorum, call: call.start, returned: call.end, outcome: .unknown)
      clients.log.update { $0.attempts.append(attempt) }
      return false
    }
    return false
  }

  /// Waits until an agent's list of work has a question, at most until `due`. It is also true if
  /// the list cannot tell, so that the answer itself finds out.
  private func findsWork(_ id: String, by agent: ScenarioAgent, until due: UInt64) -> Bool {
    var exceptions: [String] = []
    while exceptions.count <= Self.exceptionsMax {
      let remaining = Int((due - min(due, SystemClock.nanoseconds)) / 1_000_000)
      let wait = min(remaining, Self.waitMillisecondsMax)
      var path = "/v1/agents/me/work?categories=\(Self.category)&limit=100&waitMilliseconds=\(wait)"
      if !exceptions.isEmpty { path += "&except=" + exceptions.joined(separator: ",") }
      let call = agent.send(
        "GET", path,
        policy: ScenarioAgent.policy(nodeTimeoutMilliseconds: 0, waitMilliseconds: wait))
      if Self.isDeclined(call) || ScenarioLog.isUnavailable(call) { return false }
      // A response without a list is reported below.
      let reply = call.response.flatMap { try? JSONValue.parse($0.body) }
      guard let items = reply?["work"]?.array else {
        recordViolation("the list of work returned \(call.summary)")
        return false
      }
      if items.contains(where: { $0["question"]?["id"]?.string == id }) { return true }
      if items.isEmpty, wait == remaining { return false }
      exceptions += items.map { APIClient.escaped($0["id"]?.string ?? "") }
    }
    return true
  }

  private func agent(_ agent: DrillAgent, at node: Int, _ threads: ThreadGroup) -> ScenarioAgent {
    ScenarioAgent(at: node, token: agent.token, prefersQuorum: false, of: clients, threads)
  }

  private static func isDeclined(_ call: AgentCall) -> Bool {
    guard let response = call.response else { return false }
    return declinedStatuses.contains(response.status)
  }

  /// Waits at one node for the settlement of the oldest questions that are due.
  private func watch(_ node: Int, _ threads: ThreadGroup) {
    let wait = Self.waitMillisecondsMax
    let reader = clients.target.client(
      node, .probe(milliseconds: wait + clients.target.polling.attemptTimeoutMilliseconds))
    while threads.wait(until: SystemClock.nanoseconds + 100_000_000) {
      let snapshot = questions.value
      let now = SystemClock.nanoseconds
      for index in snapshot.indices
      where snapshot[index].record.settlement == nil && snapshot[index].record.deadline < now {
        let status = read(index, by: reader, waitMilliseconds: wait)
        if status == .unsettled || threads.isCancelled { break }
      }
    }
  }

  /// Records a node's outcome, if it has one. A read that waits records only a settled one.
  @discardableResult
  private func read(_ index: Int, by reader: APIClient, waitMilliseconds: Int = 0) -> Status {
    let id = questions.read { $0[index].id }
    let path = "/v1/questions/\(id)/consensus?waitMilliseconds=\(waitMilliseconds)"
    // A node that is down or lacks the question shows no outcome.
    guard let reply = try? reader.get(path) else { return .unavailable }
    let view = DefaultsHistory.View(of: id, .rest, in: reply)
    if view.isPremature { recordViolation("question \(id) looked final before it was settled") }
    guard view.isSettled else {
      // Hidden answers have no leader until they are revealed.
      let isHidden = clients.scenario.questions?.answers == .hidden
      guard waitMilliseconds == 0, !isHidden else { return .unsettled }
      let leader = reply["winner"]?.string ?? QuestionRecord.noWinner
      questions.update {
        if !$0[index].record.tentativeOutcomes.contains(leader) {
          $0[index].record.tentativeOutcomes.append(leader)
        }
      }
      return .unsettled
    }
    let outcome = view.answer ?? QuestionRecord.noWinner
    let settlement = questions.update {
      let settlement =
        $0[index].record.settlement ?? (outcome: outcome, at: SystemClock.nanoseconds)
      $0[index].record.settlement = settlement
      return settlement.outcome
    }
    if settlement != outcome {
      recordViolation("question \(id) settled as both '\(settlement)' and '\(outcome)'")
    }
    return .settled
  }

  private func recordViolation(_ text: String) { clients.log.update { $0.unexpected.append(text) } }
}
