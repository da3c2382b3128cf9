internal import Records

/// A cache of query results, valid until any row changes.
///
/// Agents poll the same lists, whose results do not change between writes. The node invalidates the
/// cache when it submits a batch to disk. Until the batch is stored, rows may change at any moment,
/// so the cache neither returns nor accepts results.
///
/// Invariant: a cached result equals what a read would return now. So a write that was acknowledged
/// as durable is visible, and reads are monotonic.
package struct RowCache {
  /// An interval in which no row changes.
  package struct Generation: Hashable, Sendable {
    fileprivate let number: UInt64
  }

  /// The size limit; exceeding it clears the cache.
  private static let bytesMax = 4 << 20

  private var entries: [[RowQuery]: [RowSet]] = [:]
  private var byteCount = 0
  private var number: UInt64 = 0
  private var isStable = true

  /// Creates an empty cache. No batch may be in flight.
  package init() {}

  /// The current generation, captured when a read begins; `nil` while rows may change.
  package var generation: Generation? { isStable ? Generation(number: number) : nil }

  /// Clears and disables the cache, because a batch was submitted to disk.
  package mutating func invalidate() {
    isStable = false
    entries.removeAll(keepingCapacity: true)
    byteCount = 0
  }

  /// Starts a new generation, once all submitted batches are on disk.
  package mutating func resume() {
    guard !isStable else { return }
    isStable = true
    number += 1
  }

  /// Returns the cached result of these queries.
  package func rows(for queries: [RowQuery]) -> [RowSet]? { entries[queries] }

  /// Caches the result of a read, unless rows have changed since it began.
  package mutating func insert(
    _ rows: [RowSet], for queries: [RowQuery], readIn readGeneration: Generation?
  ) {
    guard let readGeneration, readGeneration == generation else { return }
    let count = RowCache.byteCount(of: rows)
    guard count <= RowCache.bytesMax / 4 else { return }
    if byteCount + count > RowCache.bytesMax {
      entries.removeAll(keepingCapacity: true)
      byteCount = 0
    }
    if entries.updateValue(rows, forKey: queries) == nil { byteCount += count }
  }

  /// Estimates the memory used by rows and their query.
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
