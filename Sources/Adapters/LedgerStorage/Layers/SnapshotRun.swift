internal import Merkle
internal import Platform
internal import Primitives
internal import Records
internal import Wire

/// Rows in the order of their trie keys, as three records of a `SnapshotFile`.
///
/// ```
/// directory   for each 12-bit prefix and the end, the number of entries before it: 4
/// entries     key 32 | first word of the digest 8 | offset 4 | byte count 4, 0 for a removal
/// rows        their encodings
/// ```
///
/// Nothing has a checksum: readers compare entries with the trie, and rows with the manifest.
struct SnapshotRun: Sendable {
  struct Entry {
    let key: Digest
    let fingerprint: UInt64
    let bytes: Range<Int>
  }

  static let recordCount = 3
  static let entryBytes = 48
  static let depth = 12

  let file: SnapshotFile
  /// The index of its first record.
  let firstRecord: Int

  /// Writes rows with distinct keys; a `nil` row is a removal.
  func write(_ rows: [(key: Digest, row: Row?)]) throws(IOError) {
    var (directory, entries, bytes) = (
      WireWriter(), WireWriter(capacity: rows.count * SnapshotRun.entryBytes), [UInt8]()
    )
    bytes.reserveCapacity(rows.reduce(0) { $0 + ($1.row?.encoded.count ?? 0) })
    var prefix = 0
    let order = rows.indices.map { (key: rows[$0].key, index: $0) }.sorted { $0.key < $1.key }
    for (rank, item) in order.enumerated() {
      while prefix <= item.key.leadingBits(SnapshotRun.depth) {
        directory.write(UInt32(rank))
        prefix += 1
      }
      let count = rows[item.index].row?.encoded.count ?? 0
      entries.write(item.key)
      entries.write(rows[item.index].row?.digest.words.0 ?? 0)
      entries.write(UInt32(bytes.count))
      entries.write(UInt32(count))
      bytes += rows[item.index].row?.encoded ?? []
    }
    for _ in prefix...1 << SnapshotRun.depth { directory.write(UInt32(rows.count)) }
    for (offset, record) in [directory.bytes, entries.bytes, bytes].enumerated() {
      try file.append(firstRecord + offset, record)
    }
  }

  /// The entries whose keys begin with the `depth` bits of `prefix`, in order.
  func entries(under prefix: Int, depth: Int) throws(WireError) -> [Entry] {
    // A negative shift goes the other way.
    let shift = SnapshotRun.depth - depth
    let (low, width) = (prefix << shift, 1 << max(shift, 0))
    let bounds = try read(0, 4 * low..<4 * (low + width + 1))
    var (start, end) = (WireCursor(), WireCursor(offset: 4 * width))
    let (from, to) = try (
      Int(start.readUInt32(bounds.span.bytes)), Int(end.readUInt32(bounds.span.bytes))
    )
    guard from <= to else { throw .notCanonical }
    let bytes = try read(1, from * SnapshotRun.entryBytes..<to * SnapshotRun.entryBytes)
    let span = bytes.span.bytes
    var cursor = WireCursor()
    var result = [Entry]()
    result.reserveCapacity(to - from)
    for _ in from..<to {
      let key = try cursor.readDigest(span)
      let fingerprint = try cursor.readUInt64(span)
      let (offset, count) = try (Int(cursor.readUInt32(span)), Int(cursor.readUInt32(span)))
      guard shift >= 0 || key.leadingBits(depth) == prefix else { continue }
      if let previous = result.last, offset != previous.bytes.upperBound { throw .notCanonical }
      result.append(Entry(key: key, fingerprint: fingerprint, bytes: offset..<offset + count))
    }
    return result
  }

  /// The rows of adjacent entries; empty for a removal.
  func rows(of entries: [Entry]) throws(WireError) -> [[UInt8]] {
    guard let start = entries.first?.bytes.lowerBound, let end = entries.last?.bytes.upperBound
    else { return [] }
    let bytes = try read(2, start..<end)
    return entries.map { Array(bytes[$0.bytes.lowerBound - start..<$0.bytes.upperBound - start]) }
  }

  private func read(_ record: Int, _ range: Range<Int>) throws(WireError) -> [UInt8] {
    guard let bytes = file.part(firstRecord + record, bytes: range) else { throw .truncated }
    return bytes
  }
}
