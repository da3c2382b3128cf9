internal import AnswerCore
package import ExecutionCore
internal import Operations
package import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
internal import SwarmState

/// The requests that wait for work or for an outcome, by their subject. An operation wakes only
/// those that it concerns, and each then checks its own condition.
struct QuestionWaits {
  fileprivate var byAgent: [AgentID: [WaitID<Void>]] = [:]
  fileprivate var byQuestion: [QuestionID: [WaitID<Void>]] = [:]
  /// The awaited questions that are not final yet. The ledger rejects one without an event.
  fileprivate var unconfirmed: Set<QuestionID> = []
}

extension QuestionReader {
  /// The time for which a demand for a block holds a place among the waiting writes.
  private static let demandMilliseconds = 1_000

  // MARK: Waiting

  /// Completes when an agent may have new work, at the deadline, or when the node stops serving.
  package func waitForWork(of agent: AgentID, until deadline: Instant) -> Deferred<Void> {
    wait(in: \.byAgent, for: agent, until: deadline)
  }

  /// Completes when a question has ended for good, at the deadline, or when the node stops serving.
  package func waitForEnd(of id: QuestionID, until deadline: Instant) throws(APIProblem)
    -> Deferred<Void>
  {
    guard shared.isServing, backend.now < deadline, let question = summary(of: id),
      !hasEnded(question)
    else { return .now(()) }
    var end = deadline
    if !shared.isFinalizing {
      // No event announces the deadline.
      let now = backend.wallMilliseconds
      let left = question.deadlineMilliseconds + 1 - min(now, question.deadlineMilliseconds)
      if now <= question.deadlineMilliseconds { end = min(end, backend.now + .milliseconds(left)) }
    } else if ledgerLifecycle(of: id) == nil {
      shared.questionWaits.unconfirmed.insert(id)
    }
    if mayAdvance(question) {
      demandBlock(for: backend.lanes.filter { !isFinal(through: $0) }.map { ($0.lane, $0.number) })
    }
    return try wait(in: \.byQuestion, for: id, until: end).then { () throws(APIProblem) in
      try waitForEnd(of: id, until: deadline)
    }
  }

  private func hasEnded(_ question: QuestionSummary) -> Bool {
    if isSettled(question.question) || isMissingFromLedger(question) { return true }
    guard !shared.isFinalizing else { return false }
    let now = backend.wallMilliseconds
    return (finalLifecycle(of: question, at: now) ?? question.lifecycle(at: now, outcome: nil))
      .isOver
  }

  private func wait<Subject>(
    in table: WritableKeyPath<QuestionWaits, [Subject: [WaitID<Void>]]>, for subject: Subject,
    until deadline: Instant
  ) -> Deferred<Void> {
    .later { [shared] done in
      var own: WaitID<Void>?
      let wait = shared.backend.requestWaits.begin(.question, until: deadline, onTimeout: ()) {
        if let others = shared.questionWaits[keyPath: table][subject] {
          let rest = others.filter { $0.number != own?.number }
          shared.questionWaits[keyPath: table][subject] = rest.isEmpty ? nil : rest
        }
        done(.success(()))
      }
      own = wait
      shared.questionWaits[keyPath: table][subject, default: []].append(wait)
    }
  }

  // MARK: Waking

  /// Takes note of operations that have become durable.
  package func observe(_ bundle: SignedBundle) {
    let isIndexing = shared.openQuestions.state != .unused
    guard isIndexing || !shared.questionWaits.byQuestion.isEmpty else { return }
    var needsBlock = false
    for (offset, bytes) in bundle.payloads.enumerated() {
      guard let (action, id) = SwarmOperation.peekAction(of: bytes) else { continue }
      if action == .ask {
        if isIndexing { observeAsk(id, bytes, at: bundle.stamp(ofOperation: offset)) }
      } else if shared.questionWaits.byQuestion[id] != nil {
        if action == .resolve, !shared.isFinalizing { wake(waitersOn: id) }
        needsBlock = needsBlock || summary(of: id).map(mayAdvance) ?? false
      }
    }
    if needsBlock { demandBlock(for: [(bundle.header.lane, bundle.header.number)]) }
  }

