internal import Database
package import Merkle
internal import Primitives
package import Records

/// What executing blocks has led to.
extension LedgerReads {
  /// What executing the blocks up to a height led to.
  package func executed(at height: UInt64) throws(LedgerError) -> ExecutedState? {
    try executed("WHERE height = ?", [.integer(Int64(clamping: height))])
  }

  /// What executing all that was executed led to.
  package func executedTip() throws(LedgerError) -> ExecutedState? {
    try executed("ORDER BY height DESC LIMIT 1", [])
  }

  private func executed(
    _ clause: String, _ values: [ColumnValue]
  ) throws(LedgerError) -> ExecutedState? {
    try select("SELECT \(StoredRoots.columns) FROM executed \(clause)", values, StoredRoots.decoded)
      .first
  }

  /// The row of a table with the values `key` in its key columns; it may be abridged.
  package func row(table: UInt16, key: [ColumnValue]) throws(LedgerError) -> Row? {
    let whole = try rows(
      "WHERE table_number = ? AND key = ?",
      [.integer(Int64(table)), .bytes(RowCoding.key(key))]
    )
    return whole.isEmpty ? try packedRows(table: table, key: key).first : whole.first
  }

  /// Rows of a table in the order of their keys, at most `limit`: those after the one with the key
  /// `after`, or the first ones. The key may be a prefix. Abridged rows are left out.
  package func rows(
    table: UInt16, after: [ColumnValue] = [], limit: Int
  ) throws(LedgerError) -> [Row] {
    try rows(
      "WHERE table_number = ? AND key > ? ORDER BY key LIMIT ?",
      [.integer(Int64(table)), .bytes(RowCoding.key(after)), .integer(Int64(limit))])
  }

  /// All rows of a table with a value in their first key column, abridged ones too, in any order.
  package func rows(
    table: UInt16, beginningWith first: ColumnValue
  ) throws(LedgerError) -> [Row] {
    // What follows the value in a key is one of the types of a column.
    let start = RowCoding.key([first])
    return try rows(
      "WHERE table_number = ? AND key >= ? AND key < ?",
      [.integer(Int64(table)), .bytes(start), .bytes(start + [UInt8.max])])
      + packedRows(table: table, key: [first])
  }

  /// Calls `body` with the rows of all tables but some, in the order in which they are stored.
  package func forEachRow(
    exceptOf tables: [UInt16], _ body: (Row) throws -> Void
  ) throws {
    var places: [Int64] = []
    for table in self.tables where !tables.contains(table.number) {
      // The index alone says where they stand.
      for values in try select(
        "SELECT rowid FROM rows WHERE table_number = ?", [.integer(Int64(table.number))])
      {
        if case .integer(let place) = values[0] { places.append(place) }
      }
    }
    places.sort()
    for place in places {
      guard let row = try rows("WHERE rowid = ?", [.integer(place)]).first else {
        throw damaged(LedgerFinding("rows", "\(place)", "it has vanished"))
      }
      try body(row)
    }
  }

  /// How many rows the index over them has, by which they are found. O(rows), some 100 ns for each.
  ///
  /// - Returns: the count; `nil` when it `isGivenUp`, which is asked after each step.
  package func rowCount(
    inSteps step: Int = 65_536, unless isGivenUp: () -> Bool = { false }
  ) throws(LedgerError) -> Int? {
    var last: [ColumnValue] = [.integer(-1), .bytes([])]
    var count = try packedRowCount()
    while let next = try select(
      """
      SELECT table_number, key FROM rows WHERE (table_number, key) > (?, ?)
      ORDER BY table_number, key LIMIT 1 OFFSET ?
      """, last + [.integer(Int64(step - 1))]
    ).first {
      if isGivenUp() { return nil }
      last = next
      count += step
    }
    let rest = try select(
      "SELECT count(*) FROM rows WHERE (table_number, key) > (?, ?)", last)
    return count + Int(clamping: rest.first?[0].unsigned ?? 0)
  }

  /// Calls `body` with all rows, or those committed after a height, some at a time. They may be
  /// abridged.
  package func forEachPage(changedAfter height: UInt64? = nil, _ body: ([Row]) throws -> Void)
    throws
  {
    let lowest = height.map { $0 + 1 } ?? 0
    var place = ColumnValue.integer(.min)
    while true {
      let stored = try select(
        "SELECT key, value, digest, rowid FROM rows WHERE rowid > ? AND height >= ? "
          + "ORDER BY rowid LIMIT 1024", [place, .integer(Int64(clamping: lowest))])
      guard let last = stored.last else { break }
      try body(stored.map { try row($0).mapError(damaged).get() })
      place = last[3]
    }
    try forEachPackedPage(from: lowest, body)
  }

  private func forEachPackedPage(from lowest: UInt64, _ body: ([Row]) throws -> Void) throws {
    // Packs are only appended, so their heights ascend.
    var place = ColumnValue.integer(.max)
    while true {
      let stored = try select(
        "SELECT \(RowPack.columns), id FROM packs WHERE id < ? ORDER BY id DESC LIMIT 64", [place]
      ).filter { $0[2].unsigned >= lowest }
      guard let last = stored.last else { return }
      try body(stored.flatMap { try RowPack.decoded($0).mapError(damaged).get() })
      place = last[5]
    }
  }

  private func row(_ values: [ColumnValue]) -> Result<Row, LedgerFinding> {
    StoredRow(key: values[0], value: values[1], digest: values[2]).decoded(tables)
  }

  func rows(
    _ clause: String, _ values: [ColumnValue]
  ) throws(LedgerError) -> [Row] {
    try select("SELECT key, value, digest FROM rows \(clause)", values, row)
  }

  /// What became of a bundle's operations.
  package func outcome(
    ofLane lane: LaneID, number: UInt64
  ) throws(LedgerError) -> BundleOutcome? {
    try select(
      "SELECT \(StoredOutcome.columns) FROM outcomes WHERE lane = ? AND number = ?",
      [.bytes(lane.digest.bytes), .integer(Int64(clamping: number))], StoredOutcome.decoded
    ).first
  }

  /// How many changes of the tree over the rows are stored of commits after a height.
  package func treeChangeCount(after height: UInt64) throws(LedgerError) -> Int {
    let sizes = try select(
      "SELECT sum(length(edits)) FROM tree_changes WHERE height > ?",
      [.integer(Int64(clamping: height))])
    let packed = try select(
      "SELECT sum(count) FROM packs WHERE height > ?", [.integer(Int64(clamping: height))])
    return Int(clamping: sizes[0][0].unsigned) / TreeChanges.byteCount
      + Int(clamping: packed[0][0].unsigned)
  }

  /// What commits after a height changed in the tree over the rows, one after the other.
  package func treeChanges(after height: UInt64) throws -> [TrieEdit] {
    let stored = try select(
      "SELECT edits, height FROM tree_changes WHERE height > ? ORDER BY height",
      [.integer(Int64(clamping: height))])
    var edits: [TrieEdit] = []
    for values in stored {
      guard let some = TreeChanges.decode(values[0].blob) else {
        throw damaged(LedgerFinding("tree_changes", values[1].name, "it cannot be decoded"))
      }
      edits += some
    }
    guard try has(table: "packs") else { return edits }
    // These rows are current, so they come last.
    let keyColumnCounts = RowOrder.keyColumnCounts(of: tables)
    try forEachPackedPage(from: height + 1) { rows in
      edits += rows.map {
        TrieEdit(key: $0.trieKey(columnCount: keyColumnCounts[$0.table] ?? 1), value: $0.digest)
      }
    }
    return edits
  }
}
