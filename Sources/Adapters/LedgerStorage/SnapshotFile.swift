internal import Journal
package import Platform

/// The parts of a snapshot in one file, in arrival order.
///
/// ```
/// index 4 little-endian | byte count 4 little-endian | bytes
/// ```
///
/// There are no checksums: readers verify each part against the manifest. So a torn last record is
/// ignored, and no sync is needed until the file is complete.
package final class SnapshotFile: Sendable {
  private static let headerBytes = 8

  private let file: StoredFile
  private let state = Lock(Layout())

  /// The extent of each part, and the append offset.
  private struct Layout {
    var parts: [Int: (offset: Int, count: Int)] = [:]
    var end = 0
  }

  /// Opens a file for writing. It is created if missing, and replaced if `isNew`.
  package init(path: String, isNew: Bool) throws(IOError) {
    file = try StoredFile(path: path, isNew: isNew)
    try scan()
  }

  /// Opens a file read-only; no write permission is needed.
  package init(reading path: String) throws(IOError) {
    file = try StoredFile(reading: path)
    try scan()
  }

  /// The indexes of the stored parts, ascending.
  package var indexes: [Int] { state.withLock { $0.parts.keys.sorted() } }

  /// Appends a part; for a duplicate index the last one wins.
  package func append(_ index: Int, _ bytes: [UInt8]) throws(IOError) {
    precondition(
      (0..<(1 << 31)).contains(index) && bytes.count < 1 << 31,
      "part \(index) of \(bytes.count) bytes")
    var record = SnapshotFile.encoded(UInt32(index)) + SnapshotFile.encoded(UInt32(bytes.count))
    record += bytes
    try state.withLock { (layout) throws(IOError) in
      try file.append(record, at: layout.end)
      layout.parts[index] = (layout.end + SnapshotFile.headerBytes, bytes.count)
      layout.end += record.count
    }
  }

  /// Reads a part; `nil` if it is missing or incomplete.
  package func part(_ index: Int) -> [UInt8]? {
    guard let extent = state.withLock({ $0.parts[index] }) else { return nil }
    return file.read(at: extent.offset, count: extent.count)
  }

  /// Reads a range of a part; `nil` if it is missing.
  func part(_ index: Int, bytes range: Range<Int>) -> [UInt8]? {
    guard let extent = state.withLock({ $0.parts[index] }), range.upperBound <= extent.count else {
      return nil
    }
    return range.isEmpty ? [] : file.read(at: extent.offset + range.lowerBound, count: range.count)
  }

  /// The bytes of all records.
  var byteCount: Int { state.withLock { $0.end } }

  /// Makes the appended parts durable.
  package func sync() throws(IOError) { try file.sync() }

  /// Indexes the records. The next append overwrites anything after the last complete one.
  private func scan() throws(IOError) {
    let size = try file.byteCount()
    var layout = Layout()
    while let header = file.read(at: layout.end, count: SnapshotFile.headerBytes) {
      let index = SnapshotFile.number(header[0..<4])
      let count = SnapshotFile.number(header[4..<8])
      let next = layout.end + SnapshotFile.headerBytes + count
      guard next <= size else { break }
      layout.parts[index] = (layout.end + SnapshotFile.headerBytes, count)
      layout.end = next
    }
    let scannedLayout = layout
    state.withLock { $0 = scannedLayout }
  }

  private static func encoded(_ number: UInt32) -> [UInt8] {
    (0..<4).map { UInt8(truncatingIfNeeded: number >> UInt32(8 * $0)) }
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> Int {
    bytes.reversed().reduce(0) { $0 << 8 | Int($1) }
  }
}
