internal import AnswerCore
internal import Crypto
internal import Operations
internal import Primitives
package import Records

/// Rows that a restore has read before the facts that they belong to. `finishRestore` empties it.
struct Restoration {
  /// Whether rows are being loaded.
  var isActive = false
  /// Whether answers are being judged that the loaded statistics already count.
  var areLessonsLoaded = false
  /// Answered questions that are not evicted: their answers are to be read.
  var residentQuestions: [UInt32] = []
  var writes: [(record: RecordID, write: KeptWrite)] = []
  var terms: [(question: UInt32, terms: QuestionTerms)] = []
  /// For lookup alone.
  var policies: [UInt32: PolicyRow] = [:]
  var aliases: [AliasRow] = []
  var choiceTables: [(list: ChoiceListID, agent: UInt32, table: AccuracyStatistics.ChoiceTable)] =
    []
  /// To be compared with the sums over the answers.
  var scores: [ScoreRow] = []
  /// The sums of the questions that stay unloaded.
  var skipped: (answers: UInt64, counted: UInt64) = (0, 0)
}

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

  package init(_ table: UInt16, _ reason: Reason) {
    self.table = table
    self.reason = reason
  }
}

/// Loading: the rows of every table, in any order, then `finishRestore()`.
extension LiveTables {
  /// Loads one row into tables that nothing was applied to.
  package mutating func restore(_ row: Row) throws(RestoreError) {
    precondition(totals.appliedOperations == 0, "a row was loaded after an operation was applied")
    restoration.isActive = true
    guard let table = LiveTables.rows.first(where: { $0.table == row.table }) else {
      throw RestoreError(row.table, .unknownTable)
    }
    try table.type.restore(row, into: &self)
  }

  /// Settles every answer that was loaded and checks the loaded scores against the sums. O(rows).
  package mutating func finishRestore() throws(RestoreError) {
    restoration.isActive = false
    attachWrites()
    try checkSums()
    try attachTerms()
    try attachAliases()
    try attachTables()
    restoration.areLessonsLoaded = true
    defer { restoration.areLessonsLoaded = false }
    for index in questions.indices {
      electResolution(of: UInt32(index))
      if questions[index].isEvicted, let end = end(of: UInt32(index)) {
        eviction.horizon = max(eviction.horizon, end + 1)
      }
      endLesson(of: UInt32(index), with: judgement(of: UInt32(index))?.lesson)
      guard questions[index].isAwake, questions[index].answerCount > 0 else { continue }
      considerAnswers(to: UInt32(index))
      reviewAll()
      // Their rows come with the mark.
      if rowHash.restoredMark == nil { noteSums(ofQuestion: UInt32(index)) }
      scheduleRest(of: UInt32(index))
    }
    rowHash.restoredMark = nil
    guard restoration.scores.count == totals.registeredAgents else {
      throw RestoreError(LiveTables.scoreSchema.number, .wrongScore)
    }
    for score in restoration.scores { try adopt(score) }
    for index in work.dirtyScores { agents[Int(index)].isScoreDirty = false }
    work.dirtyScores = []
    restoration.scores = []
  }

