internal import Merkle
package import Primitives
package import Records

/// An undo log of recent blocks. It proves rows and lanes at an earlier height that has a certified
/// header, after the ledger has advanced.
///
/// For each height it keeps the tree before the block, which shares unchanged nodes with the
/// current tree, and the rows and lane heads that the block replaced. The state at a height is the
/// current state with all later replacements undone.
///
/// Invariants:
/// - H1: the retained heights are contiguous and end at the ledger's height.
/// - H2: a proof at a height equals the proof of a ledger that stopped there.
/// - H3: after `trim` there are at most `heightsMax` steps. They hold at most `rowsMax` rows and
///   `bytesMax` bytes, unless only the last block remains.
package struct LedgerHistory: Sendable {
  /// The maximum number of blocks that can be undone.
  package static let heightsMax = 64
  /// The maximum number of retained rows; about 100 MB with their tree paths.
  package static let rowsMax = 65_536
  /// The row count above which heights below the certified one are discarded.
  private static let supersededRowsMax = 2_048
  /// The maximum size of the retained rows, old and new versions together.
  package static let bytesMax = 64 << 20

  /// The state roots at a height, as headers certify them.
  package struct Roots: Hashable, Sendable {
    package let height: UInt64
    package let rows: Digest
    package let lanes: Digest

    package init(height: UInt64, rows: Digest, lanes: Digest) {
      self.height = height
      self.rows = rows
      self.lanes = lanes
    }
  }

  /// Trimmed heights. Destroying this value frees their memory, which is slow.
  package struct Discarded: Sendable {
    fileprivate var steps: [Step] = []
    package fileprivate(set) var rowCount = 0
    package fileprivate(set) var byteCount = 0

    package init() {}
  }

  /// The undo record of one block.
  fileprivate struct Step: Sendable {
    /// The state before the block.
    let before: Roots
    /// The tree before the block.
    var trie: SparseMerkleTrie
    /// In ascending order of key.
    var rows: [RowChange] = []
    // Only for lookup: no result depends on the order.
    var oldHeads: [LaneID: LaneHead?] = [:]

    /// The size of the rows. A row shared with a later step counts in both.
    var byteCount: Int { rows.reduce(0) { $0 + $1.byteCount } }

    /// Returns the block's change to the row with a trie key, if any.
    func change(of key: Digest) -> RowChange? {
      rows.binarySearch(for: key) { $0.key }.map { rows[$0] }
    }
  }

  /// A row that a block wrote.
  fileprivate struct RowChange: Sendable {
    let key: Digest
    /// The old row; `nil` if there was none.
    let before: Row?
    /// The new row or its removal; `nil` if it must be read from storage.
    let after: Row?

    var byteCount: Int { (before?.encoded.count ?? 0) + (after?.encoded.count ?? 0) }
  }

  private var steps: [Step] = []
  package private(set) var rowCount = 0
  package private(set) var byteCount = 0
  /// The current tree.
  private var trie: SparseMerkleTrie
  /// The roots at the ledger's height.
  package private(set) var current: Roots

  /// Starts at the ledger's current state, with no earlier heights.
  package init(at ledger: borrowing Ledger) {
    current = Roots(height: ledger.height, rows: ledger.rowsRoot, lanes: ledger.lanesRoot)
    trie = ledger.trie
  }

  /// The lowest retained height.
  package var firstHeight: UInt64 { steps.first?.before.height ?? current.height }

  /// Returns the roots at a height, or `nil` if it is not retained.
  package func roots(at height: UInt64) -> Roots? {
    if height == current.height { return current }
    return undoSteps(height).first?.before
  }

  /// Returns the steps to undo to reach a height, earliest first; empty if it is not retained.
  private func undoSteps(_ height: UInt64) -> ArraySlice<Step> {
    guard height >= firstHeight, height < current.height else { return [] }
    return steps[Int(height - firstHeight)...]
  }
}

extension LedgerHistory {
  /// Records the rows and lane heads that a block replaced. Call it right after execution.
  ///
  /// - Parameters:
  ///   - executed: the result of executing the block.
  ///   - changes: the changes of this block only.
  ///   - ledger: the ledger after the block.
  ///   - readRow: reads a row as it was before the block. Called only for rows that existed and
  ///     that no retained block wrote.
  package mutating func record(
    _ executed: ExecutedBlock, _ changes: LedgerChanges, of ledger: borrowing Ledger,
    readRow: (_ table: UInt16, _ key: [ColumnValue]) throws -> Row?
  ) rethrows {
    precondition(
      executed.height == current.height + 1, "H1: \(executed.height) after \(current.height)")
    precondition(
      changes.rows.count == changes.edits.count
        && changes.rows.count == changes.areReplacing.count,
      "the changes of a block are incomplete")
    var step = Step(before: current, trie: trie)
    for (lane, head) in changes.replacedHeads { step.oldHeads[lane] = .some(head) }
    step.rows.reserveCapacity(changes.rows.count)
    for (index, key) in changes.edits.lazy.map(\.key).enumerated() {
      let row = changes.rows[index]
      var before: Row?
      if changes.areReplacing[index] {
        let columnCount = Ledger.keyColumnCount(of: row.table)
        before =
          try changes.expired[key] ?? newest(key)
          ?? readRow(row.table, (0..<columnCount).map { row[$0] })
      }
      step.rows.append(RowChange(key: key, before: before, after: row))
    }
    rowCount += step.rows.count
    byteCount += step.byteCount
    steps.append(step)
    trie = ledger.trie
    current = Roots(
      height: executed.height, rows: executed.rowsRoot, lanes: executed.lanesRoot)
  }

