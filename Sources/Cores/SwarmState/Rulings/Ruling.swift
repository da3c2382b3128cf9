package import Operations
internal import Primitives
package import Records

/// An operation that the ledger has refused.
package struct RefusedOperation: Sendable {
  let operation: SwarmOperation
  let stamp: OperationStamp

  package init(_ operation: SwarmOperation, at stamp: OperationStamp) {
    self.operation = operation
    self.stamp = stamp
  }
}

/// The stored rows from which rulings are made.
package protocol RulingSource {
  /// The code of an operation that came too late.
  static var lateCode: UInt8 { get }
  /// Returns the stored live row with a key.
  func liveRow(_ key: Row, of table: TableSchema) throws -> Row?
  /// Returns the ledger's row with a key, which may be abridged.
  func finalRow(_ key: [ColumnValue], of table: TableSchema) throws -> Row?
  /// Returns a row of the ledger with its texts; `nil` while this node lacks them.
  func completed(_ row: Row) throws -> Row?
  /// Returns the code with which the ledger has refused an operation, if it has.
  func refusal(of stamp: OperationStamp) throws -> UInt8?
  /// Returns all refused operations on a question. O(refusals).
  func refusals(on question: QuestionID) throws -> [RefusedOperation]
  /// Whether the ledger may still accept a reveal for a question.
  func acceptsReveals(to question: QuestionID) throws -> Bool
}

/// The ledger's decision on a slot in which it has refused an operation (I16).
///
/// The live tables take the row that the ledger has accepted. If there is none, they mark theirs
/// with the code of its refusal, or remove it if it is a ground truth. A ruling follows from the
/// current rows alone, so it can be repeated, and rulings can come in any order.
struct Ruling: Sendable {
  enum Change {
    case keep
    /// The slot needs another ruling.
    case retry
    case row(Row)
    case ask(PreparedQuestion, OperationStamp)
    case truth(of: AgentID, accepted: ResolutionSummary?, refused: [OperationStamp])
  }

  let slot: Slot
  /// The digest of the live row that was judged. Operations may have replaced it since.
  private(set) var judgedDigest: Digest?
  private(set) var change = Change.keep
  private(set) var awaitsReveal = false

  /// Rules on a slot, given its refusals since the last ruling.
  init<Source: RulingSource>(
    on slot: Slot, _ refusals: [RefusedOperation], hasRival: Bool, from source: Source
  ) throws {
    self.slot = slot
    // order: a row's values are an array in column order.
    let key = slot.key.values
    let accepted = try source.finalRow(key, of: slot.kind.schema)
    if slot.kind == .truth {
      let truth = try accepted.map { row in
        let sideRows = try LiveTables.truthSideSchemas.compactMap {
          try source.finalRow(key, of: $0)
        }
        return try ResolutionSummary(row, sideRows: sideRows)
      }
      change = .truth(
        of: try slot.key.identifier(1), accepted: truth, refused: refusals.map(\.stamp))
      return
    }
    guard let live = try source.liveRow(slot.key, of: slot.kind.schema) else { return }
    judgedDigest = live.digest
    let judged = try JudgedRow(live)
    guard let accepted else {
      // Erasure removes the refusal of the original, and the ledger refuses the redaction.
      let isRedacted = judged.isErased && refusals.contains { Redaction($0.operation) != nil }
      let code = try source.refusal(of: judged.stamp) ?? (isRedacted ? Source.lateCode : nil)
      if let code { change = .row(try live.marked(refusal: code)) }
      return
    }
    if slot.kind == .answer, try AnswerRow(accepted).posting.comparedText.isEmpty {
      try rule(onCommitment: accepted, live, refusals, hasRival: hasRival, source)
    } else if accepted.digest != live.digest {
      try adopt(accepted, over: judged, source)
    }
  }

  private mutating func adopt(_ accepted: Row, over live: JudgedRow, _ source: some RulingSource)
    throws
  {
    if slot.kind == .ask {
      let key = [slot.question.column]
      var ask = try QuestionRow(accepted)
      let termsRows = try LiveTables.termsSchemas.compactMap { try source.finalRow(key, of: $0) }
      ask.posting.terms = try LiveTables.terms(among: termsRows)
      change = .ask(PreparedQuestion(ask.posting, at: ask.stamp), ask.stamp)
      return
    }
    // An erased text never returns (I15).
    if live.isErased, try !JudgedRow(accepted).isErased { return }
    change = try source.completed(accepted).map { .row($0) } ?? .retry
  }