  /// Checks a loaded score, which also says what answers at rest contribute to it.
  private mutating func adopt(_ score: ScoreRow) throws(RestoreError) {
    let index = Int(index(of: score.agent))
    let agent = agents[index]
    // Who commits to the rows in another way may leave answers in storage without their sums.
    let atRest = rowHash.isEnabled ? agent.atRest.answersCounted : .max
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

extension LiveTables {
  /// Reads tables from storage, of which `rowSet` is the state of the hash over all rows; empty
  /// when there are none. Answers to questions at rest are left there. Until they `follow` some
  /// rules, the tables postpone what came with later ones than the first.
  ///
  /// With `cachedMax`, so are the questions without answers in memory, but for so many of the
  /// newest. The tables then need to `attach` a store.
  package init(restoring source: some RowSource, rowSet: [UInt8], cachedMax: Int? = nil) throws {
    self.init()
    inForce = .released
    try source.forEachRow(of: LiveTables.markSchema) { row in try restore(row) }
    let knowsSums = rowHash.restoredMark != nil
    if knowsSums, let known = LatticeHash(rowSet) { self.rowHash.set = known }
    var leftInStorage =
      LiveTables.restingTables + LiveTables.diskOnlyTables + [
        LiveTables.displacedAnswerSchema.number
      ]
    var newest: [QuestionID] = []
    if knowsSums, let cachedMax {
      newest = try restoreAnswered(from: source, newest: cachedMax)
      leftInStorage += StoredQuestion.schemas.map(\.number) + [LiveTables.questionSumsSchema.number]
    }
    for schema in LiveTables.storedSchemas where schema.number != LiveTables.markSchema.number {
      if knowsSums && leftInStorage.contains(schema.number) { continue }
      try source.forEachRow(of: schema) { row in try restore(row) }
    }
    for index in restoration.residentQuestions {
      let question = ColumnValue.bytes(questions[Int(index)].question.bytes)
      for table in [LiveTables.answerSchema, LiveTables.debateSchema] {
        try source.forEachRow(of: table, where: question) { try restore($0) }
      }
    }
    restoration.residentQuestions = []
    try finishRestore()
    guard self.rowHash.set.bytes == (rowSet.isEmpty ? LatticeHash().bytes : rowSet) else {
      throw RestoreError(LiveTables.markSchema.number, .wrongHash)
    }
    for question in newest { if let stored = try source.question(question) { load(stored) } }
  }

  /// Restores the questions whose answers are not at rest, and skips the others; returns the last
  /// `count` of those.
  private mutating func restoreAnswered(from source: some RowSource, newest count: Int) throws
    -> [QuestionID]
  {
    var newest: ArraySlice<QuestionID> = []
    for schema in [LiveTables.questionSumsSchema] + StoredQuestion.schemas {
      try source.forEachRow(of: schema) { row in
        let question: QuestionID = try row.identifier(0)
        if try row.table == LiveTables.questionSumsSchema.number
          ? QuestionSumsRow(row).answers == 0 : indexes.questions[question] != nil
        {
          return try restore(row)
        }
        try skip(row)
        unloading.filter.insert(question)
        guard row.table == LiveTables.questionSchema.number else { return }
        let posting = try QuestionRow(row).posting
        if !posting.choices.isEmpty {
          unloading.lists.insert(ChoiceListID(spelled: posting.choices, of: posting.category))
        }
        newest.append(question)
        if newest.count > count { newest.removeFirst() }
      }
    }
    return Array(newest)
  }

  /// The tables whose rows stay in storage while their question is at rest.
  private static let restingTables = [answerSchema.number, debateSchema.number]

  /// Refuses sums without the mark that is written with them.
  func expectMark(_ table: TableSchema) throws(RestoreError) {
    guard rowHash.restoredMark != nil else { throw RestoreError(table.number, .wrongSums) }
  }

  /// Checks that questions and agents have the same answers at rest.
  func checkSums() throws(RestoreError) {
    var left = restoration.skipped
    var right: (answers: UInt64, counted: UInt64) = (0, 0)
    for index in questions.indices where questions[index].isEvicted {
      left.answers += UInt64(questions[index].answerCount)
      left.counted += UInt64(questions[index].answersCounted)
    }
    for index in agents.indices {
      right.answers += UInt64(agents[index].atRest.answers)
      right.counted += UInt64(agents[index].atRest.answersCounted)
    }
    guard left == right else { throw RestoreError(LiveTables.agentSumsSchema.number, .wrongSums) }
    guard rowHash.restoredMark ?? rowHash.startMark == rowHash.startMark else {
      throw RestoreError(LiveTables.markSchema.number, .wrongHash)
    }
  }
}
