internal import Operations
internal import Primitives
package import Records

/// A page of the ledger's changes for the live tables to apply: tombstones, track bases (track
/// record totals from expired questions), erased answers, expired requests, or rulings.
package struct ExpiryPage: Sendable {
  /// The ledger's list of erased answers, whose displaced rows are no longer needed.
  package static let erasedAnswerSchema = TableSchema(
    number: 144, name: "erased_answer",
    columns: [.init("question", .bytes), .init("agent", .bytes), .init("time", .integer)],
    keyColumnCount: 2, residency: .diskOnly, lifetime: .question)
  /// The ledger tables that hold these rows.
  package static let tables = [
    LiveTables.baseSchema, LiveTables.tombstoneSchema, MemoryTombstone.schema, erasedAnswerSchema,
  ].map(\.number)

  var tombstones: [Tombstone] = []
  var bases: [TrackBase] = []
  var requests: [MirroredRow] = []
  var subjects = ExpiringSubjects()
  /// Applied from the end.
  var rulings: [Ruling] = []
  var ruledRivals: [Rival] = []
  /// The first height whose refusals a page of rulings does not fully cover.
  var nextRulingHeight: UInt64?
  /// The first height that the page does not fully cover.
  package let nextHeight: UInt64
  /// Whether the live tables are to forget which pages they have applied.
  private(set) var isRewind = false
  /// Whether the page may have to be applied again. A restart then begins with the first page.
  package var isProvisional = false

  /// An empty page, after which the live tables need all pages again.
  package static var rewind: ExpiryPage {
    var page = ExpiryPage([MirroredRow]())
    page.isRewind = true
    return page
  }

  /// Decodes rows that complete the changes below `nextHeight`.
  package init(_ rows: [Row], nextHeight: UInt64) throws(RestoreError) {
    self.nextHeight = nextHeight
    for row in rows {
      switch row.table {
      case Tombstone.schema.number: tombstones.append(try Tombstone(row))
      case MemoryTombstone.schema.number: subjects.memories.append(try MemoryTombstone(row))
      case Self.erasedAnswerSchema.number: subjects.erasedAnswers.append([row[0], row[1]])
      // open set: numbers of tables come from storage.
      default: bases.append(try TrackBase(row))
      }
    }
    subjects.questions = tombstones.map(\.question)
  }

  package init(_ requests: [MirroredRow]) {
    self.requests = requests
    nextHeight = 0
  }
}

/// The subjects of the rows that a page removes and that are only on disk.
package struct ExpiringSubjects: Hashable, Sendable {
  var questions: [QuestionID] = []
  var memories: [MemoryTombstone] = []
  var erasedAnswers: [[ColumnValue]] = []

  /// Reads the request records, memory operations and displaced answers.
  func rows(in source: some RowSource) throws -> [Row] {
    var rows: [Row] = []
    for question in questions {
      try source.forEachRow(of: LiveTables.requestRecordSchema, where: question.column) {
        rows.append($0)
      }
    }
    for memory in memories.map(\.memory.column) {
      try source.forEachRow(
        of: LiveTables.memoryFactSchema, where: MemoryTombstone.factColumn, equals: memory
      ) { rows.append($0) }
    }
    for key in erasedAnswers {
      let prefix = Row.encoded(table: LiveTables.answerSchema.number, key)
      try source.forEachRow(of: LiveTables.displacedAnswerSchema, where: key[0]) {
        if try DisplacedAnswerRow($0).encoded.starts(with: prefix) { rows.append($0) }
      }
    }
    return rows
  }
}
