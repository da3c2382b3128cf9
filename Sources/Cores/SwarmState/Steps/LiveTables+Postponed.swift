internal import Operations
internal import Primitives
package import Records

/// An operation that waits for its rules.
package struct PostponedOperation: Sendable {
  let row: PostponedRow
}

/// Operations that wait for their rules, in storage.
struct PostponedOperations {
  /// So many are read at once, and make a part.
  static let partMax: UInt32 = 64

  /// The first part that is left.
  var first: UInt32 = 0
  /// Where the next operation goes.
  var next: (part: UInt32, place: UInt32) = (0, 0)
  /// The parts before this one are to be gone through, once so many operations are in storage.
  var due: (before: UInt32, stored: Int) = (0, 0)
  /// What is left of the part that is being gone through, the next operation last; `nil` between
  /// two parts.
  var open: [PostponedRow]?

  var isEmpty: Bool { first == next.part && next.place == 0 && open == nil }
}

/// Postponing: a node may hear of an operation before it has executed the block with which the
/// operation's rules come into force (`RulesInForce`).
///
/// ```
/// operation ── rules in force? ── yes, and it is later ──► applied
///                   │    └─────── yes, and it is not ────► passed over
///                   ▼ not yet                                  ▲
///             a row of the node's own ── the rules rise ───────┴──► applied
/// ```
///
/// It takes its place among the others by its stamp, as if it had come later. While some wait, the
/// tables may lack what those of another node with the same lanes have.
extension LiveTables {
  /// Operations that wait for their rules, in parts of up to 64.
  package static let postponedSchema = TableSchema(
    of: PostponedRow.self, number: 27, name: "postponed", keyColumnCount: 2, isSealed: true)

  /// Whether operations wait for their rules, or have just to be gone through.
  package var hasPostponed: Bool { !postponed.isEmpty }

  /// Whether some of them wait whose rules are in force.
  package var hasDuePostponed: Bool { isTakingUp || postponed.first < postponed.due.before }

  /// Whether operations that have waited are being gone through: nothing else may be applied.
  package var isTakingUp: Bool { postponed.open != nil }

  /// Goes by other rules from the next operation on; what has waited for them is to be taken up.
  package mutating func follow(_ rules: RulesInForce) {
    let haveRisen = rules.rises != inForce.rises
    inForce = rules
    if haveRisen, !postponed.isEmpty { endPart() }
  }

  /// Has all that waits taken up, once it is in storage.
  private mutating func endPart() {
    if postponed.next.place > 0 { postponed.next = (postponed.next.part + 1, 0) }
    postponed.due = (postponed.next.part, totals.appliedOperations)
  }

  /// Keeps an operation whose rules are in force until all before it was taken up.
  mutating func postponeAgain(
    _ operation: [UInt8], at stamp: OperationStamp, into rows: inout [Row]
  ) {
    postpone(operation, at: stamp, into: &rows)
    endPart()
  }

  /// Keeps an operation until its rules are in force.
  mutating func postpone(
    _ operation: [UInt8], at stamp: OperationStamp, into rows: inout [Row]
  ) {
    let (part, place) = postponed.next
    let row = PostponedRow(part: part, place: place, stamp: stamp, operation: operation)
    rows.append(row.row)
    let isFull = place + 1 == PostponedOperations.partMax
    postponed.next = isFull ? (part + 1, 0) : (part, place + 1)
  }

  /// Begins with the next part of what has waited, if there is one and the first `operations` are
  /// in storage; then it is `wanted`.
  package mutating func beginTakingUp(stored operations: Int) -> Bool {
    guard postponed.first < postponed.due.before, operations >= postponed.due.stored,
      eviction.current == nil
    else { return false }
    precondition(
      work.earlier == nil && loading.needed == nil && postponed.open == nil,
      "operations that have waited are taken up within another one")
    postponed.open = []
    loading.needed = .postponed(part: postponed.first)
    return true
  }

  /// Goes on with what has waited, as far as `effort` goes; true when the part is done.
  package mutating func takeUp(within effort: inout Int, into rows: inout [Row]) -> Bool {
    guard isTakingUp else { return true }
    guard goOn(within: &effort, into: &rows) else { return false }
    while let waiting = postponed.open?.last {
      guard effort > 0 else { return false }
      postponed.open?.removeLast()
      rows.append(waiting.removal)
      guard apply(waiting.operation, at: waiting.stamp, within: &effort, into: &rows) else {
        return false
      }
    }
    postponed.open = nil
    return true
  }

  /// Takes a part as it was read.
  mutating func open(_ part: [PostponedOperation]) {
    postponed.open = part.map(\.row).sorted { $0.place > $1.place }
    postponed.first += 1
  }
}

struct PostponedRow: LiveRow {
  static var schema: TableSchema { LiveTables.postponedSchema }

  var part: UInt32 = 0
  var place: UInt32 = 0
  var stamp = OperationStamp.none
  var operation: [UInt8] = []

  mutating func visit(_ columns: inout Columns) {
    columns.visit(&part, "part")
    columns.visit(&place, "place")
    columns.visit(&stamp)
    columns.visit(&operation, "operation")
  }

  func restore(into tables: inout LiveTables, _: Digest) throws(RestoreError) {
    let known = tables.postponed
    tables.postponed.first = known.isEmpty ? part : min(known.first, part)
    tables.postponed.next = (max(known.next.part, part + 1), 0)
  }
}
