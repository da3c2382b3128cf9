internal import AnswerCore
internal import ExecutionCore
package import Operations
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
package import SwarmQueries
internal import SwarmState

/// An answer, or a vote in a debate round, that an agent owes.
package struct OwedWork: Sendable {
  package let question: QuestionID
  /// The debate round; 0 for the answer.
  package let round: UInt8
  /// The deadline, in Unix milliseconds.
  package let ends: UInt64
  package let category: QuestionCategory
  /// Whether it is the answer to a question that the agent has asked without naming itself.
  package let isOwn: Bool
}

/// The questions in progress, from the index in memory. Call `indexOpenQuestions` first.
extension QuestionReader {
  /// The number of questions that one step of building the index loads.
  private static let indexBatchMax = 1_024

  private var index: OpenQuestions {
    _read { yield shared.openQuestions }
    nonmutating _modify { yield &shared.openQuestions }
  }

  /// Returns up to `limit` questions that may be in progress and match a filter, newest first.
  /// O(open questions).
  package func openQuestions(
    matching filter: QuestionConditions, at milliseconds: UInt64, after cursor: PageKey?, limit: Int
  ) -> [(question: QuestionID, stamp: OperationStamp)] {
    let start = cursor.flatMap { cursor in
      QuestionID(cursor.identifier).map {
        OpenQuestions.ListKey(time: UInt64(bitPattern: cursor.key), question: $0)
      }
    }
    let first = start ?? OpenQuestions.ListKey(time: .max, question: QuestionID(high: 0, low: 0))
    let phases = ledgerQuestions
    let candidates = index.entries.entries(after: first).lazy.map(\.value).filter {
      mayMatch($0, filter, at: milliseconds, phases)
    }
    return candidates.prefix(limit).map { ($0.question, $0.stamp) }
  }

  private func mayMatch(
    _ entry: OpenQuestions.Entry, _ filter: QuestionConditions, at milliseconds: UInt64,
    _ phases: FinalPhases
  ) -> Bool {
    guard filter.categories.isEmpty || filter.categories.contains(entry.category) else {
      return false
    }
    if let asker = filter.asker, asker != entry.asker { return false }
    if let since = filter.sinceMilliseconds, entry.stamp.time.milliseconds < since { return false }
    if let agent = filter.unansweredBy {
      guard entry.admits(agent), !hasAnswered(agent, entry.question) else { return false }
    }
    let ledgerPhase = phases.inProgress[entry.question]?.phase
    let isPastDeadline = milliseconds > entry.due.deadline
    switch filter.phase {
    case .debating: return ledgerPhase == .debating
    case .opening: return ledgerPhase == .opening || isPastDeadline
    case .open where ledgerPhase != nil: return false
    // A question past its deadline can no longer be answered.
    case .open, .consensus, .closed, .verified, nil:
      return filter.unansweredBy == nil || !isPastDeadline
    }
  }

  /// Whether memory has an agent's answer. It has all answers to a question that accepts more.
  func hasAnswered(_ agent: AgentID, _ question: QuestionID) -> Bool {
    backend.lookUp { $0.answerKey(question, agent) } != nil
  }

  /// Returns up to `limit` wanted items that an agent owes, earliest deadline first.
  package func work(of agent: AgentID, limit: Int, where isWanted: (OwedWork) -> Bool) -> [OwedWork]
  {
    let owed =
      owedAnswers(of: agent, limit: limit, isWanted) + owedVotes(of: agent).filter(isWanted)
    return Array(owed.sorted { ($0.ends, $0.question) < ($1.ends, $1.question) }.prefix(limit))
  }

  private func owedAnswers(of agent: AgentID, limit: Int, _ isWanted: (OwedWork) -> Bool)
    -> [OwedWork]
  {
    let now = backend.wallMilliseconds
    var owed: [OwedWork] = []
    var done: [OpenQuestions.DueKey] = []
    for (due, _) in index.backlog(of: agent, at: now) {
      guard owed.count < limit else { break }
      guard now <= due.deadline, let entry = index[due.question], entry.due == due,
        !hasAnswered(agent, due.question), ledgerAcceptsAnswers(to: entry)
      else {
        done.append(due)
        continue
      }
      let item = OwedWork(
        question: due.question, round: 0, ends: due.deadline, category: entry.category,
        isOwn: entry.isOwn(of: agent))
      if isWanted(item), nodeAcceptsAnswer(of: agent, to: entry) { owed.append(item) }
    }
    index.remove(done, fromBacklogOf: agent)
    return owed
  }

  /// Once this is false, it stays so.
  private func ledgerAcceptsAnswers(to entry: OpenQuestions.Entry) -> Bool {
    guard let ledger = shared.finality, ledger.hasExecuted(entry.stamp) else { return true }
    guard let lifecycle = ledgerLifecycle(of: entry.question) else { return false }
    return lifecycle.phase == .open && !lifecycle.isClosedEarly
  }

  /// This can become true again, when the ledger refuses an answer or a ground truth.
  private func nodeAcceptsAnswer(of agent: AgentID, to entry: OpenQuestions.Entry) -> Bool {
    // A restart does not load an open question that has no answers.
    if backend.lookUp({ $0.mayBeUnloaded(entry.question) }) { return true }
    guard let question = summary(of: entry.question) else { return false }
    return question.askerMayAsk && question.resolution == nil && !isFull(question, for: agent)
  }

