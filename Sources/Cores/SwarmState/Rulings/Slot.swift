package import Operations
internal import Primitives
package import Records

/// The key for which operations compete: of an ask, an answer, a debate message or one resolver's
/// ground truth.
package struct Slot: Hashable, Comparable, Sendable {
  /// The removal of the slot's row, which is its table and key.
  let key: Row
  let kind: Kind
  package let question: QuestionID

  enum Kind: CaseIterable {
    case ask, answer, message, truth

    var schema: TableSchema {
      switch self {
      case .ask: LiveTables.questionSchema
      case .answer: LiveTables.answerSchema
      case .message: LiveTables.debateSchema
      case .truth: LiveTables.resolutionSchema
      }
    }
  }

  private init(_ kind: Kind, of question: QuestionID, _ rest: [ColumnValue] = []) {
    self.kind = kind
    self.question = question
    key = Row(removing: [question.column] + rest, from: kind.schema)
  }

  /// Returns the slot of an operation; `nil` if it has none.
  package init?(of operation: SwarmOperation) {
    switch operation {
    case .ask(let posting): self.init(.ask, of: posting.question)
    case .answer(let posting): self.init(.answer, of: posting.question, [posting.agent.column])
    case .commit(let answer): self.init(.answer, of: answer.question, [answer.agent.column])
    case .reveal(let answer):
      self.init(.answer, of: answer.posting.question, [answer.posting.agent.column])
    case .debate(let message): self.init(of: DebateRow(message: message, stamp: .none).row)
    case .resolve(let truth):
      self.init(.truth, of: truth.question, [(truth.correction?.declarer ?? truth.resolver).column])
    case .retention:
      guard let redaction = Redaction(operation) else { return nil }
      self.init(of: redaction.row)
    // open set: the ledger's refusal of any other operation changes no figure.
    default: return nil
    }
  }

  /// Returns the slot of a row; `nil` if its table has none.
  init?(of row: Row) {
    // order: a row's values are an array in column order.
    self.init(table: row.table, row.values)
  }

  private init?(table: UInt16, _ columns: [ColumnValue]) {
    guard let kind = Kind.allCases.first(where: { $0.schema.number == table }),
      columns.count >= kind.schema.keyColumnCount, let question = QuestionID(column: columns[0])
    else { return nil }
    self.init(kind, of: question, Array(columns[1..<kind.schema.keyColumnCount]))
  }

  /// Orders slots by table and key, so that an ask precedes its answers.
  package static func < (left: Slot, right: Slot) -> Bool {
    left.key.encoded.lexicographicallyPrecedes(right.key.encoded)
  }
}

extension Slot: ColumnCoded {
  static var columnType: ColumnType { .bytes }
  var column: ColumnValue { .bytes(key.encoded) }

  init?(column: ColumnValue) {
    // The caller reports the column as invalid, whatever the cause.
    guard case .bytes(let bytes) = column, let (table, columns) = try? Row.decode(bytes) else {
      return nil
    }
    self.init(table: table, columns)
  }
}

/// An operation that lost its slot in the live tables, and that the ledger may yet accept. The slot
/// needs a ruling once that operation is executed. Its row is node-local.
package struct Rival: Comparable, Sendable {
  package fileprivate(set) var slot = Slot.none
  /// `.none` if the ruling is due without a further operation.
  var stamp = OperationStamp.none
  /// Whether the ledger has only a commitment, so that the ruling is due when reveals end.
  var awaitsReveal = false

  /// Orders rivals by slot.
  package static func < (left: Rival, right: Rival) -> Bool {
    (left.slot, left.stamp, left.awaitsReveal ? 1 : 0)
      < (right.slot, right.stamp, right.awaitsReveal ? 1 : 0)
  }
}

extension Slot {
  fileprivate static let none = Slot(.ask, of: QuestionID(high: 0, low: 0))
}

extension Rival: LiveRow {
  static let schema = TableSchema(
    of: Rival.self, number: 161, name: "rival", keyColumnCount: 6, residency: .resident,
    lifetime: .state, isSealed: true)

  init(for slot: Slot, _ stamp: OperationStamp = .none, awaitsReveal: Bool = false) {
    self.slot = slot
    self.stamp = stamp
    self.awaitsReveal = awaitsReveal
  }

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&slot, "slot")
    columns.visit(&stamp)
    var flag: UInt8 = awaitsReveal ? 1 : 0
    columns.visit(&flag, "awaits_reveal", in: 0...1)
    awaitsReveal = flag == 1
  }

  func restore(into tables: inout LiveTables, _: Digest) { tables.rulings.rivals[self] = () }
}
