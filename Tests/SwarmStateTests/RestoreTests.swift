import AnswerCore
import Operations
import Primitives
import Records
import SwarmState
import Testing
import Wire

@Suite struct RestoreTests {
  /// The rows of a small ledger, in order of their tables.
  static let rows: [Row] = {
    var tables = LiveTables()
    var rows: [Row] = []
    var generator = Xoshiro256(seed: 0, purpose: "samples")
    let labelsAndCorrections = SwarmOperation.samples(using: &generator).filter {
      [97, 99].contains($0.header.tag)
    }
    var ask = Samples.posting(minimumAnswers: 1)
    ask.question = QuestionID(high: 7, low: 7)
    ask.choices = []
    ask.terms = QuestionTerms(asking: AnswerFormat(.short))
    ask.terms?.respondents = [Samples.bob]
    ask.terms?.rule = .all
    var truth = Resolution(
      question: ask.question, resolver: Samples.judge, form: ask.form, value: "Oslo")
    truth.details.reason = "The atlas says so."
    let operations: [SwarmOperation] =
      [.register(Samples.registration(Samples.judge, name: "Judge", capabilities: .all))]
      + Samples.all.filter { $0 != .ask(Samples.posting()) } + labelsAndCorrections
      + [.ask(ask), .resolve(truth)]
    for (index, operation) in operations.enumerated() {
      tables.apply(operation.encoded, at: Samples.stamp(UInt64(index) + 1), into: &rows)
    }
    let id = ColumnValue.bytes(Array(repeating: 7, count: 16))
    rows.append(Row(LiveTables.tombstoneSchema, [id, .integer(4), id, .integer(9)]))
    rows.append(
      Row(
        LiveTables.baseSchema,
        [id, .integer(1), id, .integer(1), .bytes(Array(1...32)), .bytes([])]))
    rows.append(Row(MemoryTombstone.schema, [id, id, .integer(0)]))
    var newest: [Row] = []
    for (index, row) in rows.enumerated() {
      let columns = Samples.schema(row.table).keyColumnCount
      let isReplaced = rows[(index + 1)...].contains {
        $0.table == row.table && $0.values.prefix(columns) == row.values.prefix(columns)
      }
      if !isReplaced { newest.append(row) }
    }
    return newest.sorted { $0.table < $1.table }
  }()

  static func restore(_ rows: [Row]) -> RestoreError? {
    var tables = LiveTables()
    do throws(RestoreError) {
      for row in rows { try tables.restore(row) }
      try tables.finishRestore()
      return nil
    } catch {
      return error
    }
  }

  @Test func `the rows of every table are restored`() {
    #expect(Set(RestoreTests.rows.map(\.table)).count == LiveTables.schemas.count)
    #expect(RestoreTests.restore(RestoreTests.rows) == nil)
    #expect(RestoreTests.restore([]) == nil)
  }

  @Test func `a duplicate row is rejected`() {
    // Some rows are not kept in memory; a duplicate of those changes the set hash instead.
    let skipped =
      LiveTables.schemas.filter { $0.residency == .diskOnly }.map(\.number) + [
        LiveTables.recordWriteSchema.number, LiveTables.tagSchema.number,
      ]
    for row in RestoreTests.rows where !skipped.contains(row.table) {
      let error = RestoreTests.restore(RestoreTests.rows + [row])
      #expect(error?.table == row.table)
      #expect(error?.reason == .repeatedKey)
    }
  }

  @Test func `a value of the wrong type is rejected, and the error names its column`() {
    for (index, row) in RestoreTests.rows.enumerated() {
      // A row with a null key cannot be made, so only the other columns can hold one.
      let keyCount = Samples.schema(row.table).keyColumnCount
      for column in row.values.indices.dropFirst(keyCount) {
        var values = row.values
        values[column] = .null
        var rows = RestoreTests.rows
        rows[index] = Row(Samples.schema(row.table), values)
        // Columns that are not kept in memory are not validated here.
        guard let error = RestoreTests.restore(rows) else {
          #expect(!RestoreTests.isKept(row.table, column))
          continue
        }
        #expect(error.table == row.table)
        #expect(error.reason == .badValue(column: column))
      }
    }
  }

  private static func isKept(_ table: UInt16, _ column: Int) -> Bool {
    let schema = Samples.schema(table)
    let texts = ["description", "platform", "specialties", "text", "content", "reasoning", "stake"]
    let isAnswerValue = table == LiveTables.answerSchema.number && column == 3
    return !isAnswerValue && !texts.contains(schema.columns[column].name)
  }

  @Test func `numbers out of range are rejected`() {
    for (index, row) in RestoreTests.rows.enumerated() {
      let schema = Samples.schema(row.table)
      for name in ["capabilities", "category", "minimum_answers", "confidence", "role", "idx"] {
        guard let column = schema.columns.firstIndex(where: { $0.name == name }) else { continue }
        var values = row.values
        values[column] = .integer(.max)
        var rows = RestoreTests.rows
        rows[index] = Row(schema, values)
        #expect(RestoreTests.restore(rows)?.reason == .badValue(column: column))
      }
    }
  }

  @Test func `scores that do not match the answers are rejected`() throws {
    let number = LiveTables.scoreSchema.number
    let index = try #require(
      RestoreTests.rows.firstIndex { $0.table == number && $0.values[2] == .integer(1) })
    let missing = RestoreTests.rows.filter { $0 != RestoreTests.rows[index] }
    #expect(RestoreTests.restore(missing)?.reason == .wrongScore)
    for column in 1...3 {
      var values = RestoreTests.rows[index].values
      values[column] = .integer(9)
      var rows = RestoreTests.rows
      rows[index] = Row(LiveTables.scoreSchema, values)
      #expect(RestoreTests.restore(rows)?.reason == .wrongScore)
    }
    let withoutAgents = RestoreTests.rows.filter { $0.table != LiveTables.agentSchema.number }
    #expect(RestoreTests.restore(withoutAgents)?.reason == .wrongScore)
  }

  @Test func `rows of an unknown table or schema are rejected`() {
    let foreign = TableSchema(
      number: 77, name: "foreign", columns: [.init("key", .integer)], keyColumnCount: 1,
      residency: .resident, lifetime: .state)
    let error = RestoreTests.restore([Row(foreign, [.integer(1)])])
    #expect(error?.reason == .unknownTable)
    let short = TableSchema(
      number: 1, name: "agent", columns: [.init("agent", .bytes)], keyColumnCount: 1,
      residency: .resident, lifetime: .state)
    #expect(RestoreTests.restore([Row(short, [.bytes([])])])?.reason == .badValue(column: 1))
  }
}
