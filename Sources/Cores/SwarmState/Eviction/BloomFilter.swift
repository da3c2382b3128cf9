internal import Primitives
internal import Records
internal import Operations

/// A Bloom filter over identifiers. It grows to 4 MiB, and has a false positive rate of 0.5 % with
/// a million identifiers.
struct BloomFilter: Sendable {
  private var words = ChunkedMap<UInt32, UInt64>()

  mutating func insert<Kind>(_ id: Identifier<Kind>) {
    let (word, mask) = BloomFilter.bits(of: id)
    words[word] = (words[word] ?? 0) | mask
  }

  func mayContain<Kind>(_ id: Identifier<Kind>) -> Bool {
    let (word, mask) = BloomFilter.bits(of: id)
    return (words[word] ?? 0) & mask == mask
  }

  private static func bits<Kind>(of id: Identifier<Kind>) -> (word: UInt32, mask: UInt64) {
    let hash = (id.high ^ id.low) &* 0x9e37_79b9_7f4a_7c15
    return (UInt32(hash >> 46), (3...6).reduce(0) { $0 | 1 << (hash >> (6 * $1) & 63) })
  }
}
