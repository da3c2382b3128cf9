internal import Primitives
package import Records

/// The counts that only the ledger can keep for an agent, since they depend on the order of blocks.
package struct AgentHistory: Hashable, Sendable {
  /// The number of grades that are kept.
  package static let recentMax = 50

  /// The answers to resolved questions that were neither right nor wrong.
  package var ungraded: UInt64 = 0
  /// The answers that the ledger refused.
  package var refused: UInt64 = 0
  /// A set bit, followed by a bit for each recent grade, oldest first; 1 is right.
  package var recent: UInt64 = 1
  /// The block time of a write within an hour of the last; 0 in the hour after registration.
  package var activeMilliseconds: UInt64 = 0

  package init() {}

  package var recentCount: Int { 63 - recent.leadingZeroBitCount }
  package var recentCorrect: Int { recent.nonzeroBitCount - 1 }

  /// Counts an answer to a resolved question; `nil` is ungraded.
  package mutating func append(grade: Bool?) {
    guard let grade else { return ungraded += 1 }
    let marker: UInt64 = 1 << min(recentCount + 1, AgentHistory.recentMax)
    recent = marker | (recent << 1 | (grade ? 1 : 0)) & (marker - 1)
  }

  /// Takes back the latest such grade. The history does not know which question each is for.
  package mutating func remove(grade: Bool?) {
    guard let grade else { return ungraded -= min(ungraded, 1) }
    guard let position = (0..<recentCount).first(where: { (recent >> $0 & 1 == 1) == grade }) else {
      return
    }
    let later = recent & ((1 << position) - 1)
    recent = (recent >> (position + 1)) << position | later
  }
}

/// The history of each agent.
package struct AgentHistories: Sendable {
  /// The agent under which refusals that affect all agents are counted.
  package static let everyone = AgentID(high: 0, low: 0)

  private var histories = ChunkedMap<AgentID, AgentHistory>()

  package init() {}

  /// An agent's history.
  package subscript(agent: AgentID) -> AgentHistory {
    get { histories[agent] ?? AgentHistory() }
    set { histories[agent] = newValue }
  }
}
