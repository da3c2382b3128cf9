internal import Journal
package import Platform
internal import Synchronization

/// The parts of a snapshot in one file, in the order in which they came.
///
/// ```
/// index 4 little-endian | byte count 4 little-endian | bytes
/// ```
///
/// It says nothing of whether a part is right: who reads one checks it against the manifest. So an
/// unfinished record at the end, as a crash leaves it, is passed over, and nothing needs a sync
/// before all is there.
package final class SnapshotFile: Sendable {
  private static let headerBytes = 8

  private let file: StoredFile
  private let state = Mutex(Places())

  /// Where parts stand, and where the next one goes.
  private struct Places {
    var parts: [Int: (offset: Int, count: Int)] = [:]
    var end = 0
  }

  /// Opens a file, which is made when it is absent, or made anew.
  package init(path: String, isNew: Bool) throws(IOError) {
    file = try StoredFile(path: path, isNew: isNew)
    try scan()
  }

  /// Opens a file that is only read, also by who may not write it.
  package init(reading path: String) throws(IOError) {
    file = try StoredFile(reading: path)
    try scan()
  }

  /// The parts that are there, in ascending order.
  package var indexes: [Int] { state.withLock { $0.parts.keys.sorted() } }

  /// Adds a part; one that comes twice counts as it came last.
  package func append(_ index: Int, _ bytes: [UInt8]) throws(IOError) {
    precondition(
      (0..<(1 << 31)).contains(index) && bytes.count < 1 << 31,
      "part \(index) of \(bytes.count) bytes")
    var record = SnapshotFile.encoded(UInt32(index)) + SnapshotFile.encoded(UInt32(bytes.count))
    record += bytes
    try state.withLock { (places) throws(IOError) in
      try file.append(record, at: places.end)
      places.parts[index] = (places.end + SnapshotFile.headerBytes, bytes.count)
      places.end += record.count
    }
  }

  /// A part, or `nil` when it is not there, or not whole.
  package func part(_ index: Int) -> [UInt8]? {
    guard let place = state.withLock({ $0.parts[index] }) else { return nil }
    return file.read(at: place.offset, count: place.count)
  }

  /// Some bytes of a part, or `nil` when they are not there.
  func part(_ index: Int, bytes range: Range<Int>) -> [UInt8]? {
    guard let place = state.withLock({ $0.parts[index] }), range.upperBound <= place.count else {
      return nil
    }
    return range.isEmpty ? [] : file.read(at: place.offset + range.lowerBound, count: range.count)
  }

  /// The bytes of all records.
  var byteCount: Int { state.withLock { $0.end } }

  /// Makes all that was added durable.
  package func sync() throws(IOError) { try file.sync() }

  /// Finds the records; what follows the last whole one is written over.
  private func scan() throws(IOError) {
    let size = try file.byteCount()
    var places = Places()
    while let header = file.read(at: places.end, count: SnapshotFile.headerBytes) {
      let index = SnapshotFile.number(header[0..<4])
      let count = SnapshotFile.number(header[4..<8])
      let next = places.end + SnapshotFile.headerBytes + count
      guard next <= size else { break }
      places.parts[index] = (places.end + SnapshotFile.headerBytes, count)
      places.end = next
    }
    let found = places
    state.withLock { $0 = found }
  }

  private static func encoded(_ number: UInt32) -> [UInt8] {
    (0..<4).map { UInt8(truncatingIfNeeded: number >> UInt32(8 * $0)) }
  }

  private static func number(_ bytes: ArraySlice<UInt8>) -> Int {
    bytes.reversed().reduce(0) { $0 << 8 | Int($1) }
  }
}