  /// A refused reveal keeps its text in the live row, where erasure finds it.
  private mutating func rule<Source: RulingSource>(
    onCommitment commitment: Row, _ live: Row, _ refusals: [RefusedOperation], hasRival: Bool,
    _ source: Source
  ) throws {
    awaitsReveal = try source.acceptsReveals(to: slot.question)
    let judged = try JudgedRow(live)
    let isOther = try judged.stamp != AnswerRow(commitment).stamp && !judged.isErased
    var row = try (isOther ? commitment : live).marked(refusal: nil)
    // Another row may have displaced any earlier reveal.
    let earlier = isOther || hasRival ? try source.refusals(on: slot.question) : []
    let reveals = (earlier + refusals).filter {
      guard case .reveal = $0.operation else { return false }
      return Slot(of: $0.operation) == slot
    }
    for reveal in reveals.sorted(by: { $0.stamp < $1.stamp }) {
      row = try LiveTables.row(of: row, revealedBy: reveal) ?? row
    }
    // One code for all, so that the row does not depend on which reveal was refused last.
    let isLate = try !awaitsReveal && !AnswerRow(row).posting.comparedText.isEmpty
    change = .row(try row.marked(refusal: isLate ? Source.lateCode : nil))
  }
}

/// The fields of an ask, an answer or a debate message on which a ruling depends.
private struct JudgedRow {
  let stamp: OperationStamp
  let isErased: Bool

  init(_ row: Row) throws(RestoreError) {
    if row.table == AnswerRow.schema.number {
      let answer = try AnswerRow(row)
      self.init(answer.stamp, isErased: answer.posting.erasure != nil)
    } else if row.table == DebateRow.schema.number {
      let message = try DebateRow(row)
      self.init(message.stamp, isErased: message.posting.erasure != nil)
    } else {
      let ask = try QuestionRow(row)
      self.init(ask.stamp, isErased: false)
    }
  }

  private init(_ stamp: OperationStamp, isErased: Bool) {
    self.stamp = stamp
    self.isErased = isErased
  }
}

extension Row {
  /// Returns an ask, an answer or a debate message with the code of its refusal, or without any.
  package func marked(refusal code: UInt8?) throws(RestoreError) -> Row {
    if table == AnswerRow.schema.number {
      var answer = try AnswerRow(self)
      answer.refusal = code
      return answer.row
    }
    if table == DebateRow.schema.number {
      var message = try DebateRow(self)
      message.refusal = code
      return message.row
    }
    var ask = try QuestionRow(self)
    ask.refusal = code
    return ask.row
  }
}

extension LiveTables {
  /// Returns the row that a reveal makes of a committed answer; `nil` if it changes nothing.
  fileprivate static func row(of commitment: Row, revealedBy reveal: RefusedOperation)
    throws(RestoreError) -> Row?
  {
    var tables = LiveTables(hashesRows: false)
    try tables.restore(commitment)
    try tables.finishRestore()
    var rows: [Row] = []
    tables.dispatch(reveal.operation, at: reveal.stamp, into: &rows)
    guard let row = rows.last, try AnswerRow(row).stamp == AnswerRow(commitment).stamp else {
      return nil
    }
    return row
  }
}

extension ExpiryPage {
  /// Rules on the slots of refused operations and of rivals. The refusals complete those below
  /// `nextHeight`.
  package init(
    ruling refusals: [RefusedOperation], _ rivals: [Rival], nextHeight: UInt64,
    from source: some RulingSource
  ) throws {
    self.init([MirroredRow]())
    var slots = ChunkedMap<Slot, [RefusedOperation]>()
    for rival in rivals { slots[rival.slot] = [] }
    for refusal in refusals {
      guard let slot = Slot(of: refusal.operation) else { continue }
      slots[slot] = (slots[slot] ?? []) + [refusal]
    }
    // Used only for lookup.
    let rivalled = Set(rivals.map(\.slot))
    rulings = try slots.map {
      try Ruling(on: $0.key, $0.value, hasRival: rivalled.contains($0.key), from: source)
    }.reversed()
    ruledRivals = rivals
    nextRulingHeight = nextHeight
  }

  /// The questions that its rulings concern, possibly several times.
  package var ruledQuestions: [QuestionID] { rulings.map(\.slot.question) }
}
