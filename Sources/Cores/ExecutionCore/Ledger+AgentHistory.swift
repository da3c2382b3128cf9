internal import AnswerCore
internal import Operations
internal import Primitives
package import Records
internal import SwarmState

/// Per-agent grade and activity counters.
extension Ledger {
  /// See `AgentHistory`.
  package static let historySchema = TableSchema(
    number: 142, name: "agent_history",
    columns: [
      .init("agent", .bytes), .init("ungraded", .integer), .init("refused", .integer),
      .init("recent", .integer), .init("active", .integer),
    ],
    keyColumnCount: 1, residency: .resident, lifetime: .state)

  /// The precision of `AgentHistory.activeMilliseconds`, which keeps most blocks from writing it.
  private static let activityMilliseconds: UInt64 = 3_600_000

  mutating func recordGrades(_ answers: [JudgedAnswer], by resolver: AgentID) {
    for answer in answers where answer.isCounted && answer.agent != resolver {
      updateHistory(of: answer.agent) { $0.append(grade: answer.isCorrect) }
    }
  }

  mutating func recordActivity(of agent: AgentID) {
    let now = timestamp
    let last = summary.records[agent].activeMilliseconds
    guard now >= last + Ledger.activityMilliseconds,
      let registration = tables.agent(agent)?.stamp.time,
      now >= registration.milliseconds + Ledger.activityMilliseconds
    else { return }
    updateHistory(of: agent) { $0.activeMilliseconds = now }
  }

  /// Counts a refused answer for its agent, and a rival ground truth for all.
  mutating func countRefusal(of operation: SwarmOperation, at stamp: OperationStamp) {
    switch operation {
    case .answer, .commit, .reveal:
      guard let agent = operation.author, accountIndexes[agent] != nil else { return }
      // The live tables also keep the earlier of two answers, as after a retry at another node.
      // Only an open question's answers are resident on every node.
      if case .answer(let posting) = operation, let index = questionIndexes[posting.question],
        !questions[index].lifecycle.isOver,
        let accepted = tables.answer(posting.question, agent), accepted.stamp.time < stamp.time
      {
        return
      }
      updateHistory(of: agent) { $0.refused += 1 }
    case .resolve(let resolution):
      let isRival =
        authorize(resolution.resolver, .resolve) == .accepted
        && question(resolution.question)?.phase == .verified
      guard isRival || resolution.correction != nil else { return }
      updateHistory(of: AgentHistories.everyone) { $0.refused += 1 }
    // open set: no other operation is graded.
    default: break
    }
  }

  mutating func updateHistory(of agent: AgentID, _ change: (inout AgentHistory) -> Void) {
    guard keepsAgentHistory else { return }
    var history = summary.records[agent]
    change(&history)
    summary.records[agent] = history
    summary.markChanged()
    let numbers = [history.ungraded, history.refused, history.recent, history.activeMilliseconds]
    put(Row(Ledger.historySchema, [.bytes(agent.bytes)] + numbers.map { .integer(Int64($0)) }))
  }

  mutating func restoreHistory(_ columns: FinalColumns) throws(RestoreError) {
    try columns.expect(Ledger.historySchema)
    var history = AgentHistory()
    history.ungraded = UInt64(try columns.count(1))
    history.refused = UInt64(try columns.count(2))
    history.recent = UInt64(try columns.count(3))
    history.activeMilliseconds = UInt64(try columns.count(4))
    guard (0...AgentHistory.recentMax).contains(history.recentCount) else {
      throw columns.badValue(3)
    }
    summary.records[try columns.identifier(0)] = history
  }
}
