internal import AnswerCore
package import Merkle
internal import Operations
package import Primitives
package import Records
package import SwarmState

/// A builder that restores the final state from storage. It accepts the newest row of every key
/// exactly once, in any order.
///
/// If the row tree is available, only resident rows are needed: those outside `historyTables`, and
/// those that `addOpenQuestions` reads.
///
/// It can also build the live tables at the state's cut: those of a node that has applied exactly
/// the bundles below the cut, and no `Ruling` yet.
package struct StateRestorer {
  private var ledger: Ledger
  private let hasLiveTables: Bool
  private var stakes: [RestoredStake] = []
  /// The row tree, if available; otherwise it is built from `leaves`.
  private let tree: SparseMerkleTrie?
  private var leaves: [TrieSummary.Leaf] = []
  /// Whether the tree contains all leaves checked so far.
  private var hasMatchedTree = true
  /// The number of rows added. Of `Ledger.unloadedSchemas`, it counts one per open question.
  package private(set) var rowCount = 0

  private var refusedOperations: [(stamp: OperationStamp, operation: [UInt8])] = []
  private var tombstones: [Tombstone] = []

  /// Creates an empty restorer. `tree` is the row tree, if available.
  package init(
    chain: ChainID, withLiveTables hasLiveTables: Bool = false, tree: SparseMerkleTrie? = nil
  ) {
    ledger = Ledger(restoring: chain)
    self.tree = tree
    self.hasLiveTables = hasLiveTables
    if hasLiveTables { ledger.tables = LiveTables() }
  }

  /// The tables that grow with history, and that startup does not scan.
  package static let historyTables = Ledger.schemas.filter { $0.residency != .resident }.map(
    \.number)
  private static let questionTables = Ledger.unloadedSchemas.map(\.number)

  /// The unsettled questions. Valid once the resident and unloadable tables are added.
  package var openQuestions: [QuestionID] { ledger.activeQuestions }

  /// Adds a row, with its trie key if known. Throws if no ledger could have written the row.
  package mutating func add(_ row: Row, at key: Digest? = nil) throws(RestoreError) {
    if row.table == LiveTables.tombstoneSchema.number {
      let tombstone = try Tombstone(decoding: row)
      ledger.summary.update { $0.unload(tombstone.question) }
      if hasLiveTables { tombstones.append(tombstone) }

    } else if Ledger.isLive(row.table) {
      try ledger.tables.restore(row)
    } else {
      try ledger.restore(row, &stakes)
      if hasLiveTables, row.table == Ledger.refusedSchema.number {
        refusedOperations.append(try Ledger.refused(FinalColumns(row: row)))
      }
    }
    let key = key ?? row.trieKey(columnCount: Ledger.keyColumnCount(of: row.table))
    leaves.append(TrieSummary.Leaf(key: key, value: row.digest))
    if !StateRestorer.historyTables.contains(row.table) { ledger.residentRowCount += 1 }
    if row.table == Ledger.questionStateSchema.number {
      if try !Ledger.lifecycle(row).isOver { rowCount += 1 }
    } else if !Self.questionTables.contains(row.table) {
      rowCount += 1
    }
    guard tree != nil, leaves.count == 1 << 19 else { return }
    // An unreadable tree counts as a mismatch.
    hasMatchedTree = (try? matchesTree()) ?? false
    leaves.removeAll(keepingCapacity: true)
  }

  /// Adds the rows of the open questions, and leaves all others unloaded.
  package mutating func addOpenQuestions(_ questions: [QuestionID], read: RowLookup.Reader) throws {
    guard let tree else { preconditionFailure("settled questions are skipped without a tree") }
    ledger.trie = tree
    ledger.summary.update { $0.hasUnloaded = true }
    for question in questions {
      let answers = try Ledger.evictableTables.flatMap {
        try read(.prefix($0, [.bytes(question.bytes)]))
      }
      for row in try ledger.rows(of: question, in: Ledger.unloadedSchemas, read) + answers {
        try add(row)
      }
    }
  }

  /// Returns whether every added row matches its leaf in the supplied tree. The root alone cannot
  /// show this: a disk that lost a write holds stale rows that are individually valid. To detect
  /// missing rows, compare `rowCount` with the ledger's `restoreRowCount`.
  package mutating func matchesTree() throws(TrieFileError) -> Bool {
    guard let tree else { return true }
    leaves.sort { $0.key < $1.key }
    return try tree.contains(leaves) && hasMatchedTree
  }

  /// Returns the restored ledger. The caller must compare its `root` with the certified root.
  package consuming func finish() throws(RestoreError) -> Ledger {
    var ledger = try buildLedger()
    ledger.evictAnswers()
    return ledger
  }

  private consuming func buildLedger() throws(RestoreError) -> Ledger {
    try ledger.tables.finishRestore()
    for index in ledger.questions.indices {
      ledger.questions[index].adopt(ledger.tables.question(ledger.questions[index].question)?.terms)
    }
    try ledger.attach(stakes)
    ledger.updateWatermark()
    for index in ledger.questions.indices {
      ledger.publishLifecycle(of: index)
      guard !ledger.questions[index].lifecycle.isOver else { continue }
      ledger.attachUnstaked(to: index)
      ledger.openAnswerRowCount += ledger.questions[index].answerRowCount
    }
    ledger.openRefusalCount = ledger.activeQuestions.reduce(0) {
      $0 + ledger.summary.questions.refusals(of: $1).count
    }
    ledger.openMessageCount = ledger.activeQuestions.reduce(0) {
      $0 + ledger.tables.messageCount(in: $1)
    }
    while ledger.validatorSets.count > 3, let oldest = ledger.validatorSets.entries.first?.key {
      ledger.validatorSets[oldest] = nil
    }
    if let tree { ledger.trie = tree } else { ledger.trie = try StateRestorer.tree(over: &leaves) }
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

  /// Returns the restored ledger and the live tables, which must have been requested. Appends to
  /// `changes` the live-table rows that add to or override the final state; later rows replace
  /// earlier ones.
  package consuming func finish(
    into changes: inout [Row]
  ) throws(RestoreError) -> (ledger: Ledger, tables: LiveTables) {
    precondition(hasLiveTables, "live tables were not requested")
    var unapplied = refusedOperations
    let tombstones = tombstones
    var ledger = try buildLedger()
    var tables = ledger.tables
    ledger.tables = tables.withoutHash
    ledger.evictAnswers()
    try tables.restore(tombstones)
    if !tombstones.isEmpty { tables.recordExpiry(before: ledger.height + 1, into: &changes) }
    // Each lane must be applied in order (I8 of the tables); the order across lanes is free.
    unapplied.sort { $0.stamp < $1.stamp }
    for entry in unapplied { tables.apply(entry.operation, at: entry.stamp, into: &changes) }
    return (ledger, tables)
  }
}
