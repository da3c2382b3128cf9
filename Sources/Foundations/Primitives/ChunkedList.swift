/// A list that grows without moving what it holds, and that is copied as `ChunkedMap` is: a copy
/// shares all chunks, each of which is copied when it is first changed. So a copy can be read on
/// another thread at leisure.
///
/// Public for the same reason as `SortedMap`.
public struct ChunkedList<Element: Sendable>: Sendable {
  /// Small chunks, since while a copy is read each change may copy one; not smaller, since the
  /// first change copies the references to all.
  @inlinable static var chunkBits: Int { 6 }
  @inlinable static var chunkSize: Int { 1 << chunkBits }

  @usableFromInline var chunks: [[Element]] = []
  @usableFromInline var storedCount = 0

  /// The number of elements.
  @inlinable public var count: Int { storedCount }

  /// Makes an empty list.
  @inlinable public init() {}

  /// The places of all elements.
  @inlinable public var indices: Range<Int> { 0..<storedCount }

  /// The element at a place.
  @inlinable public subscript(index: Int) -> Element {
    _read { yield chunks[index >> Self.chunkBits][index & (Self.chunkSize - 1)] }
    _modify { yield &chunks[index >> Self.chunkBits][index & (Self.chunkSize - 1)] }
  }

  /// Adds an element behind all others. O(1), with as little work each time.
  @inlinable public mutating func append(_ element: Element) {
    if storedCount & (Self.chunkSize - 1) == 0 {
      chunks.append([])
      // Most lists stay short: only what follows the first chunk takes its room at once.
      if storedCount > 0 { chunks[chunks.count - 1].reserveCapacity(Self.chunkSize) }
    }
    chunks[chunks.count - 1].append(element)
    storedCount += 1
  }
}
