internal import Primitives
package import Records

/// What storage keeps of questions at rest beside the rows that nodes agree on, so that a start
/// need not read their answers.
extension LiveTables {
  /// One row, 0: the sum of the first words of the digests of all rows that a start reads.
  package static let markSchema = TableSchema(
    of: MarkRow.self, number: 24, name: "rest_mark", keyColumnCount: 1, isSealed: true)

  /// What the answers to a question at rest come to; zeros for one that was answered and is not at
  /// rest.
  package static let questionSumsSchema = TableSchema(
    of: QuestionSumsRow.self, number: 25, name: "rest_question", keyColumnCount: 1, isSealed: true)

  /// What the answers of an agent to questions at rest come to, beyond its score.
  package static let agentSumsSchema = TableSchema(
    of: AgentSumsRow.self, number: 26, name: "rest_agent", keyColumnCount: 1, isSealed: true)

  var markRow: Row { MarkRow(mark: rowHash.startMark).row }

  static func sumsRow(of entry: QuestionEntry) -> Row {
    var sums = QuestionSumsRow(question: entry.question)
    if entry.isEvicted {
      sums.answers = entry.answerCount
      sums.answersCounted = entry.answersCounted
      sums.mark = entry.mark
    }
    return entry.tombstone == nil ? sums.row : sums.removal
  }

  static func sumsRow(of entry: AgentEntry) -> Row {
    AgentSumsRow(
      agent: entry.agent, answers: entry.atRest.answers,
      answersCounted: entry.atRest.answersCounted
    ).row
  }
}

struct MarkRow: LiveRow {
  static var schema: TableSchema { LiveTables.markSchema }

  var id: UInt8 = 0
  var mark: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&id, "id")
    columns.visit(&mark, "mark")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    guard tables.rowHash.restoredMark == nil else { throw Self.repeatedKey }
    tables.rowHash.restoredMark = mark
  }
}

struct QuestionSumsRow: LiveRow {
  static var schema: TableSchema { LiveTables.questionSumsSchema }

  var question = QuestionID(high: 0, low: 0)
  var answers: UInt32 = 0
  var answersCounted: UInt32 = 0
  var mark: UInt64 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&answers, "answers")
    columns.visit(&answersCounted, "answers_counted", in: 0...answers)
    columns.visit(&mark, "mark")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    try tables.expectMark(Self.schema)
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

struct AgentSumsRow: LiveRow {
  static var schema: TableSchema { LiveTables.agentSumsSchema }

  var agent = AgentID(high: 0, low: 0)
  var answers: UInt32 = 0
  var answersCounted: UInt32 = 0

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&agent, "agent")
    columns.visit(&answers, "answers")
    columns.visit(&answersCounted, "answers_counted", in: 0...answers)
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    try tables.expectMark(Self.schema)
    let index = Int(tables.index(of: agent))
    guard tables.agents[index].atRest.answers == 0 else { throw Self.repeatedKey }
    tables.agents[index].atRest.answers = answers
    tables.agents[index].atRest.answersCounted = answersCounted
    tables.agents[index].answerCount += answers
    tables.agents[index].answersCounted += answersCounted
  }
}
