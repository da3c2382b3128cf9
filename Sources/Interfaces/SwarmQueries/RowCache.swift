internal import Records

/// What the last reads of rows gave, for as long as no row changes.
///
/// Agents ask again and again for the same lists, and between two writes the same comes of it. A
/// node tells here when a batch is on its way to the disk: from then on rows may change at any
/// moment, so nothing that was read is given any more, and nothing is kept that is read meanwhile.
///
/// Invariant: what is given is what a read would find now. So whoever was told that a write is
/// durable finds it, and nobody sees less than before.
package struct RowCache {
  /// A time in which no row changes.
  package struct Calm: Hashable, Sendable {
    fileprivate let number: UInt64
  }

  /// How much the kept rows may hold; with more, it begins anew.
  private static let bytesMax = 4 << 20

  private var known: [[RowQuery]: [RowSet]] = [:]
  private var byteCount = 0
  private var number: UInt64 = 0
  private var isCalm = true

  /// Begins while nothing is on its way to the disk.
  package init() {}

  /// The present time, in which a read begins; `nil` while rows change.
  package var calm: Calm? { isCalm ? Calm(number: number) : nil }

  /// A batch is handed over to the disk.
  package mutating func rowsChange() {
    isCalm = false
    known.removeAll(keepingCapacity: true)
    byteCount = 0
  }

  /// All batches that were handed over are on the disk.
  package mutating func rowsRest() {
    guard !isCalm else { return }
    isCalm = true
    number += 1
  }

  /// What was read for these queries.
  package func rows(for queries: [RowQuery]) -> [RowSet]? { known[queries] }

  /// Keeps what a read gave that began at some time, unless rows have changed since.
  package mutating func keep(_ rows: [RowSet], for queries: [RowQuery], readIn time: Calm?) {
    guard let time, time == calm else { return }
    let count = RowCache.byteCount(of: rows)
    guard count <= RowCache.bytesMax / 4 else { return }
    if byteCount + count > RowCache.bytesMax {
      known.removeAll(keepingCapacity: true)
      byteCount = 0
    }
    if known.updateValue(rows, forKey: queries) == nil { byteCount += count }
  }

  /// About how much memory rows take, with the query that led to them.
  private static func byteCount(of sets: [RowSet]) -> Int {
    var count = 1_024
    for row in sets.joined() {
      count += 32
      for value in row {
        switch value {
        case .null, .integer: count += 16
        case .text(let text): count += 48 + text.utf8.count
        case .bytes(let bytes): count += 48 + bytes.count
        }
      }
    }
    return count
  }
}
