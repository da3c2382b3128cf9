/// A fast hash that tells runs apart. It resists no attacker, and its arithmetic wraps by design.
struct AuditHash {
  private(set) var value: UInt64 = 0

  mutating func add(_ word: UInt64) {
    value = ((value << 23 | value >> 41) ^ word) &* 0x9e37_79b9_7f4a_7c15
  }

  mutating func add(_ bytes: UnsafeRawBufferPointer) {
    for index in 0..<bytes.count / 8 {
      add(bytes.loadUnaligned(fromByteOffset: 8 * index, as: UInt64.self))
    }
    for byte in bytes.suffix(bytes.count % 8) { add(UInt64(byte)) }
  }
}
