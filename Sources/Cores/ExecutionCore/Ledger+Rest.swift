internal import Primitives
internal import AnswerCore
internal import Operations
package import Records
package import SwarmState

/// Rest: of a question that is over execution needs no answer and no stake, unless its true answer
/// is still declared. They leave the memory once their rows are stored, and are given back then.
extension Ledger {
  /// Lets go of what nothing needs of questions that are over; all rows must be stored. Who keeps
  /// no rows need not call it.
  package mutating func rest() {
    for index in ended where !questions[index].isEvicted {
      questions[index].isEvicted = true
      questions[index].answers = []
      rested.append(questions[index].question)
      tables.forget(answersTo: questions[index].question)
    }
    ended = []
  }

  /// Questions at rest whose true answer bundles may declare: before these are executed, `wake`
  /// takes their rows.
  ///
  /// Resolutions that will be refused are left out: anybody can write them, again and again.
  package func questionsWanted(by bundles: [SignedBundle]) -> [QuestionID] {
    let resolutions = bundles.flatMap { bundle in
      bundle.operations.compactMap { SwarmOperation.resolution($0) }.filter { isOpen($0) }
    }
    let hasStrangers = resolutions.contains { tables.capabilities(of: $0.resolver) == nil }
    let newcomers = hasStrangers ? Ledger.resolvers(registeredBy: bundles) : []
    var seen: Set<QuestionID> = []
    var wanted: [QuestionID] = []
    for resolution in resolutions {
      let resolver = resolution.resolver
      guard may(resolver, .resolve) == .accepted || newcomers.contains(resolver),
        seen.insert(resolution.question).inserted
      else { continue }
      wanted.append(resolution.question)
    }
    return wanted
  }

  /// Whether a question is at rest and takes the true answer, whoever declares it.
  private func isOpen(_ resolution: Resolution) -> Bool {
    guard let index = questionIndexes[resolution.question], questions[index].isEvicted,
      questions[index].life.phase != .verified
    else { return false }
    return tables.offers(resolution.question, resolution.key)
  }

  /// The agents that bundles may register with the capability to resolve.
  private static func resolvers(registeredBy bundles: [SignedBundle]) -> Set<AgentID> {
    var agents: Set<AgentID> = []
    for bundle in bundles {
      for operation in bundle.operations {
        guard let registration = SwarmOperation.registration(operation),
          registration.capabilities.contains(.resolve)
        else { continue }
        agents.insert(registration.agent)
      }
    }
    return agents
  }

  /// The tables of which `wake` takes the rows that begin with the question.
  package static let tablesAtRest = [
    LiveTables.answerSchema.number, LiveTables.debateSchema.number, stakeSchema.number,
    refusedAnswerSchema.number,
  ]

  /// Takes back what a question at rest was let go with: the rows that storage has, with the
  /// digests that were written.
  ///
  /// They are not looked up in the tree, which would take longer than all else. An answer's rows
  /// are written when it is accepted; only whether its stake is locked changes later, and does not
  /// matter here. So none has an older version to be taken for the newest. A missing one is
  /// noticed, since answers, stakes and the decision's count must agree.
  ///
  /// - Throws: `RestoreError` when the rows are not those of the ledger, which is of no use then.
  package mutating func wake(_ question: QuestionID, with rows: [Row]) throws(RestoreError) {
    guard let index = questionIndexes[question], questions[index].isEvicted else {
      preconditionFailure("\(question) is woken and not at rest")
    }
    var stakes: [RestoredStake] = []
    var answers = StoredAnswers(capacity: rows.count)
    for row in rows {
      if row.table == Ledger.stakeSchema.number {
        stakes.append(try Ledger.stake(FinalColumns(row: row)))
      } else if row.table == LiveTables.answerSchema.number {
        try answers.append(answer: row)
      } else if row.table == LiveTables.debateSchema.number {
        answers.append(try StoredWord(row))
      }
    }
    let isComplete =
      questions[index].hasPolicy
      ? answers.list.count == Int(acceptedCounts[question] ?? 0)
        && stakes.count == answers.list.count(where: \.hasStake)
      : stakes.count == answers.list.count
    guard isComplete else {
      throw RestoreError(Ledger.stakeSchema.number, .wrongSums)
    }
    questions[index].isEvicted = false
    ended.append(index)
    tables.remember(answers, to: question)
    try attach(stakes)
    attachUnstaked(to: index)
  }

  /// Questions that are not over, in the order of their ends: a start reads their answers.
  var waiting: [QuestionID] { due.map(\.key.question) }

  /// How many rows `StateRestoring` wants when the tree over them is at hand.
  package var wantedRowCount: Int {
    lastingRowCount + openAnswerRowCount + openWordCount + openRefusalCount
  }
}
