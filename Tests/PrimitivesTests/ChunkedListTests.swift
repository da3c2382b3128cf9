import Primitives
import Testing

/// Collections that grow without long reallocation pauses, checked against the standard library's.
@Suite struct ChunkedListTests {
  @Test(arguments: UInt64(0)..<20)
  func `a copy of a list is unaffected by later mutations`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed, purpose: "list")
    var list = ChunkedList<Int>()
    var expected: [Int] = []
    var copies: [(list: ChunkedList<Int>, expected: [Int])] = []
    for number in 0..<500 {
      if expected.isEmpty || generator.next(below: 3) > 0 {
        list.append(number)
        expected.append(number)
      } else {
        let index = generator.next(below: expected.count)
        list[index] += number
        expected[index] += number
      }
      if generator.next(below: 20) == 0 { copies.append((list, expected)) }
    }
    copies.append((list, expected))
    for copy in copies {
      #expect(copy.list.count == copy.expected.count)
      #expect(copy.list.indices.map { copy.list[$0] } == copy.expected)
    }
  }

  @Test(arguments: UInt64(0)..<20)
  func `a split dictionary behaves like a standard one`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed, purpose: "dictionary")
    var split = ShardedDictionary<Int, Int>()
    var reference: [Int: Int] = [:]
    // The first seed has enough keys for the dictionary to split.
    let keyCount = seed == 0 ? 10_000 : 300
    for number in 0..<6 * keyCount {
      let key = generator.next(below: keyCount)
      switch generator.next(below: 4) {
      case 0: #expect(split.removeValue(forKey: key) == reference.removeValue(forKey: key))
      case 1:
        split[key] = nil
        reference[key] = nil
      default:
        split[key] = number
        reference[key] = number
      }
    }
    #expect((0..<keyCount).allSatisfy { split[$0] == reference[$0] })
  }
}
