/// A list that grows without moving its elements. Like `ChunkedMap`, it is copy-on-write per chunk,
/// so a copy is a cheap snapshot that another thread can read.
///
/// Public for the same reason as `SortedMap`.
public struct ChunkedList<Element: Sendable>: Sendable {
  /// A trade-off: while a snapshot exists, each write may copy a chunk, and the first write copies
  /// all chunk references.
  @inlinable static var chunkBits: Int { 6 }
  @inlinable static var chunkSize: Int { 1 << chunkBits }

  @usableFromInline var chunks: [[Element]] = []
  @usableFromInline var storedCount = 0

  /// The number of elements.
  @inlinable public var count: Int { storedCount }

  /// Makes an empty list.
  @inlinable public init() {}

  /// The valid indexes.
  @inlinable public var indices: Range<Int> { 0..<storedCount }

  /// The element at `index`.
  @inlinable public subscript(index: Int) -> Element {
    _read { yield chunks[index >> Self.chunkBits][index & (Self.chunkSize - 1)] }
    _modify { yield &chunks[index >> Self.chunkBits][index & (Self.chunkSize - 1)] }
  }

  /// Appends an element. O(1), without large reallocations.
  @inlinable public mutating func append(_ element: Element) {
    if storedCount & (Self.chunkSize - 1) == 0 {
      chunks.append([])
      // Most lists stay short, so only chunks after the first reserve their full capacity.
      if storedCount > 0 { chunks[chunks.count - 1].reserveCapacity(Self.chunkSize) }
    }
    chunks[chunks.count - 1].append(element)
    storedCount += 1
  }
}