  /// Returns the current row for a trie key if a retained block wrote it. Searches newest first,
  /// which finds frequently updated rows early.
  private func newest(_ key: Digest) -> Row? {
    for step in steps.reversed() {
      if let change = step.change(of: key) { return change.after }
    }
    return nil
  }

  /// Discards the earliest heights that exceed the limits. Proofs use the `certified` height, and
  /// earlier ones only while a handover is missing.
  package mutating func trim(
    toBytes bytesMax: Int = LedgerHistory.bytesMax, certified: UInt64 = 0,
    into discarded: inout Discarded
  ) {
    var count = 0
    while steps.count - count > LedgerHistory.heightsMax
      || rowCount > LedgerHistory.supersededRowsMax && steps[count].before.height < certified
      || (rowCount > LedgerHistory.rowsMax || byteCount > bytesMax) && steps.count - count > 1
    {
      rowCount -= steps[count].rows.count
      let bytes = steps[count].byteCount
      byteCount -= bytes
      discarded.rowCount += steps[count].rows.count
      discarded.byteCount += bytes
      count += 1
    }
    discarded.steps += steps[..<count]
    steps.removeFirst(count)
    precondition(
      steps.count <= LedgerHistory.heightsMax
        && (steps.count <= 1 || (rowCount <= LedgerHistory.rowsMax && byteCount <= bytesMax)),
      "H3: \(steps.count) steps with \(rowCount) rows of \(byteCount) bytes")
  }

  /// Extends the history backward over a block that changed only height and time, as empty blocks
  /// do. Returns false if the block changed more. This recovers an idle ledger's history after a
  /// restart.
  package mutating func extendBackward(
    _ roots: Roots, timestamp: UInt64, in ledger: borrowing Ledger
  ) throws -> Bool {
    precondition(ledger.height == current.height, "H1: a ledger of height \(ledger.height)")
    guard roots.height + 1 == firstHeight, steps.count < LedgerHistory.heightsMax,
      roots.lanes == (steps.first?.before ?? current).lanes
    else { return false }
    let row = Ledger.supplyRow(
      height: roots.height, timestamp: timestamp, minted: ledger.minted, treasury: ledger.treasury)
    let key = row.trieKey(Ledger.supplySchema)
    var trie = steps.first?.trie ?? trie
    _ = try trie.apply([TrieEdit(key: key, value: row.digest)])
    guard trie.root == roots.rows else { return false }
    var step = Step(before: roots, trie: trie)
    step.rows = [RowChange(key: key, before: row, after: nil)]
    rowCount += 1
    byteCount += step.byteCount
    steps.insert(step, at: 0)
    return true
  }

  /// Switches to the ledger's current tree, another representation of the same leaves. Earlier
  /// heights are derived from it so that they do not keep the whole old tree in memory.
  package mutating func rebase(_ ledger: borrowing Ledger) {
    precondition(ledger.rowsRoot == current.rows, "H2: a tree of height \(ledger.height)")
    trie = ledger.trie
    var pastTrie = trie
    for index in steps.indices.reversed() {
      let undo = steps[index].rows.map { TrieEdit(key: $0.key, value: $0.before?.digest) }
      // Corruption is reported when the data is needed; the old tree remains usable.
      guard (try? pastTrie.apply(undo)) != nil, pastTrie.root == steps[index].before.rows else {
        return
      }
      steps[index].trie = pastTrie
    }
  }

  /// Discards all earlier heights.
  package mutating func reset(at ledger: borrowing Ledger) { self = LedgerHistory(at: ledger) }

  // MARK: Historical reads

  /// Returns the inclusion or exclusion proof of a key at a height, or `nil` if the height is not
  /// retained.
  ///
  /// `readRow` reads the row at the current height. Throws `HistoryError` if that row does not
  /// match the ledger's tree.
  package func prove(
    table: UInt16, key: [ColumnValue], atHeight height: UInt64, in ledger: borrowing Ledger,
    readRow: () throws -> Row?
  ) throws -> FinalRowPath? {
    precondition(ledger.height == current.height, "H1: a ledger of height \(ledger.height)")
    guard let roots = roots(at: height) else { return nil }
    let laterSteps = undoSteps(height)
    let trieKey = Row.trieKey(table: table, key)
    let row: Row?
    if let replaced = laterSteps.lazy.compactMap({ $0.change(of: trieKey) }).first {
      row = replaced.before
    } else {
      row = try newest(trieKey) ?? readRow()
    }
    let provenRow = row.flatMap { $0.isRemoval ? nil : $0 }
    let path = FinalRowPath(
      // order: an array of columns, no hash table.
      table: table, key: key, values: provenRow?.values,
      path: try (laterSteps.first?.trie ?? trie).proof(of: trieKey))
    guard path.path.proves(provenRow?.digest, of: trieKey, under: roots.rows) else {
      throw HistoryError(table: table, height: height)
    }
    return path
  }

  /// Returns all lane heads at a height's cut, sorted, or `nil` if the height is not retained.
  package func laneHeads(atHeight height: UInt64, in ledger: borrowing Ledger) -> [LaneHead]? {
    precondition(ledger.height == current.height, "H1: a ledger of height \(ledger.height)")
    guard roots(at: height) != nil else { return nil }
    let laterSteps = undoSteps(height)
    return ledger.laneHeads.compactMap { head in
      guard let replaced = laterSteps.lazy.compactMap({ $0.oldHeads[head.lane] }).first else {
        return head
      }
      return replaced
    }
  }
}

/// A mismatch between a stored row and the ledger's tree.
package struct HistoryError: Error, Hashable, CustomStringConvertible {
  package let table: UInt16
  /// The height of the requested proof.
  package let height: UInt64

  package var description: String {
    "a stored row of table \(table) is not covered by the row root of height \(height)"
  }
}
