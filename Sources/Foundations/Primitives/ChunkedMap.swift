/// An ordered map for up to millions of entries, kept as sorted chunks of bounded size.
///
/// Lookup is two binary searches; insertion and removal move at most one chunk's elements and,
/// every few dozen operations, the references in the chunk directory. A copy shares all chunks: the
/// first change after a copy copies the directory, one reference per chunk, and each chunk is
/// copied when it is first changed. A copy is thus a cheap snapshot that another thread can read.
///
/// Invariants:
/// 1. Keys ascend strictly, within a chunk and from chunk to chunk.
/// 2. No chunk is empty or holds more than `chunkMax` entries.
/// 3. For i > 0, `floors[i]` is at most the first key of chunk `i` and above all keys before. It
///    may be the key of a removed entry.
/// 4. `count` is the number of entries.
///
/// Public for the same reason as `SortedMap`.
public struct ChunkedMap<Key: Comparable & Sendable, Value: Sendable>: Sendable {
  /// An entry.
  public typealias Element = (key: Key, value: Value)

  /// An entry as it is stored. Not a tuple, which generic code copies whole to read its key.
  @usableFromInline struct Slot: Sendable {
    @usableFromInline let key: Key
    @usableFromInline var value: Value

    @inlinable init(_ key: Key, _ value: Value) {
      self.key = key
      self.value = value
    }

    @inlinable var element: Element { (key, value) }
  }

  /// The maximum number of entries per chunk.
  @inlinable public static var chunkMax: Int { 128 }
  /// A chunk with fewer entries is merged with a neighbour if both are short enough.
  @inlinable static var mergeThreshold: Int { 32 }
  /// The maximum size of a merged chunk: well below `chunkMax`, so that merges and splits do not
  /// alternate.
  @inlinable static var mergedMax: Int { 96 }

  @usableFromInline var chunks: [[Slot]] = []
  @usableFromInline var floors: [Key] = []

  /// The number of entries.
  @inlinable public var count: Int { storedCount }
  @usableFromInline var storedCount = 0

  /// An entry's location or insertion point. Any mutation invalidates it.
  public struct Position: Sendable {
    @usableFromInline var chunk: Int
    @usableFromInline var offset: Int
    /// Whether there is an entry with the key that was searched for.
    public let isFound: Bool

    @inlinable init(chunk: Int, offset: Int, isFound: Bool) {
      self.chunk = chunk
      self.offset = offset
      self.isFound = isFound
    }
  }

  /// Makes an empty map.
  @inlinable public init() {}

  /// Makes a map of entries whose keys ascend strictly.
  @inlinable public init(sorted entries: some Sequence<Element>) {
    self.init()
    for entry in entries { append(entry.key, entry.value) }
  }

  /// Whether there is no entry.
  @inlinable public var isEmpty: Bool { storedCount == 0 }

  /// The entry with the smallest key.
  @inlinable public var first: Element? { chunks.first?[0].element }

  /// The entry with the greatest key.
  @inlinable public var last: Element? { chunks.last?.last?.element }

  /// The value at `key`; assigning `nil` removes it.
  @inlinable public subscript(key: Key) -> Value? {
    get {
      let position = search(key)
      return position.isFound ? self[position] : nil
    }
    set {
      let position = search(key)
      if let newValue {
        if position.isFound {
          self[position] = newValue
        } else {
          insert(key, newValue, at: position)
        }
      } else if position.isFound {
        remove(at: position)
      }
    }
  }

  /// Whether there is an entry with this key.
  @inlinable public func contains(_ key: Key) -> Bool { search(key).isFound }
}

// MARK: - Positions

extension ChunkedMap {
  /// Finds the entry with this key, or its insertion point.
  @inlinable public func search(_ key: Key) -> Position {
    if chunks.isEmpty { return Position(chunk: 0, offset: 0, isFound: false) }
    // The last chunk whose floor is not beyond the key; the first chunk has no floor.
    let chunk = (1..<floors.count).partitionPoint { !(key < floors[$0]) } - 1
    let offset = chunks[chunk].indices.partitionPoint { chunks[chunk][$0].key < key }
    let isFound = offset < chunks[chunk].count && chunks[chunk][offset].key == key
    return Position(chunk: chunk, offset: offset, isFound: isFound)
  }

  /// The value of an existing entry.
  @inlinable public subscript(position: Position) -> Value {
    _read {
      precondition(position.isFound, "the value of an entry that was not found")
      yield chunks[position.chunk][position.offset].value
    }
    _modify {
      precondition(position.isFound, "the value of an entry that was not found")
      yield &chunks[position.chunk][position.offset].value
    }
  }

