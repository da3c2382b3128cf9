package import Records

/// The tables of the live state as storage sees them.
///
/// Identifiers are 16 bytes, digests and keys 32. Every fact carries the stamp of the operation it
/// comes from: `time` (a hybrid timestamp: milliseconds since 1970 are `time >> 16`), `lane`,
/// `number` (of the bundle) and `idx` (within the bundle). Numbers of 64 bits without a sign are
/// stored by their bits.
extension LiveTables {
  /// Agents as they registered.
  package static let agentSchema = TableSchema(
    of: AgentRow.self, number: 1, name: "agent", keyColumnCount: 1, indexes: [["name"]])

  /// Questions as they were posted; `choices` has one choice per line.
  package static let questionSchema = TableSchema(
    of: QuestionRow.self, number: 2, name: "question", keyColumnCount: 1, indexes: [["time"]])

  /// Answers as they were posted, with their canonical keys.
  package static let answerSchema = TableSchema(
    of: AnswerRow.self, number: 3, name: "answer", keyColumnCount: 2, isGrouped: true,
    archive: displacedAnswerSchema)

  /// Declarations of true answers: each resolver's first for each question.
  package static let resolutionSchema = TableSchema(
    of: ResolutionRow.self, number: 4, name: "resolution", keyColumnCount: 2)

  /// What agents' answers to resolved questions came to; `accuracy_bound` is in millionths.
  package static let scoreSchema = TableSchema(
    of: ScoreRow.self, number: 5, name: "score", keyColumnCount: 1,
    indexes: [["accuracy_bound", "resolved_answers", "agent"]])

  /// Nodes as announced: the role of the first announcement and the addresses of the last.
  package static let memberSchema = TableSchema(
    of: MemberRow.self, number: 6, name: "member", keyColumnCount: 1)

  /// Collections with their policies: the definition with the smallest stamp.
  package static let collectionSchema = TableSchema(
    of: CollectionRow.self, number: 7, name: "collection", keyColumnCount: 1)

  /// Records as their changes leave them; `conflict` is the time of the last of several writes that
  /// stand, or 0, and `total` is empty without a counter. `clock` has the form of `RecordClock`.
  package static let recordSchema = TableSchema(
    of: RecordRow.self, number: 8, name: "record", keyColumnCount: 2,
    indexes: [["conflict", "record"], ["record"]])

  /// Every write of a record, also those superseded since; `kind` is 1 for a put and 2 for a
  /// deletion, `seen` names what it supersedes, and `resolves` is its time if that is several.
  package static let recordWriteSchema = TableSchema(
    of: WriteRow.self, number: 9, name: "record_write", keyColumnCount: 5,
    indexes: [["resolves", "lane"]])

  /// Elements of sets, also those taken out since.
  package static let setElementSchema = TableSchema(
    of: ElementRow.self, number: 10, name: "set_element", keyColumnCount: 2)

  /// The first change that answers each request of a client; `delta` is what it adds to a counter.
  package static let recordRequestSchema = TableSchema(
    of: RequestRow.self, number: 11, name: "record_request", keyColumnCount: 2)

  private static let ownRows: [any LiveRow.Type] = [
    MarkRow.self, QuestionSumsRow.self, AgentSumsRow.self, PostponedRow.self,
    DisplacedAnswerRow.self, ExpiryMark.self,
  ]

  /// Every table that nodes agree on, in the order of their numbers.
  package static let schemas = agreedRows.map { $0.schema }

  /// Every table that storage holds, in the order of their numbers.
  package static let storedSchemas = schemas + ownRows.map { $0.schema }

  /// What the rows are of every table, by its number.
  static let rows = (agreedRows + ownRows).map { (table: $0.schema.number, type: $0) }
}
