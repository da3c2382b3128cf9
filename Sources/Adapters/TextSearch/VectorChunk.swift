internal import CVectors

/// Up to 1,024 vectors with their sketches, in one allocation that the C kernels read.
///
/// The vectors occupy indices `0..<count`.
// Safe: `VectorIndex` mutates only uniquely referenced chunks.
final class VectorChunk: @unchecked Sendable {
  /// Small enough that a chunk is scanned in a few microseconds.
  static let maxCapacity = Int(CVECTORS_SCAN_MAX)
  static let minCapacity = 8

  private static let blockVectors = Int(CVECTORS_BLOCK_VECTORS)

  /// The number of components stored per vector; the others are zero.
  let dimensions: Int
  /// The capacity in vectors, a multiple of 8.
  let capacity: Int
  private(set) var count = 0

  /// The size of the allocation.
  let byteCount: Int
  private let memory: UnsafeMutableRawPointer
  /// The bytes of one column of sketches.
  let stride: Int
  /// The sketches, by column.
  let columns: UnsafeMutablePointer<UInt8>
  let components: UnsafeMutablePointer<Int8>
  /// See `Cosine`.
  let inverseNorms: UnsafeMutablePointer<UInt64>
  /// The text slot of each vector.
  let owners: UnsafeMutablePointer<UInt32>

  init(dimensions: Int, capacity: Int) {
    precondition(capacity.isMultiple(of: Self.minCapacity), "room for \(capacity) vectors")
    self.dimensions = dimensions
    self.capacity = capacity
    stride = (capacity + Self.blockVectors - 1) / Self.blockVectors * Self.blockVectors
    let sketchBytes = stride * Int(CVECTORS_SKETCH_BYTES)
    byteCount = sketchBytes + capacity * (dimensions + 8 + 4)
    memory = .allocate(byteCount: byteCount, alignment: 128)
    memory.initializeMemory(as: UInt8.self, repeating: 0, count: sketchBytes)
    columns = memory.assumingMemoryBound(to: UInt8.self)
    var start = memory + sketchBytes
    components = start.bindMemory(to: Int8.self, capacity: capacity * dimensions)
    start += capacity * dimensions
    inverseNorms = start.bindMemory(to: UInt64.self, capacity: capacity)
    owners = (start + capacity * 8).bindMemory(to: UInt32.self, capacity: capacity)
  }

  /// Copies a chunk with a new capacity.
  convenience init(_ other: VectorChunk, capacity: Int) {
    self.init(dimensions: other.dimensions, capacity: capacity)
    precondition(
      other.count <= capacity, "\(other.count) vectors exceed the capacity of \(capacity)")
    for column in 0..<Int(CVECTORS_SKETCH_BYTES) {
      (columns + column * stride).update(
        from: other.columns + column * other.stride, count: other.count)
    }
    components.update(from: other.components, count: other.count * dimensions)
    inverseNorms.update(from: other.inverseNorms, count: other.count)
    owners.update(from: other.owners, count: other.count)
    count = other.count
  }

  deinit { memory.deallocate() }

  /// Returns a vector's components.
  func vector(_ index: Int) -> UnsafePointer<Int8> {
    UnsafePointer(components + index * dimensions)
  }

  func append(_ vector: [Int8], owner: UInt32) {
    precondition(count < capacity && vector.count >= dimensions, "no capacity for a vector")
    vector.withUnsafeBufferPointer { source in
      guard let start = source.baseAddress else { return }
      (components + count * dimensions).update(from: start, count: dimensions)
    }
    cvectors_sketch(vector, columns + count, stride)
    inverseNorms[count] = Cosine.inverseNorm(cvectors_product(vector, vector, dimensions))
    owners[count] = owner
    count += 1
  }

  /// Moves the last vector of `other`, which may be this chunk, to `index`.
  func replace(_ index: Int, withLastOf other: VectorChunk) {
    precondition(stride == other.stride, "strides of \(stride) and \(other.stride)")
    let last = other.count - 1
    if other !== self || last != index {
      (components + index * dimensions).update(
        from: other.vector(last), count: dimensions)
      cvectors_move(other.columns + last, columns + index, stride)
      inverseNorms[index] = other.inverseNorms[last]
      owners[index] = other.owners[last]
    }
    other.count = last
  }
}
