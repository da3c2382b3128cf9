internal import CVectors

/// Up to 1,024 vectors with their sketches, in one piece of memory that C reads.
///
/// Places from 0 to `count` are taken, without a gap.
// Safe: `VectorIndex` changes only what nobody else refers to.
final class VectorChunk: @unchecked Sendable {
  /// The most vectors of a chunk: a chunk is scanned in some microseconds.
  static let limit = Int(CVECTORS_SCAN_MAX)
  /// The least room.
  static let least = 8

  private static let blockVectors = Int(CVECTORS_BLOCK_VECTORS)

  /// How many numbers of each vector are kept; the others are zero.
  let numberCount: Int
  /// For how many vectors there is room: 8, or a multiple of it.
  let capacity: Int
  private(set) var count = 0

  /// How much memory it has.
  let byteCount: Int
  private let memory: UnsafeMutableRawPointer
  /// Blocks of sketches, as `CVectors` wants them.
  let blocks: UnsafeMutablePointer<UInt8>
  let numbers: UnsafeMutablePointer<Int8>
  /// See `Cosine`.
  let inverses: UnsafeMutablePointer<UInt64>
  /// To which text each vector belongs.
  let owners: UnsafeMutablePointer<UInt32>

  init(numberCount: Int, capacity: Int) {
    precondition(capacity.isMultiple(of: Self.least), "room for \(capacity) vectors")
    self.numberCount = numberCount
    self.capacity = capacity
    let blockBytes = Self.blockBytes(capacity)
    byteCount = blockBytes + capacity * (numberCount + 8 + 4)
    memory = .allocate(byteCount: byteCount, alignment: 128)
    memory.initializeMemory(as: UInt8.self, repeating: 0, count: blockBytes)
    blocks = memory.assumingMemoryBound(to: UInt8.self)
    var start = memory + blockBytes
    numbers = start.bindMemory(to: Int8.self, capacity: capacity * numberCount)
    start += capacity * numberCount
    inverses = start.bindMemory(to: UInt64.self, capacity: capacity)
    owners = (start + capacity * 8).bindMemory(to: UInt32.self, capacity: capacity)
  }

  private static func blockBytes(_ count: Int) -> Int {
    (count + blockVectors - 1) / blockVectors * Int(CVECTORS_BLOCK_BYTES)
  }

  /// Copies a chunk into another room.
  convenience init(_ other: VectorChunk, capacity: Int) {
    self.init(numberCount: other.numberCount, capacity: capacity)
    precondition(other.count <= capacity, "\(other.count) vectors in the room of \(capacity)")
    blocks.update(from: other.blocks, count: Self.blockBytes(other.count))
    numbers.update(from: other.numbers, count: other.count * numberCount)
    inverses.update(from: other.inverses, count: other.count)
    owners.update(from: other.owners, count: other.count)
    count = other.count
  }

  deinit { memory.deallocate() }

  /// The numbers of a vector.
  func vector(_ place: Int) -> UnsafePointer<Int8> {
    UnsafePointer(numbers + place * numberCount)
  }

  func append(_ vector: [Int8], owner: UInt32) {
    precondition(count < capacity && vector.count >= numberCount, "no room for a vector")
    vector.withUnsafeBufferPointer { source in
      guard let start = source.baseAddress else { return }
      (numbers + count * numberCount).update(from: start, count: numberCount)
    }
    cvectors_sketch(vector, block(count), count % Self.blockVectors)
    inverses[count] = Cosine.inverse(cvectors_product(vector, vector, numberCount))
    owners[count] = owner
    count += 1
  }

  /// Puts the last vector of a chunk, the same or another one, in the place of one of this chunk.
  func replace(_ place: Int, byLastOf other: VectorChunk) {
    let last = other.count - 1
    if other !== self || last != place {
      (numbers + place * numberCount).update(
        from: other.vector(last), count: numberCount)
      cvectors_move(
        other.block(last), last % Self.blockVectors, block(place), place % Self.blockVectors)
      inverses[place] = other.inverses[last]
      owners[place] = other.owners[last]
    }
    other.count = last
  }

  private func block(_ place: Int) -> UnsafeMutablePointer<UInt8> {
    blocks + place / Self.blockVectors * Int(CVECTORS_BLOCK_BYTES)
  }
}
