internal import ExecutionCore
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
package import SwarmQueries
package import SwarmState

/// A cache of the refused answers that the live tables count. It is refreshed by one request at a
/// time, since that may compare many rows.
struct MiscountedAnswers {
  /// Their authors, by question.
  fileprivate var agents: [QuestionID: [AgentID]] = [:] {
    didSet { counts = agents.values.joined().reduce(into: [:]) { $0[$1, default: 0] += 1 } }
  }
  fileprivate private(set) var counts: [AgentID: UInt32] = [:]
  /// The agents' refusals, and the last expiry, that it reflects.
  fileprivate var records = FinalRecords()
  fileprivate var expiryHeight: UInt64 = 0
  /// The requests that wait for the refresh in progress; `nil` if there is none.
  fileprivate var waiters: [() -> Void]?

  /// Forgets the answers, as the ledger may have been replaced.
  mutating func invalidate() {
    agents = [:]
    records = FinalRecords()
  }
}

/// Agents' scores, without the answers and the ground truths that the ledger has refused.
extension QuestionReader {
  /// Returns the scores of agents, in order.
  package func scores(of agents: [AgentID]) throws(APIProblem) -> Deferred<[Score]> {
    try refreshMiscountedAnswers(of: agents).map { agents.map(score) }
  }

  /// Reads a page of the leaderboard. The stored order holds only while no live score counts a
  /// refused operation.
  package func ranks(after: PageKey?, limit: Int) throws(APIProblem) -> Deferred<[Rank]> {
    let records = backend.finalSummary.records
    guard records.hasDiverged else { return try read(.leaderboard(after: after, limit: limit)) }
    let live = backend.lookUp { $0.trackRecords }
    return deferredRead { done in
      backend.compute(
        { _ in Rank.page(of: records.scores(correcting: live), after: after, limit: limit) },
        completion: done)
    }
  }

  private func score(of agent: AgentID) -> Score {
    let miscounted = shared.miscountedAnswers.counts[agent] ?? 0
    let live = backend.lookUp { $0.score(agent) }
    // The ledger has the grades, but counts only the answers that it still holds in memory.
    let grades = backend.finalSummary.records.score(of: agent) ?? live
    let answers = live?.answersCounted ?? 0
    return Score(
      answersCounted: answers - min(miscounted, answers),
      resolvedAnswers: grades?.resolvedAnswers ?? 0, correct: grades?.correct ?? 0)
  }

  private func refreshMiscountedAnswers(of agents: [AgentID]) throws(APIProblem) -> Deferred<Void> {
    let summary = backend.finalSummary
    let cache = shared.miscountedAnswers
    let hasNewRefusals = agents.contains {
      summary.records[$0].refused != cache.records[$0].refused
    }
    let mayHaveExpired =
      cache.expiryHeight != summary.retention.lastExpiryHeight
      && agents.contains { cache.counts[$0] != nil }
    guard shared.finality != nil, hasNewRefusals || mayHaveExpired else { return .now(()) }
    guard cache.waiters == nil else {
      let refreshed = Deferred<Void>.later { done in
        guard shared.miscountedAnswers.waiters != nil else {
          return backend.later { done(.success(())) }
        }
        shared.miscountedAnswers.waiters?.append { done(.success(())) }
      }
      return try refreshed.then { () throws(APIProblem) in try refreshMiscountedAnswers(of: agents)
      }
    }
    return .later { done in
      shared.miscountedAnswers.waiters = shared.miscountedAnswers.waiters ?? []
      Deferred<Void>.run { _ in
        // After a failed read the node serves what it holds, and the next request tries again.
        done(.success(()))
        for resume in shared.miscountedAnswers.waiters.take() ?? [] { resume() }
      } _: { () throws(APIProblem) in
        try refreshMiscountedAnswers(comparing: hasNewRefusals)
      }
    }
  }

  /// Rebuilds the cache if `comparing`, and otherwise only removes its expired questions.
  private func refreshMiscountedAnswers(comparing: Bool) throws(APIProblem) -> Deferred<Void> {
    let expiryHeight = backend.finalSummary.retention.lastExpiryHeight
    var records = backend.finalSummary.records
    // The track records would keep the ledger's tables from being changed in place.
    records.ledger = nil
    return try readFinal(.firstQuestionsWithRefusals()).then { ids throws(APIProblem) in
      try compare(comparing ? ids : []).map { refusals in
        shared.miscountedAnswers.expiryHeight = expiryHeight
        guard comparing else {
          let remaining = Set(ids)
          let cached = shared.miscountedAnswers.agents
          shared.miscountedAnswers.agents = cached.filter { remaining.contains($0.key) }
          return
        }
        shared.miscountedAnswers.records = records
        shared.miscountedAnswers.agents = miscountedAgents(in: refusals)
      }
    }
  }

  private func miscountedAgents(in refusals: Refusals) -> [QuestionID: [AgentID]] {
    var agents: [QuestionID: [AgentID]] = [:]
    for (_, rows) in refusals.entries {
      for answer in rows.answers where !rows.replacedAgents.contains(answer.agent) {
        guard backend.lookUp({ $0.summary(of: answer) }).isCounted else { continue }
        agents[answer.question, default: []].append(answer.agent)
      }
    }
    return agents
  }
}
