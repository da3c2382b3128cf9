package import Records
internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives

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

/// A snapshot of all scores and accuracy statistics, which shares storage with its tables.
package struct TrackRecords: Sendable {
  fileprivate let agents: ChunkedList<AgentEntry>
  fileprivate let agentIndexes: ShardedDictionary<AgentID, UInt32>
  fileprivate let statistics: AccuracyStatistics
  fileprivate let listIndexes: ShardedDictionary<ChoiceListID, UInt32>
  fileprivate let revision: Int
}

extension LiveTables {
  package var trackRecords: TrackRecords {
    TrackRecords(
      agents: agents, agentIndexes: indexes.agents, statistics: statistics,
      listIndexes: indexes.choiceLists, revision: revisions.records)
  }
}

/// The ledger's view of the agents, which reads overlay on the live tables.
///
/// The live tables count operations that the ledger refuses. An agent whose live record may include
/// one is read from the ledger instead. All others stay live, so they do not wait for finality.
package struct FinalRecords: Sendable {
  /// The agent under which refusals that affect all agents are counted.
  package static let everyone = AgentID(high: 0, low: 0)

  private var histories = ChunkedMap<AgentID, AgentHistory>()
  /// The agents with a refusal, which include those from before the histories counted any.
  private var diverged = ChunkedMap<AgentID, Void>()
  /// The ledger's track records; needed only once `hasDiverged`.
  package var ledger: TrackRecords?

  package init() {}

  /// Whether any live record may differ from the ledger's for good.
  package var hasDiverged: Bool { !diverged.isEmpty }

  /// Changes whenever a weight from `voter` may.
  var revision: Int { ledger.map { $0.revision + diverged.count } ?? 0 }

  /// An agent's history.
  package subscript(agent: AgentID) -> AgentHistory {
    get { histories[agent] ?? AgentHistory() }
    set {
      if newValue.refused > 0 { markDiverged(agent) }
      histories[agent] = newValue
    }
  }

  /// Whether a ground truth was refused because its question had one.
  package var hasRivalTruths: Bool { diverged.contains(Self.everyone) }

  /// Whether an agent's live record may count a refused operation.
  package func hasDiverged(_ agent: AgentID) -> Bool {
    hasDiverged && (diverged.contains(agent) || hasRivalTruths)
  }

  /// Records that an agent's live record may count a refused operation.
  package mutating func markDiverged(_ agent: AgentID) {
    if !diverged.contains(agent) { diverged[agent] = () }
  }

  /// Returns the score that replaces an agent's live one, if any.
  package func score(of agent: AgentID) -> Score? {
    index(of: agent).flatMap { ledger?.agents[Int($0)].score }
  }

  /// Returns the corrected score of each registered agent of the live tables. O(agents).
  package func scores(correcting live: TrackRecords) -> [(score: ScoreRow, name: String)] {
    (0..<live.agents.count).compactMap { slot in
      let entry = live.agents[slot]
      let corrected = index(of: entry.agent).flatMap { ledger?.agents[Int($0)] }
      return entry.registration.map { (ScoreRow(corrected ?? entry), $0.name) }
    }
  }

  /// Returns the record in a topic that replaces an agent's live one, if any.
  func record(of agent: AgentID, in topic: QuestionCategory) -> AgentRecord? {
    index(of: agent).flatMap { ledger?.statistics.record(of: $0, in: topic) }
  }

  /// Returns the errors in a topic that replace an agent's live ones, if any.
  func errors(of agent: AgentID, in topic: QuestionCategory) -> ErrorRecord? {
    index(of: agent).map { index in
      ledger?.statistics.errors[AccuracyStatistics.key(of: index, in: topic)]?.record
        ?? ErrorRecord()
    }
  }

  /// Returns the ledger's statistics of a list of choices, if it has any.
  func statistics(of list: ChoiceListID) -> AccuracyStatistics.ChoiceList? {
    ledger.flatMap { ledger in ledger.listIndexes[list].map { ledger.statistics.lists[Int($0)] } }
  }

  /// Returns an agent's confusion matrix in the ledger, if it has diverged and has one.
  func table(of agent: AgentID, for list: ChoiceListID) -> [UInt32]? {
    index(of: agent).flatMap { statistics(of: list)?.matrices[$0]?.cells }
  }

  private func index(of agent: AgentID) -> UInt32? {
    hasDiverged(agent) ? ledger?.agentIndexes[agent] : nil
  }
}
