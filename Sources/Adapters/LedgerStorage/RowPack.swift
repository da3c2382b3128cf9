package import Records
internal import Database
internal import Primitives
internal import Wire

/// The abridged rows of one commit that share their table and first column, as one record.
///
/// ```
/// prefix   table 2 | first column
/// entry    digest 32 | heights before the commit's 1 | columns 1 | mask 2
///          | the columns that differ from the previous entry's
/// ```
enum RowPack {
  static let columns = "prefix, count, height, checksum, entries"
  private static let rowsMax = 256

  static func store(
    _ rows: [Row], _ heights: [Digest: UInt64], at height: UInt64, _ connection: SQLiteConnection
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
        "INSERT INTO packs (\(columns)) VALUES (?, ?, ?, ?, ?)",
        [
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

  /// Decodes a record of `columns`.
  static func decoded(_ values: [ColumnValue]) -> Result<[Row], LedgerFinding> {
    entries(values, in: 0..<UInt64.max).map { $0.map(\.row) }
  }

  /// The same for the rows of some heights.
  static func entries(_ values: [ColumnValue], in heights: Range<UInt64>) -> Result<
    [(row: Row, height: UInt64)], LedgerFinding
  > {
    let (prefix, count, entries) = (values[0].blob, values[1].unsigned, values[4].blob)
    guard checksum(prefix, count, values[2].unsigned, entries) == values[3].blob else {
      return .failure(LedgerFinding("packs", values[0].name, "it fails its checksum"))
    }
    var (rows, cursor, fields) = (
      [(row: Row, height: UInt64)](), WireCursor(), [Range<Int>](repeating: 0..<0, count: 16)
    )
    let span = entries.span.bytes
    do throws(WireError) {
      for _ in 0..<count {
        let (digest, height, width, mask) = try (
          cursor.readDigest(span), values[2].unsigned - UInt64(cursor.readUInt8(span)),
          Int(cursor.readUInt8(span)), cursor.readUInt16(span)
        )
        for index in 0..<width where mask >> index & 1 == 1 {
          fields[index] = cursor.offset..<Row.Field(at: cursor.offset, in: entries).end
          cursor = WireCursor(offset: fields[index].upperBound)
        }
        guard heights.contains(height) else { continue }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(fields.reduce(prefix.count) { $0 + $1.count })
        bytes += prefix
        entries.withUnsafeBufferPointer {
          for field in fields[..<width] { bytes += UnsafeBufferPointer(rebasing: $0[field]) }
        }
        rows.append((Row(abridged: bytes, digest: digest), height))
      }
    } catch {
      return .failure(LedgerFinding("packs", values[0].name, "it cannot be decoded: \(error)"))
    }
    return .success(rows)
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
  /// Whether the file has a table; one that only older programs have opened lacks some.
  func has(table name: String) throws(LedgerError) -> Bool {
    try !select("SELECT 1 FROM sqlite_master WHERE name = ? LIMIT 1", [.text(name)]).isEmpty
  }

  /// The abridged rows whose keys begin with some columns, of which there is at least one.
  package func packedRows(table: UInt16, key: [ColumnValue]) throws(LedgerError) -> [Row] {
    guard let first = key.first, let last = key.last,
      tables.contains(where: { $0.number == table && $0.archive != nil }), try has(table: "packs")
    else { return [] }
    let (start, needle) = (
      Row.encoded(table: table, key), Row.encoded(table: table, [last]).dropFirst(2)
    )
    return try select(
      "SELECT \(RowPack.columns) FROM packs WHERE prefix = ?1 AND (?2 IS NULL OR instr(entries,"
        + " ?2))",
      [.bytes(Row.encoded(table: table, [first])), key.count > 1 ? .bytes(Array(needle)) : .null],
      RowPack.decoded
    ).joined().filter { $0.encoded.starts(with: start) }
  }

  /// The number of abridged rows, by the index that finds them.
  func packedRowCount() throws(LedgerError) -> Int {
    guard try has(table: "packs") else { return 0 }
    return Int(
      clamping: try select("SELECT sum(count) FROM packs INDEXED BY packs_by_prefix", [])[0][0]
        .unsigned)
  }
}
