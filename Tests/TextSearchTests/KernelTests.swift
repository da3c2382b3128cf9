import CVectors
import Primitives
import Testing

/// What the kernels of all processors must come to.
struct KernelTests {
  private static var kernels: [cvectors_kernels] {
    (0..<3).compactMap { cvectors_kernels_at($0)?.pointee }
  }

  /// Fixed vectors, the first ones of only the greatest and smallest numbers.
  private static let vectors: [[Int8]] = (0..<64).map { row in
    var random = Xoshiro256(seed: UInt64(row))
    return (0..<384).map { _ in
      let number = Int8(Int(random.next(below: UInt64(255))) - 127)
      return row < 4 ? (row == 0 || number > 0 ? 127 : -127) : number
    }
  }

  private static func hash(_ numbers: some Sequence<some BinaryInteger>) -> UInt64 {
    numbers.reduce(0xcbf2_9ce4_8422_2325) {
      ($0 ^ UInt64(truncatingIfNeeded: $1)) &* 0x100_0000_01b3
    }
  }

  /// The sketches of all vectors, in memory that begins where kernels want it.
  private static func withBlock(_ body: (UnsafeMutablePointer<UInt8>) -> Void) {
    let count = 64 * Int(CVECTORS_SKETCH_BYTES)
    withUnsafeTemporaryAllocation(byteCount: count, alignment: 64) { memory in
      let block = memory.bindMemory(to: UInt8.self)
      block.initialize(repeating: 0)
      guard let start = block.baseAddress else { return }
      for (place, vector) in vectors.enumerated() { cvectors_sketch(vector, start + place, 64) }
      body(start)
    }
  }

  @Test func `every processor has the plain kernels, and the last ones are chosen`() {
    #expect(Self.kernels.first.map { String(cString: $0.name) } == "plain")
    #expect(cvectors_chosen().pointee.name == Self.kernels.last?.name)
    #expect(cvectors_kernels_at(3) == nil)
  }

  @Test(arguments: kernels.indices)
  func `products are pinned`(kernel: Int) throws {
    let product = try #require(Self.kernels[kernel].product)
    #expect(product(Self.vectors[0], Self.vectors[0], 384) == 384 * 127 * 127)
    #expect(product(Self.vectors[0], Self.vectors[0], 256) == 256 * 127 * 127)
    let firsts = Self.vectors.prefix(8)
    let products = firsts.flatMap { first in Self.vectors.map { product(first, $0, 384) } }
    let expected = firsts.flatMap { first in
      Self.vectors.map { zip(first, $0).reduce(Int32(0)) { $0 + Int32($1.0) * Int32($1.1) } }
    }
    #expect(products == expected)
    #expect(Self.hash(products) == 2_561_443_382_525_791_118)
  }

  @Test(arguments: kernels.indices)
  func `rotations are pinned and keep lengths`(kernel: Int) throws {
    let rotate = try #require(Self.kernels[kernel].rotate)
    var hashes: [UInt64] = []
    for vector in Self.vectors {
      var rotated = [Int32](repeating: 0, count: 384)
      rotate(vector, &rotated)
      let square = rotated.reduce(0) { $0 + Int64($1) * Int64($1) }
      #expect(square == vector.reduce(0) { $0 + Int64($1) * Int64($1) } * 128 * 128)
      hashes.append(Self.hash(rotated))
    }
    #expect(Self.hash(hashes) == 5_557_140_571_842_145_729)
  }

  @Test(arguments: kernels.indices)
  func `worths of sketches are pinned`(kernel: Int) throws {
    let scan = try #require(Self.kernels[kernel].scan)
    let prepare = try #require(Self.kernels[kernel].table)
    var hashes: [UInt64] = []
    Self.withBlock { block in
      for question in Self.vectors {
        var table = [UInt8](repeating: 0, count: Int(CVECTORS_TABLE_BYTES))
        prepare(question, &table)
        var worths = [UInt16](repeating: 0, count: 64)
        var (reaching, again): (UInt64, UInt64) = (0, 0)
        // The heads and all other bytes add up to the whole.
        var sums = [UInt16](repeating: 0, count: 64)
        for first in stride(from: 0, to: UInt8(CVECTORS_SKETCH_BYTES), by: 8) {
          scan(block, block, 64, 1, table, Array(first..<first + 8), 0, &worths, &reaching)
          sums = zip(sums, worths).map(+)
        }
        scan(block, block, 64, 1, table, nil, 0, &worths, &reaching)
        #expect(reaching == .max && sums == worths)
        let least = worths[17]
        scan(block, block, 64, 1, table, nil, Int32(least), &worths, &reaching)
        #expect((0..<64).allSatisfy { reaching >> $0 & 1 == (worths[$0] >= least ? 1 : 0) })
        Self.kernels[kernel].reaching?(worths, 1, Int32(least), &again)
        #expect(again == reaching)
        hashes.append(Self.hash(worths))
      }
    }
    #expect(Self.hash(hashes) == 15_452_440_428_589_189_274)
  }

  @Test func `a vector's own sketch is worth most to it`() {
    Self.withBlock { block in
      for (place, question) in Self.vectors.enumerated() {
        var table = [UInt8](repeating: 0, count: Int(CVECTORS_TABLE_BYTES))
        cvectors_table(question, &table)
        var worths = [UInt16](repeating: 0, count: 64)
        var reaching: UInt64 = 0
        cvectors_chosen().pointee.scan?(block, block, 64, 1, table, nil, 0, &worths, &reaching)
        #expect(worths.max() == worths[place])
        #expect(worths.allSatisfy { $0 <= UInt16(CVECTORS_WORTH_MAX) })
      }
    }
  }
}