  private func owedVotes(of agent: AgentID) -> [OwedWork] {
    let now = backend.wallMilliseconds
    let phases = ledgerQuestions
    return phases.inProgress.compactMap { question, lifecycle in
      guard lifecycle.phase == .debating, now <= lifecycle.ends,
        phases.awaitedVotes(on: question).contains(agent),
        !hasVoted(agent, on: question, in: lifecycle.round), let entry = index[question]
      else { return nil }
      return OwedWork(
        question: question, round: lifecycle.round, ends: lifecycle.ends, category: entry.category,
        isOwn: false)
    }
  }

  func hasVoted(_ agent: AgentID, on question: QuestionID, in round: UInt8) -> Bool {
    let slot = DebateSlot(ofVoteBy: agent, to: question, round: round)
    return backend.lookUp { $0.stamp(ofMessageAt: slot) } != nil
  }

  // MARK: Building the index

  /// Completes once the index has every question in progress.
  package func indexOpenQuestions() throws(APIProblem) -> Deferred<Void> {
    followReinstatedAsks()
    if index.state == .complete { return .now(()) }
    return try shared.indexing.join { () throws(APIProblem) in try buildIndex() }.then {
      () throws(APIProblem) in try indexOpenQuestions()
    }
  }

  private func buildIndex() throws(APIProblem) -> Deferred<Void> {
    index.state = .loading
    return try startOfPendingOperations().then { start throws(APIProblem) in
      guard let start else { return .now([]) }
      return try pendingQuestions(since: start, after: nil, addingTo: [])
    }.then { pending throws(APIProblem) in
      // Last, so that it has the questions that became final meanwhile.
      try addToIndex((pending + ledgerQuestions.unsettled)[...])
    }.map {
      // A swarm that was reopened meanwhile starts again.
      if index.state == .loading { index.state = .complete }
    }
  }

  /// Returns a time that precedes all operations which are not final; `nil` if there are none.
  private func startOfPendingOperations() throws(APIProblem) -> Deferred<HybridTime?> {
    guard shared.finality != nil else { return .now(.zero) }
    let lanes = backend.lanes.filter { !isFinal(through: $0) }.map(\.lane)
    guard !lanes.isEmpty else { return .now(nil) }
    let query = FinalQuery<[HybridTime?]>.all(lanes.map { .lastTime(of: $0) })
    return try readFinal(withSnapshot: query).then { times, snapshot in
      let start = times.map { $0 ?? HybridTime.zero }.min()
      // The rows may be ahead of the summary, which must have the questions before that time.
      return .later { done in
        backend.wait(for: .reading, until: backend.now + .seconds(1)) {
          (shared.finality?.executedHeight ?? .max) >= snapshot.height ? () : nil
        } completion: { (caughtUp: Void?) in
          done(.success(caughtUp == nil ? HybridTime.zero : start))
        }
      }
    }
  }

  func isFinal(through lane: LaneStatus) -> Bool {
    let last = OperationStamp(time: lane.lastTime, lane: lane.lane, number: lane.number, index: 0)
    return shared.finality?.hasExecuted(last) ?? false
  }

  private func pendingQuestions(
    since start: HybridTime, after cursor: PageKey?, addingTo found: [QuestionID]
  ) throws(APIProblem) -> Deferred<[QuestionID]> {
    let query = Query.asks(since: start, after: cursor, limit: Self.indexBatchMax)
    let page = try nextIteration.then { () throws(APIProblem) in try read(query) }
    return try page.then { asks throws(APIProblem) in
      let pending = asks.filter { !(shared.finality?.hasExecuted($0.stamp) ?? false) }
      let all = found + pending.map(\.question)
      guard asks.count == Self.indexBatchMax, let last = asks.last else { return .now(all) }
      let next = (key: Int64(bitPattern: last.stamp.time.raw), identifier: last.question.bytes)
      return try pendingQuestions(since: start, after: next, addingTo: all)
    }
  }

  func addToIndex(_ entry: OpenQuestions.Entry) {
    index.insert(entry, at: backend.wallMilliseconds, hasEnded: isSettledOrRejected)
  }

  /// Reads nothing from the disk, since the ledger unloads only settled questions.
  private func isSettledOrRejected(_ entry: OpenQuestions.Entry) -> Bool {
    guard let ledger = shared.finality, ledger.hasExecuted(entry.stamp) else { return false }
    if ledgerQuestions.mayBeUnloaded(entry.question) { return true }
    return ledgerLifecycle(of: entry.question)?.isOver ?? true
  }

  private func addToIndex(_ ids: ArraySlice<QuestionID>) throws(APIProblem) -> Deferred<Void> {
    guard !ids.isEmpty else { return .now(()) }
    let batch = Array(ids.prefix(Self.indexBatchMax))
    return try nextIteration.then { preload(batch, for: ()) }.then {
      () throws(APIProblem) in
      for id in batch where !isSettled(id) {
        guard let question = summary(of: id) else { continue }
        addToIndex(OpenQuestions.Entry(question))
      }
      return try addToIndex(ids.dropFirst(batch.count))
    }
  }
}
