internal import AnswerCore
internal import Crypto
internal import Primitives
package import Records

/// Why stored rows are not a state of the live tables.
package struct RestoreError: Error, Hashable, Sendable {
  /// What is wrong.
  package enum Reason: Hashable, Sendable {
    /// No table has the number.
    case unknownTable
    /// A value has the wrong type, length or range for its column, counting from zero.
    case badValue(column: Int)
    /// Two rows have the same key.
    case repeatedKey
    /// A score does not belong to a registered agent, is missing, or is not the sum over answers.
    case wrongScore
    /// The sums of questions at rest are not those of agents.
    case wrongSums
    /// The rows are not those that the stored hash is over.
    case wrongHash
  }

  /// The number of the table.
  package let table: UInt16
  /// What is wrong.
  package let reason: Reason

  /// Says what is wrong with a row of a table.
  package init(_ table: UInt16, _ reason: Reason) {
    self.table = table
    self.reason = reason
  }
}

/// Loading: the rows of every table, in any order, then `finishRestore()`.
extension LiveTables {
  /// Loads one row into tables that nothing was applied to.
  package mutating func restore(_ row: Row) throws(RestoreError) {
    precondition(appliedOperations == 0, "a row was loaded after an operation was applied")
    isRestoring = true
    guard let table = LiveTables.rows.first(where: { $0.table == row.table }) else {
      throw RestoreError(row.table, .unknownTable)
    }
    try table.type.restore(row, into: &self)
  }

  /// Settles every answer that was loaded and checks the loaded scores against the sums. O(rows).
  package mutating func finishRestore() throws(RestoreError) {
    isRestoring = false
    attachWrites()
    try checkSums()
    try attachTerms()
    try attachAliases()
    try attachTables()
    areLessonsLoaded = true
    defer { areLessonsLoaded = false }
    for index in questions.indices {
      electResolution(of: UInt32(index))
      if questions[index].isAtRest, let end = end(of: UInt32(index)) {
        restedUntil = max(restedUntil, end + 1)
      }
      endLesson(of: UInt32(index), with: judgement(of: UInt32(index))?.lesson)
      guard questions[index].isAwake, questions[index].answerCount > 0 else { continue }
      considerAnswers(to: UInt32(index))
      reviewAll()
      // Their rows come with the mark.
      if restoredMark == nil { noteSums(ofQuestion: UInt32(index)) }
      scheduleRest(of: UInt32(index))
    }
    restoredMark = nil
    guard restoredScores.count == registeredAgents else {
      throw RestoreError(LiveTables.scoreSchema.number, .wrongScore)
    }
    for score in restoredScores { try take(score) }
    for index in dirtyScores { agents[Int(index)].isScoreDirty = false }
    dirtyScores = []
    restoredScores = []
  }

  /// Checks a loaded score, which also says what answers at rest contribute to it.
  private mutating func take(_ score: ScoreRow) throws(RestoreError) {
    let index = Int(index(of: score.agent))
    let agent = agents[index]
    // Who commits to the rows in another way may leave answers in storage without their sums.
    let atRest = hashesRows ? agent.atRest.answersCounted : .max
    guard agent.registration != nil,
      score.resolved >= agent.resolvedAnswers, score.resolved - agent.resolvedAnswers <= atRest,
      score.correct >= agent.correct, score.correct - agent.correct <= atRest,
      score.correct <= score.resolved,
      AccuracyBound.millionths(correct: score.correct, resolved: score.resolved)
        == score.accuracyBound
    else { throw RestoreError(LiveTables.scoreSchema.number, .wrongScore) }
    agents[index].resolvedAnswers = score.resolved
    agents[index].correct = score.correct
  }
}
