internal import ExecutionCore
internal import Primitives
package import Records
package import ServiceKit
internal import SwarmBackend
package import SwarmQueries
package import SwarmState

/// Agents' scores, without the answers and the ground truths that the ledger has refused.
extension QuestionReader {
  /// Returns the scores of agents, in order.
  package func scores(of agents: [AgentID]) throws(APIProblem) -> Deferred<[Score]> {
    guard agents.contains(where: backend.finalSummary.records.hasDiverged) else {
      return .now(agents.map(score))
    }
    // After a failed read the node serves what it holds, and the next request tries again.
    let refresh = Deferred.attempt { () throws(APIProblem) in try refreshTotals() }
    return try refresh.map { _ in agents.map(score) }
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
    let miscounted = UInt32(clamping: shared.refusalTotals.countedAnswers[agent] ?? 0)
    let live = backend.lookUp { $0.score(agent) }
    // The ledger has the grades, but counts only the answers that it still holds in memory.
    let grades = backend.finalSummary.records.score(of: agent) ?? live
    let answers = live?.answersCounted ?? 0
    return Score(
      answersCounted: answers - min(miscounted, answers),
      resolvedAnswers: grades?.resolvedAnswers ?? 0, correct: grades?.correct ?? 0)
  }
}
