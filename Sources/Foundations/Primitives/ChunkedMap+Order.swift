extension ChunkedMap: Sequence {
  /// An iterator over entries in ascending key order.
  public struct Iterator: IteratorProtocol, Sequence, Sendable {
    @usableFromInline let chunks: [[Slot]]
    @usableFromInline var chunk: Int
    @usableFromInline var offset: Int

    @inlinable init(chunks: [[Slot]], chunk: Int, offset: Int) {
      self.chunks = chunks
      self.chunk = chunk
      self.offset = offset
    }

    /// The next entry.
    @inlinable public mutating func next() -> Element? {
      while chunk < chunks.count {
        if offset < chunks[chunk].count {
          offset += 1
          return chunks[chunk][offset - 1].element
        }
        chunk += 1
        offset = 0
      }
      return nil
    }
  }

  /// All entries, in order.
  @inlinable public func makeIterator() -> Iterator {
    Iterator(chunks: chunks, chunk: 0, offset: 0)
  }

  /// The entries whose keys are not less than `key`, in order.
  @inlinable public func entries(from key: Key) -> Iterator {
    let position = search(key)
    return Iterator(chunks: chunks, chunk: position.chunk, offset: position.offset)
  }

  /// The entries whose keys are greater than `key`, in order.
  @inlinable public func entries(after key: Key) -> Iterator {
    let position = search(key)
    return Iterator(
      chunks: chunks, chunk: position.chunk, offset: position.offset + (position.isFound ? 1 : 0))
  }

  /// The position of the first entry whose key is not less than `key`; `nil` when there is none.
  @inlinable public func position(from key: Key) -> Position? {
    let result = search(key)
    return position(chunk: result.chunk, offset: result.offset)
  }

  /// The position after that of an existing entry; `nil` at the last entry.
  @inlinable public func position(after position: Position) -> Position? {
    self.position(chunk: position.chunk, offset: position.offset + 1)
  }

  /// The position before that of an existing entry; `nil` at the first entry.
  @inlinable public func position(before position: Position) -> Position? {
    if position.offset > 0 {
      return self.position(chunk: position.chunk, offset: position.offset - 1)
    }
    guard position.chunk > 0 else { return nil }
    return self.position(chunk: position.chunk - 1, offset: chunks[position.chunk - 1].count - 1)
  }

  @inlinable func position(chunk: Int, offset: Int) -> Position? {
    guard chunk < chunks.count else { return nil }
    if offset < chunks[chunk].count { return Position(chunk: chunk, offset: offset, isFound: true) }
    return chunk + 1 < chunks.count ? Position(chunk: chunk + 1, offset: 0, isFound: true) : nil
  }

  /// The key of an existing entry.
  @inlinable public func key(at position: Position) -> Key {
    precondition(position.isFound, "the key of an entry that was not found")
    return chunks[position.chunk][position.offset].key
  }

  /// The number and description of the first violated invariant, if any.
  public var brokenInvariant: String? {
    var total = 0
    var previous: Key?
    guard floors.count == chunks.count else { return "3: \(floors.count) floors" }
    for (number, chunk) in chunks.enumerated() {
      if chunk.isEmpty || chunk.count > Self.chunkMax { return "2: a chunk of \(chunk.count)" }
      if number > 0 {
        if chunk[0].key < floors[number] { return "3: a floor above its chunk" }
        if let previous, !(previous < floors[number]) { return "3: a floor in a chunk before" }
      }
      for entry in chunk {
        if let previous, !(previous < entry.key) { return "1: keys out of order" }
        previous = entry.key
      }
      total += chunk.count
    }
    return total == count ? nil : "4: \(count) counted, \(total) present"
  }
}

extension ChunkedMap: Equatable where Value: Equatable {
  /// Whether both hold the same entries, regardless of chunk boundaries.
  public static func == (left: Self, right: Self) -> Bool {
    left.count == right.count
      && left.elementsEqual(right) { $0.key == $1.key && $0.value == $1.value }
  }
}
