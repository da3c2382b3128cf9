internal import Merkle
package import Primitives
package import Records

/// What the last blocks changed, so that rows and lanes can be shown as they were at an earlier
/// height, which a certified header vouches for while the ledger has moved on.
///
/// It keeps, for each height, the tree as it was before its block, which shares with the present
/// one what did not change, and the rows and heads that the block replaced. The state at a height
/// is the present one under all that was replaced since.
///
/// Invariants:
/// - H1: the heights kept are without gaps and end with the ledger's own.
/// - H2: what is proven at a height is what a ledger that stopped there would prove.
/// - H3: after `trim` there are at most `heightsMax` steps, and at most `rowsMax` rows of
///   `bytesMax` bytes in them unless they belong to the last block alone.
package struct LedgerHistory: Sendable {
  /// Blocks that can be undone.
  package static let heightsMax = 64
  /// Rows that are kept with their ways in the tree, some 100 MB.
  package static let rowsMax = 65_536
  /// Rows beyond which heights below the certified one go.
  private static let supersededRowsMax = 2_048
  /// Bytes of the rows, before and after.
  package static let bytesMax = 64 << 20

  /// The state at a height, as headers vouch for it.
  package struct Roots: Hashable, Sendable {
    /// The height.
    package let height: UInt64
    /// The root over the rows.
    package let rows: Digest
    /// The root over the lanes.
    package let lanes: Digest

    package init(height: UInt64, rows: Digest, lanes: Digest) {
      self.height = height
      self.rows = rows
      self.lanes = lanes
    }
  }

  /// Heights that were let go of. Their memory is freed with this value, which takes long.
  package struct Forgotten: Sendable {
    fileprivate var steps: [Step] = []
    /// Their rows.
    package fileprivate(set) var rowCount = 0
    /// Bytes of these rows.
    package fileprivate(set) var byteCount = 0

    package init() {}
  }

  /// What one block replaced.
  fileprivate struct Step: Sendable {
    /// The state before the block.
    let before: Roots
    /// The tree before the block.
    var trie: SparseMerkleTrie
    /// In ascending order of key.
    var rows: [RowChange] = []
    // For lookup alone: their order reaches no result.
    var oldHeads: [LaneID: LaneHead?] = [:]

    /// The bytes of its rows. What a later step has too counts twice.
    var byteCount: Int { rows.reduce(0) { $0 + $1.byteCount } }

    /// What the block did to the row in a place of the tree, if it wrote it.
    func change(of key: Digest) -> RowChange? {
      rows.binarySearch(for: key) { $0.key }.map { rows[$0] }
    }
  }

  /// A row that a block wrote.
  fileprivate struct RowChange: Sendable {
    let key: Digest
    /// The row before; `nil` when there was none.
    let before: Row?
    /// The row after, or its removal; `nil` when it is not known, and has to be read.
    let after: Row?

    var byteCount: Int { (before?.encoded.count ?? 0) + (after?.encoded.count ?? 0) }
  }

  private var steps: [Step] = []
  /// Rows that are kept.
  package private(set) var rowCount = 0
  /// Bytes of these rows.
  package private(set) var byteCount = 0
  /// The present tree.
  private var trie: SparseMerkleTrie
  /// The present state.
  package private(set) var present: Roots

  /// Begins with the state of a ledger; earlier ones are not known.
  package init(at ledger: borrowing Ledger) {
    present = Roots(height: ledger.height, rows: ledger.rowsRoot, lanes: ledger.lanesRoot)
    trie = ledger.trie
  }

  /// The lowest height that is known.
  package var first: UInt64 { steps.first?.before.height ?? present.height }

  /// The roots at a height, or `nil` when it is not known.
  package func roots(at height: UInt64) -> Roots? {
    if height == present.height { return present }
    return undoing(height).first?.before
  }

  /// The steps to be undone for a height, the earliest first; none when it is not known.
  private func undoing(_ height: UInt64) -> ArraySlice<Step> {
    guard height >= first, height < present.height else { return [] }
    return steps[Int(height - first)...]
  }
}

extension LedgerHistory {
  /// Takes note of what a block replaced, right after it was executed.
  ///
  /// - Parameters:
  ///   - executed: what executing it led to.
  ///   - changes: what it changed, and nothing else.
  ///   - ledger: the ledger after it.
  ///   - stored: the row of a table with a key as it was before; asked only for rows that existed
  ///     and that none of the kept blocks wrote.
  package mutating func note(
    _ executed: ExecutedBlock, _ changes: LedgerChanges, of ledger: borrowing Ledger,
    stored: (_ table: UInt16, _ key: [ColumnValue]) throws -> Row?
  ) rethrows {
    precondition(
      executed.height == present.height + 1, "H1: \(executed.height) after \(present.height)")
    precondition(
      changes.rows.count == changes.edits.count
        && changes.rows.count == changes.areReplacing.count,
      "the changes of a block are not whole")
    var step = Step(before: present, trie: trie)
    for (lane, head) in changes.replacedHeads { step.oldHeads[lane] = .some(head) }
    step.rows.reserveCapacity(changes.rows.count)
    for (place, key) in changes.edits.lazy.map(\.key).enumerated() {
      let row = changes.rows[place]
      var before: Row?
      if changes.areReplacing[place] {
        let columnCount = Ledger.keyColumnCount(of: row.table)
        before =
          try changes.expired[key] ?? newest(key)
          ?? stored(row.table, (0..<columnCount).map { row[$0] })
      }
      step.rows.append(RowChange(key: key, before: before, after: row))
    }
    rowCount += step.rows.count
    byteCount += step.byteCount
    steps.append(step)
    trie = ledger.trie
    present = Roots(
      height: executed.height, rows: executed.rowsRoot, lanes: executed.lanesRoot)
  }

