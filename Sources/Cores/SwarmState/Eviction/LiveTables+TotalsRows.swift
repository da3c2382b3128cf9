internal import Primitives
package import Records

/// Node-local rows with the totals of evicted questions (whose answers are only on disk), so that
/// startup need not read the answers.
extension LiveTables {
  /// A single row with key 0: the sum of the first 64 bits of the digests of all rows that startup
  /// reads.
  package static let checksumSchema = TableSchema(
    of: ChecksumRow.self, number: 24, name: "rest_mark", keyColumnCount: 1, residency: .resident,
    lifetime: .state, isSealed: true)

  /// The totals of an evicted question's answers; zeros for an answered question that is not
  /// evicted.
  package static let questionTotalsSchema = TableSchema(
    of: QuestionTotalsRow.self, number: 25, name: "rest_question", keyColumnCount: 1,
    residency: .unloadable, lifetime: .question, isSealed: true)

  /// The totals of an agent's answers to evicted questions, apart from its score.
  package static let agentTotalsSchema = TableSchema(
    of: AgentTotalsRow.self, number: 26, name: "rest_agent", keyColumnCount: 1,
    residency: .resident, lifetime: .state, isSealed: true)

  var checksumRow: Row { ChecksumRow(checksum: rowHash.startupChecksum).row }

  static func totalsRow(of entry: QuestionEntry) -> Row {
    var totals = QuestionTotalsRow(question: entry.question)
    if entry.isEvicted {
      totals.answers = entry.answerCount
      totals.answersCounted = entry.answersCounted
      totals.checksum = entry.checksum
    }
    return entry.tombstone == nil ? totals.row : totals.removal
  }

  static func totalsRow(of entry: AgentEntry) -> Row {
    AgentTotalsRow(
      agent: entry.agent, answers: entry.evicted.answers,
      answersCounted: entry.evicted.answersCounted
    ).row
  }
}

struct ChecksumRow: LiveRow {
  static var schema: TableSchema { LiveTables.checksumSchema }

  var id: UInt8 = 0
  var checksum: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&id, "id")
    columns.visit(&checksum, "mark")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    guard tables.rowHash.restoredChecksum == nil else { throw Self.repeatedKey }
    tables.rowHash.restoredChecksum = checksum
  }
}

struct QuestionTotalsRow: LiveRow {
  static var schema: TableSchema { LiveTables.questionTotalsSchema }

  var question = QuestionID(high: 0, low: 0)
  var answers: UInt32 = 0
  var answersCounted: UInt32 = 0
  var checksum: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&answers, "answers")
    columns.visit(&answersCounted, "answers_counted", in: 0...answers)
    columns.visit(&checksum, "mark")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    try tables.requireChecksum(Self.schema)
    let index = Int(tables.index(of: question))
    guard answers > 0 else {
      tables.restoration.residentQuestions.append(UInt32(index))
      return
    }
    guard !tables.questions[index].isEvicted else { throw Self.repeatedKey }
    tables.questions[index].evict(to: self)
    tables.totals.answers += Int(answers)
  }
}

struct AgentTotalsRow: LiveRow {
  static var schema: TableSchema { LiveTables.agentTotalsSchema }

  var agent = AgentID(high: 0, low: 0)
  var answers: UInt32 = 0
  var answersCounted: UInt32 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&agent, "agent")
    columns.visit(&answers, "answers")
    columns.visit(&answersCounted, "answers_counted", in: 0...answers)
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    try tables.requireChecksum(Self.schema)
    let index = Int(tables.index(of: agent))
    guard tables.agents[index].evicted.answers == 0 else { throw Self.repeatedKey }
    tables.agents[index].evicted.answers = answers
    tables.agents[index].evicted.answersCounted = answersCounted
    tables.agents[index].answerCount += answers
    tables.agents[index].answersCounted += answersCounted
  }
}