  /// Inserts an entry at the insertion point that `search` returned for its key.
  @inlinable public mutating func insert(_ key: Key, _ value: Value, at position: Position) {
    precondition(!position.isFound, "the entry already exists")
    storedCount += 1
    if chunks.isEmpty {
      chunks.append([Slot(key, value)])
      floors.append(key)
      return
    }
    let size = chunks[position.chunk].count
    if size < Self.chunkMax {
      if position.offset == size {
        chunks[position.chunk].append(Slot(key, value))
      } else {
        chunks[position.chunk].insert(Slot(key, value), at: position.offset)
      }
      return
    }
    if position.chunk == chunks.count - 1 && position.offset == size {
      // Sequential appends leave full chunks instead of splitting them.
      chunks.append([Slot(key, value)])
      floors.append(key)
      return
    }
    split(position.chunk)
    let half = chunks[position.chunk].count
    if position.offset <= half {
      chunks[position.chunk].insert(Slot(key, value), at: position.offset)
    } else {
      chunks[position.chunk + 1].insert(Slot(key, value), at: position.offset - half)
    }
  }

  /// Appends an entry whose key is greater than all others.
  @inlinable public mutating func append(_ key: Key, _ value: Value) {
    if let chunk = chunks.last {
      precondition(chunk[chunk.count - 1].key < key, "an entry appended out of order")
    }
    let chunk = Swift.max(chunks.count - 1, 0)
    insert(
      key, value,
      at: Position(chunk: chunk, offset: chunks.last?.count ?? 0, isFound: false))
  }

  /// Removes an existing entry and returns its value.
  @discardableResult
  @inlinable public mutating func remove(at position: Position) -> Value {
    precondition(position.isFound, "an entry that was not found")
    storedCount -= 1
    let value = chunks[position.chunk].remove(at: position.offset).value
    if chunks[position.chunk].count < Self.mergeThreshold { merge(position.chunk) }
    return value
  }

  /// Removes the entry with this key, and returns its value.
  @discardableResult
  @inlinable public mutating func removeValue(forKey key: Key) -> Value? {
    let position = search(key)
    return position.isFound ? remove(at: position) : nil
  }

  /// Removes the entry with the smallest key, and returns it.
  @discardableResult
  @inlinable public mutating func popFirst() -> Element? {
    guard let first else { return nil }
    remove(at: Position(chunk: 0, offset: 0, isFound: true))
    return first
  }

  /// Removes all entries with smaller keys and returns their count.
  @discardableResult
  @inlinable public mutating func removeAll(below key: Key) -> Int {
    let position = search(key)
    if position.chunk == 0 && position.offset == 0 { return 0 }
    let oldCount = storedCount
    for chunk in 0..<position.chunk { storedCount -= chunks[chunk].count }
    storedCount -= position.offset
    chunks.removeSubrange(0..<position.chunk)
    floors.removeSubrange(0..<position.chunk)
    chunks[0].removeSubrange(0..<position.offset)
    if chunks[0].count < Self.mergeThreshold { merge(0) }
    return oldCount - storedCount
  }

  /// Splits a chunk in half.
  @inlinable mutating func split(_ chunk: Int) {
    let half = chunks[chunk].count / 2
    var upper: [Slot] = []
    upper.reserveCapacity(Self.chunkMax)
    upper.append(contentsOf: chunks[chunk][half...])
    chunks[chunk].removeSubrange(half...)
    floors.insert(upper[0].key, at: chunk + 1)
    chunks.insert(upper, at: chunk + 1)
  }

  /// Removes a chunk that is empty, or merges it with a neighbour when both are short.
  @inlinable mutating func merge(_ chunk: Int) {
    if chunks[chunk].isEmpty {
      chunks.remove(at: chunk)
      floors.remove(at: chunk)
      return
    }
    let size = chunks[chunk].count
    if chunk + 1 < chunks.count, size + chunks[chunk + 1].count <= Self.mergedMax {
      chunks[chunk].append(contentsOf: chunks[chunk + 1])
      chunks.remove(at: chunk + 1)
      floors.remove(at: chunk + 1)
    } else if chunk > 0, size + chunks[chunk - 1].count <= Self.mergedMax {
      chunks[chunk - 1].append(contentsOf: chunks[chunk])
      chunks.remove(at: chunk)
      floors.remove(at: chunk)
    }
  }
}
