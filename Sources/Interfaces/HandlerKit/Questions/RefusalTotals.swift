internal import ExecutionCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// A cache of how much the live tables' totals exceed the ledger's. It is built at its first use,
/// and then compares only the questions that have gained or lost a refusal.
struct RefusalTotals {
  /// The excess of one question.
  fileprivate struct Entry {
    var isRejected = false
    /// The refused answers in whose place the ledger has no other.
    var answers = 0
    /// The authors of those that the live tables count.
    var countedAgents: [AgentID] = []
  }

  private(set) var rejectedQuestions = 0
  private(set) var answers = 0
  private(set) var countedAnswers: [AgentID: Int] = [:]
  fileprivate var entries: [QuestionID: Entry] = [:]
  /// The position in the `RefusalLog` that it reflects; `nil` until it is built.
  fileprivate var position: Int?
  fileprivate var generation = 0

  /// Makes the next use compare all questions, as the ledger may have been replaced.
  mutating func invalidate() {
    position = nil
    generation += 1
  }

  fileprivate mutating func replace(_ question: QuestionID, with entry: Entry?) {
    if let old = entries[question] { add(old, times: -1) }
    if let entry { add(entry, times: 1) }
    entries[question] = entry
  }

  private mutating func add(_ entry: Entry, times sign: Int) {
    if entry.isRejected { rejectedQuestions += sign }
    answers += sign * entry.answers
    for agent in entry.countedAgents { countedAnswers[agent, default: 0] += sign }
  }
}

extension QuestionReader {
  /// The number of questions that one step of a refresh loads.
  private static let refreshBatchMax = 256

  /// Completes once `shared.refusalTotals` has all refusals that the ledger has now.
  func refreshTotals() throws(APIProblem) -> Deferred<Void> {
    followReinstatedAsks()
    return try refreshTotals(through: backend.finalSummary.refusals.position)
  }

  private func refreshTotals(through position: Int) throws(APIProblem) -> Deferred<Void> {
    guard shared.finality != nil else { return .now(()) }
    if let reflected = shared.refusalTotals.position, reflected >= position { return .now(()) }
    let refresh = shared.totalsRefresh.join { () throws(APIProblem) in try compareChangedQuestions()
    }
    return try refresh.then { () throws(APIProblem) in
      // A ledger that was opened meanwhile counts from zero.
      try refreshTotals(through: min(position, backend.finalSummary.refusals.position))
    }
  }

  private func compareChangedQuestions() throws(APIProblem) -> Deferred<Void> {
    let log = backend.finalSummary.refusals
    let position = log.position
    let generation = shared.refusalTotals.generation
    let changed: Deferred<[QuestionID]>
    if let recent = shared.refusalTotals.position.flatMap(log.changes) {
      changed = .now(recent)
    } else {
      let known = log.unindexedQuestions + shared.refusalTotals.entries.keys
      changed = try indexedQuestions(after: [], addingTo: known)
    }
    return try changed.then { ids throws(APIProblem) in
      try updateTotals(of: Set(ids).sorted()[...])
    }.map {
      if shared.refusalTotals.generation == generation { shared.refusalTotals.position = position }
    }
  }

  private func indexedQuestions(after key: [ColumnValue], addingTo found: [QuestionID])
    throws(APIProblem) -> Deferred<[QuestionID]>
  {
    try readFinal(.questionsWithRefusals(after: key)).then { page throws(APIProblem) in
      guard let next = page.next else { return .now(found + page.questions) }
      return try indexedQuestions(after: next, addingTo: found + page.questions)
    }
  }

  private func updateTotals(of ids: ArraySlice<QuestionID>) throws(APIProblem) -> Deferred<Void> {
    guard !ids.isEmpty else { return .now(()) }
    let batch = Array(ids.prefix(Self.refreshBatchMax))
    let comparison = try nextIteration.then { () throws(APIProblem) in try compare(batch) }
    return try comparison.then { refusals throws(APIProblem) in
      let compared = batch.prefix { $0 != refusals.firstSkipped }
      for id in compared {
        shared.refusalTotals.replace(id, with: refusals[id].flatMap(excess))
      }
      return try updateTotals(of: ids.dropFirst(compared.count))
    }
  }

  private func excess(of progress: QuestionProgress, _ rows: RefusedRows) -> RefusalTotals.Entry? {
    let lostCount = rows.lostAnswers.count
    guard progress.refusal != nil || lostCount > 0 else { return nil }
    return RefusalTotals.Entry(
      isRejected: progress.refusal != nil, answers: lostCount,
      countedAgents: miscountedAgents(in: rows))
  }
}
