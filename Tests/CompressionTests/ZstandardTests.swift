import Compression
import Testing

struct ZstandardTests {
  @Test(arguments: [0, 1, 15, 16, 1_000, 300_000])
  func `data round-trips, and truncation or a wrong size is rejected`(count: Int) throws {
    let bytes = (0..<count).map { UInt8($0 / 7 % 5) }
    guard let compressed = Zstandard.compressed(bytes) else {
      #expect(count < 1_000)
      return
    }
    #expect(compressed.count < count - count / 16)
    #expect(Zstandard.decompressed(compressed, count: count) == bytes)
    #expect(Zstandard.decompressed(compressed, count: count - 1) == nil)
    #expect(Zstandard.decompressed(compressed, count: count + 1) == nil)
    #expect(Zstandard.decompressed(compressed.dropLast(), count: count) == nil)
    #expect(Zstandard.decompressed(bytes, count: count) == nil)
  }

  @Test func `incompressible data is not compressed`() {
    var state: UInt64 = 1
    let noise = (0..<10_000).map { _ in
      state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
      return UInt8(truncatingIfNeeded: state >> 56)
    }
    #expect(Zstandard.compressed(noise) == nil)
  }
}