  /// The present row in a place of the tree, if a kept block wrote it last: what is replaced often
  /// is found in one of the last.
  private func newest(_ key: Digest) -> Row? {
    for step in steps.reversed() {
      if let change = step.change(of: key) { return change.after }
    }
    return nil
  }

  /// Forgets the earliest heights beyond the bounds. Proofs use the `certified` height, and earlier
  /// ones only while a handover is missing.
  package mutating func trim(
    toBytes bytesMax: Int = LedgerHistory.bytesMax, certified: UInt64 = 0,
    into forgotten: inout Forgotten
  ) {
    var count = 0
    while steps.count - count > LedgerHistory.heightsMax
      || rowCount > LedgerHistory.supersededRowsMax && steps[count].before.height < certified
      || (rowCount > LedgerHistory.rowsMax || byteCount > bytesMax) && steps.count - count > 1
    {
      rowCount -= steps[count].rows.count
      let bytes = steps[count].byteCount
      byteCount -= bytes
      forgotten.rowCount += steps[count].rows.count
      forgotten.byteCount += bytes
      count += 1
    }
    forgotten.steps += steps[..<count]
    steps.removeFirst(count)
    precondition(
      steps.count <= LedgerHistory.heightsMax
        && (steps.count <= 1 || (rowCount <= LedgerHistory.rowsMax && byteCount <= bytesMax)),
      "H3: \(steps.count) steps with \(rowCount) rows of \(byteCount) bytes")
  }

  /// Goes one height further back, over a block that changed nothing but height and time, as blocks
  /// without content do; false when it changed more. What a restart lost of a ledger at rest comes
  /// back this way.
  package mutating func resume(
    _ roots: Roots, timestamp: UInt64, in ledger: borrowing Ledger
  ) throws -> Bool {
    precondition(ledger.height == present.height, "H1: a ledger of height \(ledger.height)")
    guard roots.height + 1 == first, steps.count < LedgerHistory.heightsMax,
      roots.lanes == (steps.first?.before ?? present).lanes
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

  /// Goes on with the present tree of a ledger, which has another way to the same leaves. Earlier
  /// heights are derived from it, or they would keep the whole former tree in memory.
  package mutating func follow(_ ledger: borrowing Ledger) {
    precondition(ledger.rowsRoot == present.rows, "H2: a tree of height \(ledger.height)")
    trie = ledger.trie
    var earlier = trie
    for index in steps.indices.reversed() {
      let undo = steps[index].rows.map { TrieEdit(key: $0.key, value: $0.before?.digest) }
      // Whatever is corrupt here is reported when it is needed; the former tree still serves.
      guard (try? earlier.apply(undo)) != nil, earlier.root == steps[index].before.rows else {
        return
      }
      steps[index].trie = earlier
    }
  }

  /// Forgets all earlier heights.
  package mutating func forget(at ledger: borrowing Ledger) { self = LedgerHistory(at: ledger) }

  // MARK: Looking back

  /// The way that shows what a table had under a key at a height; `nil` when the height is not
  /// known, or not any more.
  ///
  /// `stored` gives the row of the table with the key as it is at the present height. Throws
  /// `HistoryError` when that is not the ledger's.
  package func prove(
    table: UInt16, key: [ColumnValue], atHeight height: UInt64, in ledger: borrowing Ledger,
    stored: () throws -> Row?
  ) throws -> FinalRowPath? {
    precondition(ledger.height == present.height, "H1: a ledger of height \(ledger.height)")
    guard let roots = roots(at: height) else { return nil }
    let undone = undoing(height)
    let trieKey = Row.trieKey(table: table, key)
    let row: Row?
    if let replaced = undone.lazy.compactMap({ $0.change(of: trieKey) }).first {
      row = replaced.before
    } else {
      row = try newest(trieKey) ?? stored()
    }
    let shown = row.flatMap { $0.isRemoval ? nil : $0 }
    let path = FinalRowPath(
      // order: an array of columns, no hash table.
      table: table, key: key, values: shown?.values,
      path: try (undone.first?.trie ?? trie).proof(of: trieKey))
    guard path.path.proves(shown?.digest, of: trieKey, under: roots.rows) else {
      throw HistoryError(table: table, height: height)
    }
    return path
  }

  /// The heads of all lanes at the cut of a height, ascending; `nil` when it is not known.
  package func laneHeads(atHeight height: UInt64, in ledger: borrowing Ledger) -> [LaneHead]? {
    precondition(ledger.height == present.height, "H1: a ledger of height \(ledger.height)")
    guard roots(at: height) != nil else { return nil }
    let undone = undoing(height)
    return ledger.laneHeads.compactMap { head in
      guard let replaced = undone.lazy.compactMap({ $0.oldHeads[head.lane] }).first else {
        return head
      }
      return replaced
    }
  }
}

/// A stored row that is not the one that the ledger's tree has.
package struct HistoryError: Error, Hashable, CustomStringConvertible {
  /// The table.
  package let table: UInt16
  /// The height at which it was to be shown.
  package let height: UInt64

  package var description: String {
    "a stored row of table \(table) is not covered by the row root of height \(height)"
  }
}
