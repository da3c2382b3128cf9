internal import Histories
internal import JSONText
internal import LoadKit
internal import Platform
internal import Primitives
internal import ProgramKit
internal import ScenarioLanguage

/// The agents that ask and answer a scenario's questions, and the readers of their outcomes.
final class QuestionClients: Sendable {
  private struct TrackedQuestion: Sendable {
    let id: String
    let askedAt: UInt64
    var record: QuestionRecord
  }

  /// A question's state on one node.
  private enum Status {
    /// The node is down, or lacks the question.
    case unavailable
    case unsettled
    case settled
  }

  /// The maximum number of concurrently open questions; each has a thread.
  private static let concurrencyMax: UInt64 = 256

  private let clients: ScenarioClients
  private let questions = Monitor<[TrackedQuestion]>([])

  init(_ clients: ScenarioClients) { self.clients = clients }

  var records: [QuestionRecord] { questions.value.map(\.record) }

  /// The ids of the settled questions. After `finish`, those with a refused answer come first.
  var settledIDs: [String] {
    let settled = questions.value.filter { $0.record.settlement != nil }
    let withRefusals = settled.filter { !$0.record.refused.isEmpty }
    let others = settled.filter(\.record.refused.isEmpty)
    return (withRefusals + others).map(\.id)
  }

  /// Asks questions on the `load` threads from `start`, and polls for settlements on the `pollers`
  /// threads.
  func start(at start: UInt64, load: ThreadGroup, pollers: ThreadGroup) {
    guard let (period, window, _) = clients.scenario.questions else { return }
    let lifetime = window.nanoseconds + 2 * clients.scenario.clients.timeout.nanoseconds
    let count = Int(min(lifetime / period.nanoseconds + 1, Self.concurrencyMax))
    for offset in 0..<count {
      load.start { [self] in
        for number in stride(from: offset, to: .max, by: count) {
          guard let plan = clients.scenario.plannedQuestion(number),
            load.wait(until: start + plan.at.nanoseconds)
          else { return }
          run(plan, number, load)
        }
      }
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
    let body: JSONValue = [
      "text": .string("Does question \(number + 1) of the drill settle?"), "type": "boolean",
      "mode": clients.scenario.questions?.answers == .hidden ? "bft" : "hybrid",
      "minimumAnswers": .number(plan.answers.count),
      "deadlineSeconds": .fixedPoint(Int64(plan.window.nanoseconds / 1_000_000), scale: 3),
    ]
    guard
      let (reply, call) = post(
        "/v1/questions", body, .local, as: clients.answerers[plan.answers.count], plan.nodes),
      let id = reply["id"]?.string
    else { return }
    // The node's deadline is later, so an answer that is on time here is also on time there.
    let deadline = call + plan.window.nanoseconds
    let index = questions.update {
      $0.append(
        TrackedQuestion(
          id: id, askedAt: call,
          record: QuestionRecord(deadline: deadline, answerCount: plan.answers.count)))
      return $0.count - 1
    }
    let helpers = ThreadGroup()
    defer { helpers.join() }
    for (agent, answer) in plan.answers.enumerated()
    where threads.wait(until: call + answer.after.nanoseconds) {
      helpers.start { [self] in
        guard
          post(
            "/v1/questions/\(id)/answers", ["value": .string(answer.value)], .quorum,
            as: clients.answerers[agent], answer.nodes) != nil
        else { return }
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

  /// Writes to the first running node that has the question. Returns the acknowledgement and the
  /// time of the request.
  private func post(
    _ path: String, _ body: JSONValue, _ tier: WriteTier, as agent: DrillAgent, _ nodes: [Int]
  ) -> (reply: JSONValue, call: UInt64)? {
    let request = clients.request("POST", path, body, tier, token: agent.token)
    for node in nodes {
      let call = SystemClock.nanoseconds
      do {
        let response = try NodeConnection(to: node, of: clients.target).send(
          request, timeoutMilliseconds: clients.timeoutMilliseconds + 500)
        // A node with a new disk may not have the agent yet; 409 means that the deadline has
        // passed.
        if [401, 404, 409, 421].contains(response.status) { continue }
        let reply = clients.log.update {
          $0.record(.response(response), tier, call: call, node: node)
        }
        return reply.map { ($0, call) }
      } catch {
        if error == .unreachable { continue }
        clients.log.update { _ = $0.record(.unknown, tier, call: call, node: node) }
        return nil
      }
    }
    return nil
  }

  /// Polls one node for the oldest questions that are due.
  private func watch(_ node: Int, _ threads: ThreadGroup) {
    let reader = clients.target.client(node, clients.target.polling)
    while threads.wait(until: SystemClock.nanoseconds + 100_000_000) {
      let snapshot = questions.value
      let now = SystemClock.nanoseconds
      for index in snapshot.indices
      where snapshot[index].record.settlement == nil && snapshot[index].record.deadline < now {
        if read(index, by: reader, recordsTentative: false) == .unsettled || threads.isCancelled {
          break
        }
      }
    }
  }

  /// Records a node's outcome, if it has one.
  @discardableResult
  private func read(_ index: Int, by reader: APIClient, recordsTentative: Bool = true) -> Status {
    let id = questions.read { $0[index].id }
    // A node that is down or lacks the question shows no outcome.
    guard let reply = try? reader.get("/v1/questions/\(id)/consensus") else { return .unavailable }
    let outcome =
      reply["phase"] == "CONSENSUS" ? reply["winner"]?.string ?? "" : QuestionRecord.noWinner
    guard reply["settled"] == .bool(true) else {
      guard recordsTentative, reply["phase"] == "CONSENSUS" || reply["phase"] == "CLOSED" else {
        return .unsettled
      }
      questions.update {
        if !$0[index].record.tentativeOutcomes.contains(outcome) {
          $0[index].record.tentativeOutcomes.append(outcome)
        }
      }
      return .unsettled
    }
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
