import CVectors
import Primitives
import Testing

/// The kernels for all CPUs must produce identical results.
struct KernelTests {
  private static var kernels: [cvectors_kernels] {
    (0..<3).compactMap { cvectors_kernels_at($0)?.pointee }
  }

  /// Fixed vectors; the first four contain only extreme values.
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

  /// Calls `body` with the sketches of all vectors, aligned as the kernels require.
  private static func withBlock(_ body: (UnsafeMutablePointer<UInt8>) -> Void) {
    let count = 64 * Int(CVECTORS_SKETCH_BYTES)
    withUnsafeTemporaryAllocation(byteCount: count, alignment: 64) { memory in
      let block = memory.bindMemory(to: UInt8.self)
      block.initialize(repeating: 0)
      guard let start = block.baseAddress else { return }
      for (slot, vector) in vectors.enumerated() { cvectors_sketch(vector, start + slot, 64) }
      body(start)
    }
  }

  @Test func `the portable kernels are always available, and the last supported are chosen`() {
    #expect(Self.kernels.first.map { String(cString: $0.name) } == "plain")
    #expect(cvectors_chosen().pointee.name == Self.kernels.last?.name)
    #expect(cvectors_kernels_at(3) == nil)
  }

  @Test(arguments: kernels.indices)
  func `dot products match their golden values`(kernel: Int) throws {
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
  func `rotations match their golden values and preserve norms`(kernel: Int) throws {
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
  func `sketch scores match their golden values`(kernel: Int) throws {
    let scan = try #require(Self.kernels[kernel].scan)
    let prepare = try #require(Self.kernels[kernel].table)
    var hashes: [UInt64] = []
    Self.withBlock { block in
      for query in Self.vectors {
        var table = [UInt8](repeating: 0, count: Int(CVECTORS_TABLE_BYTES))
        prepare(query, &table)
        var estimates = [UInt16](repeating: 0, count: 64)
        var (mask, recomputedMask): (UInt64, UInt64) = (0, 0)
        // The partial scores of all 8-byte groups sum to the full score.
        var sums = [UInt16](repeating: 0, count: 64)
        for first in stride(from: 0, to: UInt8(CVECTORS_SKETCH_BYTES), by: 8) {
          scan(block, block, 64, 1, table, Array(first..<first + 8), 0, &estimates, &mask)
          sums = zip(sums, estimates).map(+)
        }
        scan(block, block, 64, 1, table, nil, 0, &estimates, &mask)
        #expect(mask == .max && sums == estimates)
        let threshold = estimates[17]
        scan(block, block, 64, 1, table, nil, Int32(threshold), &estimates, &mask)
        #expect((0..<64).allSatisfy { mask >> $0 & 1 == (estimates[$0] >= threshold ? 1 : 0) })
        Self.kernels[kernel].reaching?(estimates, 1, Int32(threshold), &recomputedMask)
        #expect(recomputedMask == mask)
        hashes.append(Self.hash(estimates))
      }
    }
    #expect(Self.hash(hashes) == 15_452_440_428_589_189_274)
  }

  @Test func `a vector scores highest against its own sketch`() {
    Self.withBlock { block in
      for (slot, query) in Self.vectors.enumerated() {
        var table = [UInt8](repeating: 0, count: Int(CVECTORS_TABLE_BYTES))
        cvectors_table(query, &table)
        var estimates = [UInt16](repeating: 0, count: 64)
        var mask: UInt64 = 0
        cvectors_chosen().pointee.scan?(block, block, 64, 1, table, nil, 0, &estimates, &mask)
        #expect(estimates.max() == estimates[slot])
        #expect(estimates.allSatisfy { $0 <= UInt16(CVECTORS_WORTH_MAX) })
      }
    }
  }
}
