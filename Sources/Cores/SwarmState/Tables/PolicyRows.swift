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
    policy.usesBitmap = rules.policy.usesBitmap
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

  /// The bit that tells the policy's byte from the first byte of the words.
  private static let policyBit: UInt8 = 0x80
  private static let bitmapBit: UInt8 = 4

  var column: ColumnValue {
    guard policy.boundsWeights else { return .bytes(words.bytes) }
    let encoding = policy.usesBitmap ? Self.bitmapBit : 0
    return .bytes([Self.policyBit | encoding | policy.flags] + words.bytes)
  }

  init?(column: ColumnValue) {
    guard case .bytes(var bytes) = column else { return nil }
    if let first = bytes.first, first & Self.policyBit != 0 {
      let flags = bytes.removeFirst() & ~(Self.policyBit | Self.bitmapBit)
      guard QuestionPolicy.flagValues.contains(UInt64(flags)) else { return nil }
      policy.boundsWeights = true
      policy.usesBitmap = first & Self.bitmapBit != 0
      policy.flags = flags
    }
    guard let words = QuestionWords(bytes: bytes) else { return nil }
    self.words = words
  }
}

/// A question's rule and schema, stored alongside its row unless both are the default.
struct RuleRow: LiveRow {
  static var schema: TableSchema { LiveTables.ruleSchema }

  var question = QuestionID(high: 0, low: 0)
  private var code: UInt8 = 0
  /// Stored for every rule, so that a verifier need not derive it; 0 if answers are weighted.
  private var votesRequired: UInt32 = 0
  private var answerSchema = ""

  var capacity: Int { 64 + answerSchema.utf8.count }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&code, "rule") { DecisionRule(code: $0, votes: 0) != nil }
    columns.visit(&votesRequired, "votes_required", in: 0...OperationLimits.respondents.upperBound)
    columns.visit(&answerSchema, "schema")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    let index = tables.index(of: question)
    guard tables.restoration.rules.updateValue(self, forKey: index) == nil else {
      throw Self.repeatedKey
    }
    tables.rowHash.replace(nil, with: digest)
  }

  /// Adds its columns to the terms that a question's other rows have given.
  func complete(_ terms: inout QuestionTerms) throws(RestoreError) {
    guard terms.usesBitmap, let rule = DecisionRule(code: code, votes: UInt16(votesRequired)) else {
      throw Self.invalidColumn("rule")
    }
    terms.rule = rule
    terms.schema = answerSchema
    guard terms.votesRequired ?? 0 == votesRequired else {
      throw Self.invalidColumn("votes_required")
    }
  }
}

extension RuleRow {
  init?(_ terms: QuestionTerms?, of question: QuestionID) {
    guard let terms, terms.rule != .weighted || !terms.schema.isEmpty else { return nil }
    self.init(
      question: question, code: terms.rule.code, votesRequired: UInt32(terms.votesRequired ?? 0),
      answerSchema: terms.schema)
  }
}

/// The details of a ground truth, stored alongside its row if it has any.
struct TruthDetailsRow: LiveRow {
  static var schema: TableSchema { LiveTables.truthDetailsSchema }

  var question = QuestionID(high: 0, low: 0)
  var resolver = AgentID(high: 0, low: 0)
  var details = TruthDetails()

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&question, "question")
    columns.visit(&resolver, "resolver")
    columns.visit(&details.reason, "reason")
    columns.visit(&details.content, "content")
  }

  func restore(into tables: inout LiveTables, _ digest: Digest) throws(RestoreError) {
    guard !details.isEmpty else { throw Self.invalidColumn("reason") }
    tables.restoration.truthDetails.append(self)
    tables.rowHash.replace(nil, with: digest)
  }
}

extension TruthDetailsRow {
  init?(_ details: TruthDetails, of resolution: Resolution) {
    if details.isEmpty { return nil }
    self.init(question: resolution.question, resolver: resolution.resolver, details: details)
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
