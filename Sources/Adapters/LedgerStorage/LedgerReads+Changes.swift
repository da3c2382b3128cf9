package import Records
internal import Primitives
internal import Database

/// The change feed: rows in the order of their last change. A page costs O(limit) per table, plus
/// decoding the packs (`RowPack`) that hold its abridged rows, which are stored without their
/// texts.
extension LedgerReads {
  private struct Entry {
    enum Source { case stored(rowID: ColumnValue), packed(Row), block(UInt64) }

    let height: UInt64
    let position: ChangeCursor.Position
    let source: Source
  }

  /// Bytes of rows after which a page ends.
  private static let pageBytesMax = 4 << 20

  /// Returns the height reported for rows without one: the height of the import or migration.
  package func floor() throws(LedgerError) -> UInt64 {
    (try value(LedgerMeta.floor) ?? []).reversed().reduce(0) { $0 << 8 | UInt64($1) }
  }

  /// Returns the height of a full row's last change; 0 if it is missing or below the floor.
  package func changeHeight(table: UInt16, key: [ColumnValue]) throws(LedgerError) -> UInt64 {
    try select(
      "SELECT height FROM rows WHERE table_number = ? AND key = ?",
      [.integer(Int64(table)), .bytes(RowCoding.key(key))]
    ).first?[0].unsigned ?? 0
  }

  /// Returns up to `limit` rows of `tables` after a cursor; they may be abridged.
  package func changes(after cursor: ChangeCursor, in tables: [UInt16], limit: Int)
    throws(LedgerError) -> ChangePage
  {
    let start = cursor.at(floor: try floor())
    var page = ChangePage(after: cursor, head: try executedTip()?.height ?? 0, floor: start.floor)
    let startHeight = max(start.height, start.floor)
    guard startHeight <= page.head else { return page }
    page.next = start
    if start.isBeforePosition { page.next.deferredCount = 0 }
    var (entries, end) = ([Entry](), page.head + 1)
    for table in Set(tables).sorted() {
      let startTable = start.position?.table ?? 0
      let minHeight = startTable > table ? startHeight + 1 : startHeight
      guard minHeight < end else { continue }
      let key = start.position.flatMap { $0.table == table ? $0.key : nil } ?? []
      let includesKey = start.isBeforePosition && startTable == table
      entries +=
        table == BlockHeader.schema.number
        ? try blockEntries(after: key, start, before: end, limit)
        : try storedEntries(
          table, minHeight..<end, after: key, includesKey, floor: start.floor, limit)
          + packedEntries(table, minHeight..<end, after: key, limit)
      entries.sort { ($0.height, $0.position) < ($1.height, $1.position) }
      entries.removeLast(max(0, entries.count - limit))
      // Within a height, later tables sort after this one.
      if entries.count == limit { end = entries[limit - 1].height }
    }
    var byteCount = 0
    for entry in entries where byteCount < Self.pageBytesMax {
      let row = try row(entry.source)
      byteCount += row.encoded.count
      if entry.height > start.floor { page.next.height = entry.height }
      page.next.position = entry.position
      page.changes.append((page.next, row))
    }
    if entries.count < limit, page.changes.count == entries.count {
      (page.next.height, page.next.position) = (page.head + 1, nil)
    }
    return page
  }

  private func storedEntries(
    _ table: UInt16, _ heights: Range<UInt64>, after key: [UInt8], _ includesKey: Bool,
    floor: UInt64, _ limit: Int
  ) throws(LedgerError) -> [Entry] {
    try select(
      """
      SELECT height, key, rowid FROM rows INDEXED BY rows_by_height
      WHERE table_number = ? AND (height, key) \(includesKey ? ">=" : ">") (?, ?) AND height < ?
      ORDER BY height, key LIMIT ?
      """,
      [
        .integer(Int64(table)),
        .integer(heights.lowerBound == floor ? 0 : Int64(heights.lowerBound)), .bytes(key),
        .integer(Int64(heights.upperBound)), .integer(Int64(limit)),
      ]
    ).map {
      Entry(
        height: max($0[0].unsigned, floor), position: .init(table: table, key: $0[1].blob),
        source: .stored(rowID: $0[2]))
    }
  }

  private func packedEntries(
    _ table: UInt16, _ heights: Range<UInt64>, after key: [UInt8], _ limit: Int
  ) throws(LedgerError) -> [Entry] {
    guard let schema = tables.first(where: { $0.number == table }), schema.archive != nil else {
      return []
    }
    var (entries, next) = ([Entry](), heights.lowerBound)
    // A commit may span several heights. Its packs are stored under the last height, but contain
    // rows from all of them.
    while entries.count < limit, next < heights.upperBound {
      let packs = try select(
        "SELECT \(RowPack.columns) FROM packs WHERE height = (SELECT min(height) FROM packs"
          + " WHERE height >= ?)",
        [.integer(Int64(next))])
      guard let commit = packs.first?[2].unsigned else { break }
      var rows: [UInt64: [Row]] = [:]
      for pack in packs {
        for (row, height) in try RowPack.entries(pack, in: heights).mapError(corruption).get()
        where row.table == table { rows[height, default: []].append(row) }
      }
      for (height, rowsAtHeight) in rows.sorted(by: { $0.key < $1.key }) where entries.count < limit
      {
        for row in rowsAtHeight {
          let rowKey = RowCoding.key((0..<schema.keyColumnCount).lazy.map { row[$0] })
          guard height > heights.lowerBound || key.lexicographicallyPrecedes(rowKey) else {
            continue
          }
          entries.append(
            Entry(height: height, position: .init(table: table, key: rowKey), source: .packed(row)))
        }
      }
      next = commit + 1
    }
    return entries
  }

  private func blockEntries(
    after key: [UInt8], _ start: ChangeCursor, before end: UInt64, _ limit: Int
  ) throws(LedgerError) -> [Entry] {
    let last = key.prefix(7).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    return (min(max(try firstHeight(), start.height, last + 1), end)..<end).prefix(limit).map {
      height in
      let key = (0..<7).reversed().map { UInt8(truncatingIfNeeded: height >> (8 * $0)) }
      return Entry(
        height: max(height, start.floor),
        position: .init(table: BlockHeader.schema.number, key: key), source: .block(height))
    }
  }

  private func row(_ source: Entry.Source) throws(LedgerError) -> Row {
    switch source {
    case .packed(let row): return row
    case .stored(let id):
      if let row = try rows("WHERE rowid = ?", [id]).first { return row }
      throw corruption(LedgerFinding("rows", id.name, "it has vanished"))
    case .block(let height):
      guard let header = try header(at: height), let executed = try executed(at: height) else {
        throw corruption(LedgerFinding("blocks", "\(height)", "it is missing"))
      }
      let proposer = try epoch(header.epoch)?.validators.members.dropFirst(Int(header.proposer))
        .first
      return Row(
        BlockHeader.schema,
        [
          .integer(Int64(height)), .bytes(header.hash.bytes),
          .integer(Int64(clamping: header.timestamp)),
          proposer.map { .bytes($0.key.bytes) } ?? .null, .bytes(executed.root.bytes),
        ])
    }
  }
}
