internal import AnswerCore
internal import DecisionCore
internal import Operations
internal import Primitives
internal import Records

/// A question's policy, stored alongside its row.
struct PolicyRow: LiveRow {
  static var schema: TableSchema { LiveTables.policySchema }

  var question = QuestionID(high: 0, low: 0)
  var policy = QuestionPolicy()
  /// Derived from the text, and stored so that startup need not analyse every question.
  var words = QuestionWords()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&policy.closeAfterAnswers, "close_after", in: OperationLimits.closeAfterAnswers)
    columns.visit(&policy.forfeitMillionths, "forfeit", in: OperationLimits.forfeitMillionths)
    var rules = RulesColumn(policy: policy, words: words)
    columns.visit(&rules, "words")
    policy.boundsWeights = rules.policy.boundsWeights
    policy.flags = rules.policy.flags
    words = rules.words
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let index = tables.index(of: question)
    guard tables.restoration.policies.updateValue(self, forKey: index) == nil else {
      throw Self.repeatedKey
    }
    tables.rowHash.replace(nil, with: digest)
  }
}

extension PolicyRow {
  init?(_ posted: QuestionEntry.Posting?, of question: QuestionID) {
    guard let posted, let policy = posted.terms?.policy else { return nil }
    self.init(question: question, policy: policy, words: posted.words)
  }
}

/// A question's words. If weights are bounded, a byte with the policy's flags precedes them,
/// since a new column would change the hash of every released row.
private struct RulesColumn {
  var policy = QuestionPolicy()
  var words: QuestionWords
}

extension RulesColumn: ColumnCoded {
  static var columnType: ColumnType { .bytes }

  var column: ColumnValue {
    .bytes((policy.boundsWeights ? [0x80 | policy.flags] : []) + words.bytes)
  }

  init?(column: ColumnValue) {
    guard case .bytes(var bytes) = column else { return nil }
    if let first = bytes.first, QuestionPolicy.flagValues.contains(UInt64(first ^ 0x80)) {
      policy.boundsWeights = true
      policy.flags = bytes.removeFirst() ^ 0x80
    }
    guard let words = QuestionWords(bytes: bytes) else { return nil }
    self.words = words
  }
}

/// The aliases of a ground truth, stored alongside its row.
struct AliasRow: LiveRow {
  static var schema: TableSchema { LiveTables.aliasSchema }

  var question = QuestionID(high: 0, low: 0)
  var resolver = AgentID(high: 0, low: 0)
  /// The aliases, one per line; an alias has no control characters.
  private var lines = ""

  var aliases: [String] { lines.utf8.split(separator: 0x0a).map { String(Substring($0)) } }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&resolver, "resolver")
    columns.visit(&lines, "aliases") { !$0.isEmpty }
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    tables.restoration.aliases.append(self)
    tables.rowHash.replace(nil, with: digest)
  }
}

extension AliasRow {
  init?(_ aliases: [String], of resolution: Resolution) {
    if aliases.isEmpty { return nil }
    self.init(
      question: resolution.question, resolver: resolution.resolver,
      lines: aliases.joined(separator: "\n"))
  }
}

/// The errors of an agent in a category.
struct ErrorsRow: LiveRow {
  static var schema: TableSchema { LiveTables.errorsSchema }

  var agent = AgentID(high: 0, low: 0)
  var category = QuestionCategory.factual
  var record = ErrorRecord()

  mutating func visit(_ columns: inout Columns) {
    var (numbers, distance) = (record.numberCount, record.relativeErrorSum)
    var cells = CountList()
    cells.counts = record.cells
    columns.visit(&agent, "agent")
    columns.visit(&category, "category")
    columns.visit(&numbers, "numeric_answers")
    columns.visit(&distance, "numeric_error", in: 0...UInt64(numbers) << 16)
    columns.visit(&cells, "errors") { ErrorRecord.areValid($0.counts) }
    record = ErrorRecord(cells: cells.counts, numberCount: numbers, relativeErrorSum: distance)
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let key = AccuracyStatistics.key(of: tables.index(of: agent), in: category)
    guard !tables.statistics.errors.contains(key) else { throw Self.repeatedKey }
    tables.statistics.errors[key] = AccuracyStatistics.TopicErrors(
      record: record, rowDigest: digest)
    tables.rowHash.replace(nil, with: digest)
  }
}
