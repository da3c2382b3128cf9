internal import AnswerCore
package import Merkle
internal import Operations
package import Primitives
package import Records
package import SwarmState

/// A final state on its way from stored rows back into memory: the newest row of every key, in any
/// order, each once.
///
/// When the tree over the rows is at hand, only those are wanted that stay in memory: of all tables
/// but `evictableTables`, and then of these the rows that begin with a question of `waiting`.
///
/// Of the same rows it makes, if asked, the live tables at the state's cut too: what a node's own
/// live tables hold when it has applied every bundle below the cut and no other.
package struct StateRestoring {
  private var ledger: Ledger
  private let hasLiveTables: Bool
  private var stakes: [RestoredStake] = []
  /// The tree over the rows, when it is at hand; else it is made of `leaves`.
  private let tree: SparseMerkleTrie?
  private var leaves: [TrieSummary.Leaf] = []
  /// Whether the tree has the leaves that were compared with it so far.
  private var isFitting = true
  /// The number of rows that it was given.
  package private(set) var rowCount = 0
  /// Whether questions that are over stay unloaded. The rows of `questionStateSchema` must then
  /// come first.
  package var skipsSettled = false
  private var refused: [(stamp: OperationStamp, operation: [UInt8])] = []
  private var tombstones: [Tombstone] = []

  /// Begins without rows; `tree` is the one over them, when it is at hand.
  package init(
    chain: ChainID, withLiveTables hasLiveTables: Bool = false, tree: SparseMerkleTrie? = nil
  ) {
    ledger = Ledger(restoring: chain)
    self.tree = tree
    self.hasLiveTables = hasLiveTables
    if hasLiveTables { ledger.tables = LiveTables() }
  }

  /// The tables of which storage keeps what is over.
  package static let tablesLeft =
    Ledger.tablesAtRest + [
      Ledger.refusedSchema.number, Ledger.decisionPartSchema.number,
      Ledger.verificationSchema.number, Ledger.refusalIndexSchema.number,
    ]
    + LiveTables.diskOnlyTables + PanelTables.diskOnly.map(\.number)

  /// Questions that are not over, once the rows of all other tables are there.
  package var waiting: [QuestionID] { ledger.waiting }

  /// Takes a row, and its place in the tree over rows when that is known. Throws what is wrong with
  /// a row that no ledger wrote.
  package mutating func add(_ row: Row, at key: Digest? = nil) throws(RestoreError) {
    if row.table == LiveTables.tombstoneSchema.number {
      let tombstone = try Tombstone(decoding: row)
      ledger.summary.update { $0.unload(tombstone.question) }
      if hasLiveTables { tombstones.append(tombstone) }
    } else if skipsSettled, try isSettled(row) {
      if Ledger.isLive(row.table) { try ledger.tables.skip(row) }
    } else if Ledger.isLive(row.table) {
      try ledger.tables.restore(row)
    } else {
      try ledger.restore(row, &stakes)
      if hasLiveTables, row.table == Ledger.refusedSchema.number {
        refused.append(try Ledger.refused(FinalColumns(row: row)))
      }
    }
    let key = key ?? row.trieKey(columnCount: Ledger.keyColumnCount(of: row.table))
    leaves.append(TrieSummary.Leaf(key: key, value: row.digest))
    if !StateRestoring.tablesLeft.contains(row.table) { ledger.lastingRowCount += 1 }
    rowCount += 1
    guard tree != nil, leaves.count == 1 << 19 else { return }
    // A tree that cannot be read fits nothing.
    isFitting = (try? fitsTree()) == true
    leaves.removeAll(keepingCapacity: true)
  }

  private mutating func isSettled(_ row: Row) throws(RestoreError) -> Bool {
    guard Ledger.unloadedSchemas.contains(where: { $0.number == row.table }) else { return false }
    let question: QuestionID = try row.identifier(0)
    guard row.table == Ledger.questionStateSchema.number else {
      return ledger.questionIndexes[question] == nil
    }
    guard try Ledger.life(row).isOver else { return false }
    ledger.summary.update { $0.unload(question) }
    return true
  }

  /// Whether each row is the one that the tree at hand has in its place. Its root says nothing of
  /// them: a disk that lost a write has older rows, which are sound by themselves. Whether some are
  /// missing, `rowCount` says, which was the ledger's `restoreRowCount`.
  package mutating func fitsTree() throws(TrieFileError) -> Bool {
    guard let tree else { return true }
    leaves.sort { $0.key < $1.key }
    return try tree.contains(leaves) && isFitting
  }

  /// Ends with the last row; compare the ledger's `root` with the one that was certified.
  package consuming func finish() throws(RestoreError) -> Ledger {
    var ledger = try whole()
    ledger.rest()
    return ledger
  }

  private consuming func whole() throws(RestoreError) -> Ledger {
    try ledger.tables.finishRestore()
    for index in ledger.questions.indices {
      ledger.questions[index].adopt(ledger.tables.question(ledger.questions[index].question)?.terms)
    }
    try ledger.attach(stakes)
    ledger.updateWatermark()
    for index in ledger.questions.indices {
      ledger.noteLife(of: index)
      guard !ledger.questions[index].life.isOver else { continue }
      ledger.attachUnstaked(to: index)
      ledger.openAnswerRowCount += ledger.questions[index].answerRowCount
    }
    ledger.openRefusalCount = ledger.waiting.reduce(0) {
      $0 + ledger.summary.questions.refusals(of: $1).count
    }
    ledger.openWordCount = ledger.waiting.reduce(0) { $0 + ledger.tables.wordCount(in: $1) }
    while ledger.sets.count > 3, let oldest = ledger.sets.entries.first?.key {
      ledger.sets[oldest] = nil
    }
    if let tree { ledger.trie = tree } else { ledger.trie = try StateRestoring.tree(over: &leaves) }
    ledger.rowCount = ledger.trie.count
    return ledger
  }

  private static func tree(
    over leaves: inout [TrieSummary.Leaf]
  ) throws(RestoreError) -> SparseMerkleTrie {
    leaves.sort { $0.key < $1.key }
    guard zip(leaves, leaves.dropFirst()).allSatisfy({ $0.key < $1.key }) else {
      throw RestoreError(Ledger.supplySchema.number, .repeatedKey)
    }
    return SparseMerkleTrie(leaves, isPacked: leaves.count >= SparseMerkleTrie.residentLeavesMax)
  }

  /// Ends with the last row, for who asked for live tables. `changes` takes the rows of the live
  /// tables that are not among those of the final state, or stand for one of them; a later one
  /// replaces an earlier one.
  package consuming func finish(
    into changes: inout [Row]
  ) throws(RestoreError) -> (ledger: Ledger, tables: LiveTables) {
    precondition(hasLiveTables, "live tables were not asked for")
    var late = refused
    let tombstones = tombstones
    var ledger = try whole()
    var tables = ledger.tables
    ledger.tables = tables.withoutHash
    ledger.rest()
    try tables.restore(tombstones)
    if !tombstones.isEmpty { tables.noteExpiry(before: ledger.height + 1, into: &changes) }
    // In an order in which each lane ascends (I8 of the tables); beyond that none matters.
    late.sort { $0.stamp < $1.stamp }
    for entry in late { tables.apply(entry.operation, at: entry.stamp, into: &changes) }
    return (ledger, tables)
  }
}
