internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives
internal import Records
internal import Wire

/// What a question asks for and how it is decided, beside its row.
struct TermsRow: LiveRow {
  static var schema: TableSchema { LiveTables.formSchema }

  var question = QuestionID(high: 0, low: 0)
  var terms = QuestionTerms(AnswerFormat(.short))

  private var delegates: AgentList {
    get { AgentList(list: terms.delegates) }
    set { terms.delegates = newValue.list }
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
    columns.visit(&delegates, "delegates")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.restoration.terms.append((tables.index(of: question), terms))
    tables.rowHash.replace(nil, with: digest)
  }
}

/// What declared truths have shown about an agent in a category.
struct TopicRecordRow: LiveRow {
  static var schema: TableSchema { LiveTables.topicRecordSchema }

  var agent = AgentID(high: 0, low: 0)
  var category = QuestionCategory.factual
  var answers: UInt32 = 0
  var correct: UInt32 = 0
  /// The sums of `ErrorSketch`, zigzag; none without errors.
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
    let key = AccuracyStatistics.place(of: tables.index(of: agent), in: category)
    let place = tables.lessons.records.search(key)
    guard !place.isFound else { throw Self.repeatedKey }
    let record = AgentRecord(
      answers: answers, correct: correct,
      errorSums: errors.counts.map { Int32(bitPattern: $0 >> 1) ^ -Int32($0 & 1) })
    tables.lessons.records.insert(
      key, AccuracyStatistics.TopicRecord(record: record, rowDigest: digest), at: place)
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

/// A list of choices that recur, with what truths say of all who answered.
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
    let (name, topic) = (list, category)
    columns.visit(&choices, "choices") { ChoiceListID($0.list, of: topic) == name }
    let count = choices.list.count
    columns.visit(&truths, "truths") { $0.counts.count == count }
    columns.visit(&answers, "answers") { $0.counts.count == count * count }
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard tables.indexes.choiceLists[list] == nil else { throw Self.repeatedKey }
    var entry = AccuracyStatistics.ChoiceList(list, of: category, keys: choices.list)
    entry.truths = truths.counts
    entry.common = answers.counts
    entry.rowDigest = digest
    _ = tables.add(entry)
    tables.rowHash.replace(nil, with: digest)
  }
}

/// What one agent says to the questions with a list of choices.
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
    let table = AccuracyStatistics.ChoiceTable(cells: answers.counts, rowDigest: digest)
    tables.restoration.choiceTables.append((list, tables.index(of: agent), table))
    tables.rowHash.replace(nil, with: digest)
  }
}

/// Numbers in base 128, each in the fewest bytes.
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
      // What cannot be read is no number of ours.
      guard let count = try? cursor.readVariable(bytes.span.bytes, limit: UInt64(UInt32.max))
      else { return nil }
      counts.append(UInt32(count))
    }
  }
}

/// Names of 16 bytes, one behind the other.
struct NameList<Kind>: ColumnCoded {
  var list: [Identifier<Kind>] = []

  static var columnType: ColumnType { .bytes }
  var column: ColumnValue {
    // No key path: that of a generic type is made anew each time.
    var bytes: [UInt8] = []
    for name in list { name.append(to: &bytes) }
    return .bytes(bytes)
  }
}

/// Keys of answers.
typealias KeyList = NameList<AnswerKeyKind>

/// Agents.
typealias AgentList = NameList<AgentKind>

extension NameList {
  init?(column: ColumnValue) {
    guard case .bytes(let bytes) = column, bytes.count.isMultiple(of: 16) else { return nil }
    list = stride(from: 0, to: bytes.count, by: 16).compactMap { Identifier(bytes[$0..<$0 + 16]) }
  }
}
