package import Records

/// The order in which rows are stored.
///
/// Keys are mostly random, so rows as they come would each look for their place in another page of
/// an index. In the order of the keys neighbours find it where the one before left it.
package enum RowOrder {
  /// Bytes of rows, as their digests hash them, that who fills a new table puts in order at a time.
  package static let runBytes = 8 * 1_048_576

  /// The rows by table and the first bytes of their keys. Rows of one key keep their order, so that
  /// the last one stays; of those that become neighbours only the last is left.
  package static func sorted(_ rows: [Row], keyColumnCounts: [UInt16: Int]) -> [Row] {
    var places = rows.indices.map { place in
      (table: rows[place].table, start: start(of: rows[place].values[0]), place: place)
    }
    places.sort { left, right in
      if left.table != right.table { return left.table < right.table }
      return left.start != right.start ? left.start < right.start : left.place < right.place
    }
    var result: [Row] = []
    result.reserveCapacity(rows.count)
    for (index, item) in places.enumerated() {
      if index + 1 < places.count, places[index + 1].start == item.start {
        let next = rows[places[index + 1].place]
        let row = rows[item.place]
        let count = keyColumnCounts[row.table] ?? 0
        if next.table == row.table, next.values.prefix(count) == row.values.prefix(count) {
          continue
        }
      }
      result.append(rows[item.place])
    }
    return result
  }

  /// A number that orders like the first column of a key, as far as eight bytes tell.
  private static func start(of value: ColumnValue) -> UInt64 {
    switch value {
    case .null: 0
    case .integer(let number): UInt64(bitPattern: number) ^ (1 << 63)
    case .text(let text): start(of: text.utf8)
    case .bytes(let bytes): start(of: bytes)
    }
  }

  private static func start(of bytes: some Collection<UInt8>) -> UInt64 {
    var number: UInt64 = 0
    for byte in bytes.prefix(8) { number = number << 8 | UInt64(byte) }
    return number << UInt64(8 * max(0, 8 - bytes.count))
  }
}
