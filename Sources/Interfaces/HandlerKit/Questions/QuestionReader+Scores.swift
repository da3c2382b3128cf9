internal import ExecutionCore
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
package import SwarmQueries
package import SwarmState

/// The number of refused answers that the live tables count, by agent, as of a state of the ledger.
struct MiscountedAnswers {
  var counts: [AgentID: UInt32] = [:]
  var records = FinalRecords()
  var expiryHeight: UInt64 = 0

  /// Whether an agent has had no refusal since, and none has expired.
  func isCurrent(for agent: AgentID, in summary: FinalSummary) -> Bool {
    let refused = summary.records[agent].refused
    if refused == 0 { return true }
    return refused == records[agent].refused && expiryHeight == summary.retention.lastExpiryHeight
  }
}

/// Agents' scores, without the answers and the ground truths that the ledger has refused.
extension QuestionReader {
  /// Returns the scores of agents, in order.
  package func scores(of agents: [AgentID]) throws(APIProblem) -> Deferred<[Score]> {
    try miscountedAnswers(of: agents).map { miscounted in
      agents.map { score(of: $0, miscounted: miscounted[$0] ?? 0) }
    }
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

  private func score(of agent: AgentID, miscounted: UInt32) -> Score {
    let live = backend.lookUp { $0.score(agent) }
    // The ledger has the grades, but counts only the answers that it still holds in memory.
    let grades = backend.finalSummary.records.score(of: agent) ?? live
    let answers = live?.answersCounted ?? 0
    return Score(
      answersCounted: answers - min(miscounted, answers),
      resolvedAnswers: grades?.resolvedAnswers ?? 0, correct: grades?.correct ?? 0)
  }

  private func miscountedAnswers(of agents: [AgentID]) throws(APIProblem) -> Deferred<
    [AgentID: UInt32]
  > {
    let summary = backend.finalSummary
    let isCurrent = agents.allSatisfy { shared.miscountedAnswers.isCurrent(for: $0, in: summary) }
    guard shared.finality != nil, !isCurrent else { return .now(shared.miscountedAnswers.counts) }
    var miscounted = MiscountedAnswers(
      records: summary.records, expiryHeight: summary.retention.lastExpiryHeight)
    // The track records would keep the ledger's tables from being changed in place.
    miscounted.records.ledger = nil
    return try readFinal(.firstQuestionsWithRefusals()).then(compare).map { refusals in
      for (_, rows) in refusals.entries {
        for answer in rows.answers where !rows.replacedAgents.contains(answer.agent) {
          let isCounted = backend.lookUp { $0.summary(of: answer) }.isCounted
          if isCounted { miscounted.counts[answer.agent, default: 0] += 1 }
        }
      }
      shared.miscountedAnswers = miscounted
      return miscounted.counts
    }
  }
}
