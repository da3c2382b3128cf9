internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives
internal import Records
internal import Wire

/// A question's answer format and decision rule, stored alongside its row.
struct TermsRow: LiveRow {
  static var schema: TableSchema { LiveTables.formSchema }

  var question = QuestionID(high: 0, low: 0)
  var terms = QuestionTerms(AnswerFormat(.short))

  /// One column holds the delegates or the respondents, which the mode before it tells apart.
  private var admittedAgents: AgentList {
    get { AgentList(list: terms.admittedAgents) }
    set {
      if terms.mode == .dpor {
        terms.delegates = newValue.list
      } else {
        terms.respondents = newValue.list
      }
    }
  }

  private var recurring: UInt8 {
    get { terms.isRecurring ? 1 : 0 }
    set { terms.isRecurring = newValue == 1 }
  }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&terms.form.type, "type")
    columns.visit(&terms.form.unit, "unit")
    columns.visit(
      &terms.form.toleranceMillionths, "tolerance", in: OperationLimits.toleranceMillionths)
    columns.visit(&terms.mode, "mode")
    columns.visit(&terms.rounds, "rounds", in: OperationLimits.rounds)
    columns.visit(&terms.rewardMillionths, "reward", in: OperationLimits.rewardMillionths)
    columns.visit(&recurring, "recurring", in: 0...1)
    columns.visit(&admittedAgents, "delegates")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.restoration.terms.append((tables.index(of: question), terms))
    tables.rowHash.replace(nil, with: digest)
  }
}

/// An agent's track record in a category.
struct TopicRecordRow: LiveRow {
  static var schema: TableSchema { LiveTables.topicRecordSchema }

  var agent = AgentID(high: 0, low: 0)
  var category = QuestionCategory.factual
  var answers: UInt32 = 0
  var correct: UInt32 = 0
  /// The sums of `ErrorSketch`, zigzag-encoded; empty without errors.
  var errors = CountList()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&agent, "agent")
    columns.visit(&category, "category")
    columns.visit(&answers, "resolved_answers") { $0 > 0 }
    columns.visit(&correct, "correct", in: 0...answers)
    let width = correct < answers ? ErrorSketch.width : 0
    columns.visit(&errors, "errors") { $0.counts.count == width }
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let key = AccuracyStatistics.key(of: tables.index(of: agent), in: category)
    let position = tables.statistics.records.search(key)
    guard !position.isFound else { throw Self.repeatedKey }
    let record = AgentRecord(
      answers: answers, correct: correct,
      errorSums: errors.counts.map { Int32(bitPattern: $0 >> 1) ^ -Int32($0 & 1) })
    tables.statistics.records.insert(
      key, AccuracyStatistics.TopicRecord(record: record, rowDigest: digest), at: position)
    tables.rowHash.replace(nil, with: digest)
  }
}

extension TopicRecordRow {
  init(_ record: AgentRecord, of agent: AgentID, in category: QuestionCategory) {
    self.agent = agent
    self.category = category
    answers = record.answers
    correct = record.correctAnswers
    guard correct < answers else { return }
    errors.counts = record.errorSums.map { UInt32(bitPattern: $0 << 1 ^ $0 >> 31) }
  }
}

/// A recurring choice list with its ground truth counts and pooled confusion matrix.
struct ChoiceListRow: LiveRow {
  static var schema: TableSchema { LiveTables.choiceListSchema }

  var list = ChoiceListID(high: 0, low: 0)
  var category = QuestionCategory.factual
  var choices = KeyList()
  var truths = CountList()
  var answers = CountList()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&list, "list")
    columns.visit(&category, "category")
    let id = list
    let topic = category
    columns.visit(&choices, "choices") { ChoiceListID($0.list, of: topic) == id }
    let count = choices.list.count
    columns.visit(&truths, "truths") { $0.counts.count == count }
    columns.visit(&answers, "answers") { $0.counts.count == count * count }
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard tables.indexes.choiceLists[list] == nil else { throw Self.repeatedKey }
    var entry = AccuracyStatistics.ChoiceList(list, of: category, keys: choices.list)
    entry.truthCounts = truths.counts
    entry.pooledMatrix = answers.counts
    entry.rowDigest = digest
    _ = tables.add(entry)
    tables.rowHash.replace(nil, with: digest)
  }
}

/// One agent's confusion matrix for a choice list.
struct ChoiceTableRow: LiveRow {
  static var schema: TableSchema { LiveTables.choiceTableSchema }

  var list = ChoiceListID(high: 0, low: 0)
  var agent = AgentID(high: 0, low: 0)
  var answers = CountList()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&list, "list")
    columns.visit(&agent, "agent")
    columns.visit(&answers, "answers")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let table = AccuracyStatistics.ConfusionMatrix(cells: answers.counts, rowDigest: digest)
    tables.restoration.choiceTables.append((list, tables.index(of: agent), table))
    tables.rowHash.replace(nil, with: digest)
  }
}

/// A list of minimally encoded base-128 varints.
struct CountList: ColumnCoded {
  var counts: [UInt32] = []

  static var columnType: ColumnType { .bytes }

  var column: ColumnValue {
    var writer = WireWriter(capacity: counts.count)
    for count in counts { writer.writeVariable(UInt64(count)) }
    return .bytes(writer.bytes)
  }

  init() {}

  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column else { return nil }
    var cursor = WireCursor()
    while cursor.offset < bytes.count {
      // Any decoding error just means that the column is invalid.
      guard let count = try? cursor.readVariable(bytes.span.bytes, limit: UInt64(UInt32.max))
      else { return nil }
      counts.append(UInt32(count))
    }
  }
}

/// Concatenated 16-byte identifiers.
struct IdentifierList<Kind>: ColumnCoded {
  var list: [Identifier<Kind>] = []

  static var columnType: ColumnType { .bytes }
  var column: ColumnValue {
    // No key path: for a generic type, it would be instantiated on every call.
    var bytes: [UInt8] = []
    for id in list { id.append(to: &bytes) }
    return .bytes(bytes)
  }
}

typealias KeyList = IdentifierList<AnswerKeyKind>

typealias AgentList = IdentifierList<AgentKind>

extension IdentifierList {
  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column, bytes.count.isMultiple(of: 16) else { return nil }
    list = stride(from: 0, to: bytes.count, by: 16).compactMap { Identifier(bytes[$0..<$0 + 16]) }
  }
}