  private func observeAsk(_ id: QuestionID, _ bytes: [UInt8], at stamp: OperationStamp) {
    let entry: OpenQuestions.Entry
    if let question = posted(id) {
      entry = OpenQuestions.Entry(question)
    } else if case .ask(let posting)? = SwarmOperation.validated(bytes) {
      // The live tables postpone it until this node has seen its protocol version activated.
      entry = OpenQuestions.Entry(posting, at: stamp)
    } else {
      return
    }
    // A retry at another node may arrive after the question has ended.
    if let ledger = shared.finality, ledger.hasExecuted(entry.stamp), isSettled(id) { return }
    shared.openQuestions.insert(entry, at: backend.wallMilliseconds)
    let agents = entry.admittedAgents
    wake(agents.isEmpty ? waitingAgents.filter(entry.isMeant) : agents)
  }

  /// Takes note of the events of executed blocks.
  package func observe(_ events: [FinalEvent]) {
    for event in events {
      switch event.kind {
      case .closed(let id, _, _):
        shared.openQuestions.remove(id)
        wake(waitersOn: id)
      case .debate(let id, _, _):
        let voters = ledgerQuestions.awaitedVotes(on: id)
        let hasFewerVoters = voters.count < shared.questionWaits.byAgent.count
        wake(hasFewerVoters ? voters.map(\.key) : waitingAgents.filter(voters.contains))
      case .block, .reached, .record: break
      }
    }
    for id in shared.questionWaits.unconfirmed.sorted() {
      let isAwaited = shared.questionWaits.byQuestion[id] != nil
      if isAwaited, let question = posted(id) {
        guard let ledger = shared.finality, ledger.hasExecuted(question.stamp) else { continue }
        if isMissingFromLedger(question) { wake(waitersOn: id) }
      }
      shared.questionWaits.unconfirmed.remove(id)
    }
  }

  /// In ascending order, so that a simulation is repeatable.
  private var waitingAgents: [AgentID] { shared.questionWaits.byAgent.keys.sorted() }

  private func wake(_ agents: [AgentID]) {
    end(agents.flatMap { shared.questionWaits.byAgent.removeValue(forKey: $0) ?? [] })
  }

  private func wake(waitersOn id: QuestionID) {
    end(shared.questionWaits.byQuestion.removeValue(forKey: id) ?? [])
  }

  /// Ends waits outside the caller's turn, which may still be applying what they will read.
  private func end(_ waits: [WaitID<Void>]) {
    guard !waits.isEmpty else { return }
    backend.later {
      backend.forEachInBatches(waits[...]) { backend.requestWaits.end($0, with: ()) }
    }
  }

  // MARK: Demand

  /// Whether this node holds operations that may end a question's phase once they are final.
  private func mayAdvance(_ question: QuestionSummary) -> Bool {
    if question.resolution != nil { return true }
    guard let terms = question.terms, terms.endsByAnswers else { return false }
    let id = question.question
    guard let debate = ledgerQuestions.inProgress[id], debate.phase == .debating else {
      let mayHaveQuorum = terms.mode == .dpor && question.hasEnoughAnswers
      return mayHaveQuorum || isFull(question) || question.haveRespondentsAnswered
    }
    let voters = ledgerQuestions.awaitedVotes(on: id)
    return terms.hasAnswerLimit && voters.allSatisfy { hasVoted($0.key, on: id, in: debate.round) }
  }

  /// Makes the validators finalize bundles now. They delay those for which no client waits.
  private func demandBlock(for bundles: [(lane: LaneID, number: UInt64)]) {
    guard shared.isFinalizing, !bundles.isEmpty else { return }
    let operations = bundles.map {
      OperationID(bundle: LanePosition(lane: $0.lane, number: $0.number), index: 0)
    }
    // The caller may be performing the effects of a step, which must not begin another.
    backend.later {
      backend.wait(for: operations, level: .final, deadlineMilliseconds: Self.demandMilliseconds) {
        _ in
      }
    }
  }
}
