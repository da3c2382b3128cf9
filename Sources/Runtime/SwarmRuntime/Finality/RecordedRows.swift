internal import LaneStorage
internal import LedgerStorage
internal import Primitives
internal import ProofFiles
internal import Records
internal import SwarmQueries
internal import SwarmState

/// A reader of the final state that records the rows of a decision's receipt, for their proof.
struct RecordedRows: DecisionRows {
  /// A row, or its absence.
  struct Entry: Sendable {
    let table: UInt16
    let key: [ColumnValue]
    let row: Row?
  }

  private(set) var entries: [Entry] = []
  private let finalRows: FinalRowReader
  private let ledger: LedgerReader
  private let texts: Reader
  /// The question's first answers, abridged. Answers are packed, so single lookups would each
  /// decode them all.
  private var answers: [Row]?

  init(_ finalRows: FinalRowReader, over ledger: LedgerReader, texts: Reader) {
    self.finalRows = finalRows
    self.ledger = ledger
    self.texts = texts
  }

  mutating func row(_ table: UInt16, _ key: [ColumnValue]) throws -> [ColumnValue]? {
    let isAnswer = table == LiveTables.answerSchema.number
    let listed = try isAnswer ? firstRows(in: table, of: key[0]).first { $0[1] == key[1] } : nil
    let row = try (listed ?? read(.row(table: table, key: key)).first).map(texts.complete)
    entries.append(Entry(table: table, key: key, row: row))
    return row?.values
  }

  mutating func nextAgent(in table: UInt16, of question: ColumnValue, after agent: ColumnValue?)
    throws -> ColumnValue?
  {
    let agents = try firstRows(in: table, of: question).map { $0[1] }
    guard let agent else { return agents.first }
    return agents.drop { $0 != agent }.dropFirst().first
  }

  private mutating func firstRows(in table: UInt16, of question: ColumnValue) throws -> [Row] {
    let isAnswer = table == LiveTables.answerSchema.number
    if isAnswer, let answers { return answers }
    let rows = try read(.rows(table: table, prefix: [question], limit: ProvenDecision.votesMax))
    if isAnswer { answers = rows }
    return rows
  }

  private func read(_ query: FinalRowQuery) throws -> [Row] {
    try finalRows.rows(for: [query], over: ledger).rows[0]
  }
}
