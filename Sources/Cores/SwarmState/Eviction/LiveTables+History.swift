internal import Operations
internal import Primitives
internal import Records

/// History: the rows of questions, tombstones and record requests, which grow with time. Startup
/// reads their totals, and the rows of *active* questions, whose answers are not evicted.
extension LiveTables {
  /// The number of latest questions whose lists of choices a start remembers.
  private static let recentChoicesMax = 4_096

  /// Runs a change of a question's posting, resolutions or tombstone, and updates their checksums.
  mutating func changeFacts(of question: QuestionID, _ change: (inout LiveTables) -> Void) {
    let before = rowHash.startupChecksum
    change(&self)
    // Checksums are meant to wrap.
    let difference = rowHash.startupChecksum &- before
    let index = index(of: question)
    rowHash.historyChecksum &+= difference
    questions[Int(index)].factChecksum &+= difference
    if difference != 0, questions[Int(index)].isActive { markTotalsDirty(ofQuestion: index) }
  }

  /// Records that an agent has asked or resolved. Startup assumes so of every agent that has a row,
  /// so an unregistered one gets its totals row.
  mutating func recordQuestion(by agent: UInt32) {
    guard !agents[Int(agent)].hasQuestions else { return }
    agents[Int(agent)].hasQuestions = true
    if agents[Int(agent)].registration == nil, !restoration.isActive {
      markTotalsDirty(ofAgent: agent)
    }
  }

  /// Restores the active questions, and accounts for the rest of the history by its totals.
  mutating func restoreActive(from source: some RowSource, _ history: HistoryTotalsRow) throws {
    var active: [ActiveQuestionRow] = []
    try source.forEachRow(of: ActiveQuestionRow.schema) { active.append(try ActiveQuestionRow($0)) }
    for row in active {
      restoration.residentQuestions.append(index(of: row.question))
      for table in StoredQuestion.schemas {
        try source.forEachRow(of: table, where: row.question.column) { try restore($0) }
      }
    }
    // Checksums are meant to wrap.
    let skipped = active.reduce(history.checksum) { $0 &- $1.checksum }
    rowHash.startupChecksum &+= skipped
    rowHash.historyChecksum &+= skipped
    totals.postedQuestions = history.questions
    totals.resolutions = history.resolutions
    totals.tombstones = history.tombstones
    totals.memoryTombstones = history.memoryTombstones
    totals.requests = history.requests
    for index in agents.indices {
      agents[index].hasQuestions = true
      totals.answers += Int(agents[index].evicted.answers)
      restoration.unloadedTotals.answers += UInt64(agents[index].evicted.answers)
      restoration.unloadedTotals.counted += UInt64(agents[index].evicted.answersCounted)
    }
  }

  /// Enables lookups of the history that a start has not loaded.
  mutating func markHistoryUnloaded(in source: some RowSource) throws {
    unloading.hasUnloaded = true
    lookups.isPartial = true
    try source.forEachRow(of: LiveTables.questionSchema, last: Self.recentChoicesMax) { row in
      let posting = try QuestionRow(row).posting
      guard !posting.choices.isEmpty else { return }
      unloading.choiceLists.insert(ChoiceListID(spelled: posting.choices, of: posting.category))
    }
  }

  /// Schedules the rows that `restoreActive` needs, for tables that were stored without them.
  mutating func markHistoryDirty() {
    for index in questions.indices where questions[index].isActive {
      markTotalsDirty(ofQuestion: UInt32(index))
    }
    // Any row makes a batch, which gets the totals.
    for index in agents.indices {
      let needsTotalsRow = agents[index].hasQuestions && agents[index].registration == nil
      if index == 0 || needsTotalsRow { markTotalsDirty(ofAgent: UInt32(index)) }
    }
  }

  var historyRow: HistoryTotalsRow {
    HistoryTotalsRow(
      questions: totals.postedQuestions, resolutions: totals.resolutions, answers: totals.answers,
      tombstones: totals.tombstones, memoryTombstones: totals.memoryTombstones,
      requests: totals.requests, checksum: rowHash.historyChecksum)
  }
}

struct HistoryTotalsRow: LiveRow, Equatable {
  static let schema = TableSchema(
    of: HistoryTotalsRow.self, number: 150, name: "history_totals", keyColumnCount: 1,
    residency: .resident, lifetime: .state, isSealed: true)

  var id: UInt8 = 0
  var questions = 0
  var resolutions = 0
  var answers = 0
  var tombstones = 0
  var memoryTombstones = 0
  var requests = 0
  var checksum: UInt64 = 0

  /// The number of entries that loading everything would cache.
  var entryCount: Int { questions + tombstones + memoryTombstones + requests }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&id, "id")
    columns.visit(&questions, "questions")
    columns.visit(&resolutions, "resolutions")
    columns.visit(&answers, "answers")
    columns.visit(&tombstones, "tombstones")
    columns.visit(&memoryTombstones, "memory_tombstones")
    columns.visit(&requests, "requests")
    columns.visit(&checksum, "mark")
  }

  func restore(into tables: inout LiveTables, _: Digest) { tables.restoration.history = self }
}

struct ActiveQuestionRow: LiveRow {
  static let schema = TableSchema(
    of: ActiveQuestionRow.self, number: 151, name: "active_question", keyColumnCount: 1,
    residency: .resident, lifetime: .question, isSealed: true)

  var question = QuestionID(high: 0, low: 0)
  /// `QuestionEntry.factChecksum`.
  var checksum: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&checksum, "mark")
  }

  func restore(into tables: inout LiveTables, _: Digest) {}
}
