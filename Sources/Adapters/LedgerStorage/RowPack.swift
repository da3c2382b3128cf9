package import Records
internal import Database
internal import Primitives
internal import Wire

/// A delta-encoded batch of abridged rows (rows without their texts), stored as one record. The
/// rows share a commit, a table and a first column.
///
/// ```
/// prefix   table 2 | first column
/// entry    digest 32 | age in blocks at commit 1 | columns 1 | mask 2
///          | the columns that differ from the previous entry's
/// ```
enum RowPack {
  static let columns = "prefix, count, height, checksum, entries"
  private static let rowsMax = 256

  static func store(
    _ rows: [Row], _ heights: [Digest: UInt64], at height: UInt64, id: ColumnValue = .null,
    _ connection: SQLiteConnection
  )
    throws(SQLiteError)
  {
    var rest = RowOrder.sorted(rows, keyColumnCounts: [:])[...]
    while let first = rest.first {
      let prefix = Array(first.encoded[..<first.field(0).end])
      let pack = rest.prefix(rowsMax).prefix { $0.hasFirstColumn(of: first) }
      let entries = encode(pack, after: prefix.count) {
        UInt8(height - (heights[$0.digest] ?? height))
      }
      try connection.run(
        "INSERT INTO packs (id, \(columns)) VALUES (?, ?, ?, ?, ?, ?)",
        [
          id,
          .bytes(prefix), .integer(Int64(pack.count)), .integer(Int64(clamping: height)),
          .bytes(checksum(prefix, UInt64(pack.count), height, entries)), .bytes(entries),
        ])
      rest = rest.dropFirst(pack.count)
    }
  }

  /// Deletes the packs of removed rows.
  static func remove(_ rows: [Row], _ connection: SQLiteConnection) throws(SQLiteError) {
    for prefix in Set(rows.map { Array($0.encoded[..<$0.field(0).end]) }) {
      try connection.run("DELETE FROM packs WHERE prefix = ?", [.bytes(prefix)])
    }
  }

  /// Rewrites the pack that has the row with a key, if any, without that row.
  static func remove(entry key: Row, _ connection: SQLiteConnection) throws(SQLiteError) {
    let prefix = Array(key.encoded[..<key.field(0).end])
    for pack in try connection.rows(
      "SELECT \(columns), id FROM packs WHERE prefix = ?", [.bytes(prefix)])
    {
      guard case .success(let all) = entries(pack, in: 0..<UInt64.max) else {
        throw connection.corruption("pack \(pack[5].name) cannot be decoded")
      }
      let kept = all.filter { !$0.row.encoded.starts(with: key.encoded) }
      guard kept.count < all.count else { continue }
      try connection.run("DELETE FROM packs WHERE id = ?", [pack[5]])
      let heights = Dictionary(kept.map { ($0.row.digest, $0.height) }) { $1 }
      try store(kept.map(\.row), heights, at: pack[2].unsigned, id: pack[5], connection)
    }
  }

  /// Decodes a record of `columns`.
  static func decoded(_ values: [ColumnValue]) -> Result<[Row], LedgerFinding> {
    var rows: [Row] = []
    rows.reserveCapacity(Int(min(values[1].unsigned, UInt64(rowsMax))))
    return forEach(values, in: 0..<UInt64.max) { row, _ in rows.append(row) }.map { rows }
  }

  /// Decodes the rows of a record that are within `heights`.
  static func entries(_ values: [ColumnValue], in heights: Range<UInt64>) -> Result<
    [(row: Row, height: UInt64)], LedgerFinding
  > {
    var rows: [(row: Row, height: UInt64)] = []
    return forEach(values, in: heights) { rows.append(($0, $1)) }.map { rows }
  }

  private static func forEach(
    _ values: [ColumnValue], in heights: Range<UInt64>, _ body: (Row, _ height: UInt64) -> Void
  ) -> Result<Void, LedgerFinding> {
    let (prefix, count, entries) = (values[0].blob, values[1].unsigned, values[4].blob)
    guard checksum(prefix, count, values[2].unsigned, entries) == values[3].blob else {
      return .failure(LedgerFinding("packs", values[0].name, "it fails its checksum"))
    }
    do throws(WireError) {
      try decode(entries, count: count, after: prefix) { age, digest, bytes in
        let height = values[2].unsigned - UInt64(age)
        if heights.contains(height) { body(Row(abridged: Array(bytes), digest: digest), height) }
      }
    } catch {
      return .failure(LedgerFinding("packs", values[0].name, "it cannot be decoded: \(error)"))
    }
    return .success(())
  }

