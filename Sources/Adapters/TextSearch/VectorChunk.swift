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
  /// The bytes of one column of sketches.
  let stride: Int
  /// The sketches, by column.
  let columns: UnsafeMutablePointer<UInt8>
  let numbers: UnsafeMutablePointer<Int8>
  /// See `Cosine`.
  let inverses: UnsafeMutablePointer<UInt64>
  /// To which text each vector belongs.
  let owners: UnsafeMutablePointer<UInt32>

  init(numberCount: Int, capacity: Int) {
    precondition(capacity.isMultiple(of: Self.least), "room for \(capacity) vectors")
    self.numberCount = numberCount
    self.capacity = capacity
    stride = (capacity + Self.blockVectors - 1) / Self.blockVectors * Self.blockVectors
    let sketchBytes = stride * Int(CVECTORS_SKETCH_BYTES)
    byteCount = sketchBytes + capacity * (numberCount + 8 + 4)
    memory = .allocate(byteCount: byteCount, alignment: 128)
    memory.initializeMemory(as: UInt8.self, repeating: 0, count: sketchBytes)
    columns = memory.assumingMemoryBound(to: UInt8.self)
    var start = memory + sketchBytes
    numbers = start.bindMemory(to: Int8.self, capacity: capacity * numberCount)
    start += capacity * numberCount
    inverses = start.bindMemory(to: UInt64.self, capacity: capacity)
    owners = (start + capacity * 8).bindMemory(to: UInt32.self, capacity: capacity)
  }

  /// Copies a chunk into another room.
  convenience init(_ other: VectorChunk, capacity: Int) {
    self.init(numberCount: other.numberCount, capacity: capacity)
    precondition(other.count <= capacity, "\(other.count) vectors in the room of \(capacity)")
    for column in 0..<Int(CVECTORS_SKETCH_BYTES) {
      (columns + column * stride).update(
        from: other.columns + column * other.stride, count: other.count)
    }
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
    cvectors_sketch(vector, columns + count, stride)
    inverses[count] = Cosine.inverse(cvectors_product(vector, vector, numberCount))
    owners[count] = owner
    count += 1
  }

  /// Puts the last vector of a chunk, the same or another one, in the place of one of this chunk.
  func replace(_ place: Int, byLastOf other: VectorChunk) {
    precondition(stride == other.stride, "strides of \(stride) and \(other.stride)")
    let last = other.count - 1
    if other !== self || last != place {
      (numbers + place * numberCount).update(
        from: other.vector(last), count: numberCount)
      cvectors_move(other.columns + last, columns + place, stride)
      inverses[place] = other.inverses[last]
      owners[place] = other.owners[last]
    }
    other.count = last
  }
}
