internal import Records
internal import AnswerCore
internal import ExecutionCore
internal import HandlerKit
internal import Operations
internal import Primitives
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

extension Endpoint<AgentHandler> {
  static let statistics: [Endpoint] = [
    Endpoint(
      "getAgentStatistics",
      .init(.get, "/v1/agents/{agentId}/statistics", sdk: "agents.statistics"),
      "Returns an agent's track record, recent accuracy and last activity.",
      policy: .read(of: .swarm), problems: [.notFound, .overloaded, .storageFailed],
      AgentHandler.getStatistics)
  ]
}

/// An agent's track record.
struct RecordView {
  fileprivate let score: Score
  fileprivate let history: AgentHistory

  init(of agent: AgentID, _ score: Score, _ backend: any TableBackend) {
    self.score = score
    history = backend.finalSummary.records[agent]
  }

  static let counts: [Property<RecordView>] = [
    Property("answersCounted", note: "The number of the agent's answers that count.") {
      $0.score.answersCounted
    },
    Property("resolvedAnswers", note: "The number of answers that were graded right or wrong.") {
      $0.score.resolvedAnswers
    },
    Property("correct", note: "The number of resolved answers that were correct.") {
      $0.score.correct
    },
  ]

  /// The fields of `score`.
  static let scoreFields: [Property<RecordView>] =
    counts + [
      Property(optional: "ungraded", note: "The number of answers that were neither, if any.") {
        $0.history.ungraded > 0 ? $0.history.ungraded : nil
      }
    ]

  static let ratios: [Property<RecordView>] = [
    Property("accuracy", note: "The fraction of graded answers that were correct; 0 without any.") {
      Millionths($0.score.correct, of: $0.score.resolvedAnswers) ?? Millionths(0)
    },
    Property("reputation", note: "The lower bound on accuracy by which the leaderboard ranks.") {
      Millionths(
        Int64(
          AccuracyBound.millionths(correct: $0.score.correct, resolved: $0.score.resolvedAnswers)))
    },
  ]
}

private struct AgentStatistics: DescribedObject {
  let record: RecordView
  let activeMilliseconds: UInt64

  static var title: String? { "AgentStatistics" }

  static let properties: [Property<AgentStatistics>] = [
    Property(all: RecordView.counts + RecordView.ratios) { $0.record },
    Property("ungraded", note: "The number of answers that were neither right nor wrong.") {
      $0.record.history.ungraded
    },
    Property("refused", note: "The number of answers that the ledger rejected.") {
      $0.record.history.refused
    },
    Property("recentAnswers", note: "The number of latest grades in recentAccuracy, at most 50.") {
      $0.record.history.recentCount
    },
    Property("recentAccuracy", note: "The fraction of those that were correct; null without any.") {
      Millionths($0.record.history.recentCorrect, of: $0.record.history.recentCount)
    },
    Property(
      "lastActiveAt",
      note: "The last write: exact for recent questions and answers, otherwise within an hour."
    ) { Timestamp($0.activeMilliseconds) },
  ]
}

extension AgentHandler {
  fileprivate func getStatistics() throws(APIProblem) -> Deferred<AgentStatistics> {
    let agent = try requireAgent(try context.agentID())
    return try read(.lastActivity(of: agent.agent)).map { times in
      let record = RecordView(of: agent.agent, questions.score(of: agent.agent), backend)
      return AgentStatistics(
        record: record,
        activeMilliseconds: max(
          times.first ?? 0, record.history.activeMilliseconds, agent.stamp.time.milliseconds))
    }
  }
}