  /// Builds each row by patching the one before it.
  private static func decode(
    _ entries: [UInt8], count: UInt64, after prefix: [UInt8],
    _ body: (_ age: UInt8, _ digest: Digest, _ encoded: UnsafeBufferPointer<UInt8>) -> Void
  ) throws(WireError) {
    var (row, cursor) = (prefix, WireCursor())
    // The offset in `row` of each column after the first, and of the end.
    var starts = InlineArray<17, Int>(repeating: prefix.count)
    let span = entries.span.bytes
    for _ in 0..<count {
      let (digest, age, width, mask) = try (
        cursor.readDigest(span), cursor.readUInt8(span), Int(cursor.readUInt8(span)),
        cursor.readUInt16(span)
      )
      for index in 0..<width where mask >> index & 1 == 1 {
        let field = cursor.offset..<Row.Field(at: cursor.offset, in: entries).end
        let old = starts[index]..<starts[index + 1]
        if field.count == old.count {
          row.withUnsafeMutableBytes { row in
            span.extracting(field).withUnsafeBytes {
              UnsafeMutableRawBufferPointer(rebasing: row[old]).copyMemory(from: $0)
            }
          }
        } else {
          row.replaceSubrange(old, with: entries[field])
          for later in index + 1..<starts.count { starts[later] += field.count - old.count }
        }
        cursor = WireCursor(offset: field.upperBound)
      }
      row.withUnsafeBufferPointer { body(age, digest, $0.extracting(..<starts[width])) }
    }
  }

  private static func encode(_ rows: ArraySlice<Row>, after start: Int, age: (Row) -> UInt8)
    -> [UInt8]
  {
    var (bytes, previous) = ([UInt8](), [Range<Int>](repeating: 0..<0, count: 16))
    bytes.reserveCapacity(128 * rows.count)
    for row in rows {
      row.digest.append(to: &bytes)
      bytes.append(age(row))
      let head = bytes.count
      bytes += [0, 0, 0]
      row.encoded.withUnsafeBufferPointer { encoded in
        var (offset, index) = (start, 0)
        while offset < encoded.count {
          let field = UnsafeBufferPointer(
            rebasing: encoded[offset..<Row.Field(at: offset, in: row.encoded).end])
          if !bytes.withUnsafeBufferPointer({ $0[previous[index]].elementsEqual(field) }) {
            previous[index] = bytes.count..<bytes.count + field.count
            bytes[head + 1 + index / 8] |= 1 << (index % 8)
            bytes += field
          }
          (offset, index) = (offset + field.count, index + 1)
        }
        bytes[head] = UInt8(index)
      }
    }
    return bytes
  }

  private static func checksum(
    _ prefix: [UInt8], _ count: UInt64, _ height: UInt64, _ entries: [UInt8]
  ) -> [UInt8] {
    LedgerChecksum("packs").adding(prefix).adding(count).adding(height).adding(entries).bytes
  }
}

extension LedgerReads {
  /// Whether the file has a table; a file that has not been migrated lacks the newer ones.
  func has(table name: String) throws(LedgerError) -> Bool {
    try LedgerError.wrapping(in: directory) { try connection.has(table: name) }
  }

  /// Returns the abridged rows with a non-empty key prefix.
  package func packedRows(table: UInt16, key: [ColumnValue]) throws(LedgerError) -> [Row] {
    guard let first = key.first, let last = key.last,
      tables.contains(where: { $0.number == table && $0.archive != nil }), try has(table: "packs")
    else { return [] }
    let (start, needle) = (
      Row.encoded(table: table, key), Row.encoded(table: table, [last]).dropFirst(2)
    )
    let packs = try select(
      "SELECT \(RowPack.columns) FROM packs WHERE prefix = ?1 AND (?2 IS NULL OR instr(entries,"
        + " ?2))",
      [.bytes(Row.encoded(table: table, [first])), key.count > 1 ? .bytes(Array(needle)) : .null],
      RowPack.decoded
    )
    let rows = packs.count == 1 ? packs[0] : packs.flatMap(\.self)
    return key.count == 1 ? rows : rows.filter { $0.encoded.starts(with: start) }
  }

  /// Counts the abridged rows from their lookup index.
  func packedRowCount() throws(LedgerError) -> Int {
    guard try has(table: "packs") else { return 0 }
    return Int(
      clamping: try select("SELECT sum(count) FROM packs INDEXED BY packs_by_prefix", [])[0][0]
        .unsigned)
  }
}
