import Primitives
import Testing

@Suite struct ChunkedMapTests {
  private typealias Map = ChunkedMap<UInt64, UInt64>

  /// The reference model: an unsorted list of entries.
  private struct Oracle {
    var entries: [(key: UInt64, value: UInt64)] = []

    func value(_ key: UInt64) -> UInt64? { entries.first { $0.key == key }?.value }

    mutating func set(_ key: UInt64, _ value: UInt64?) {
      entries.removeAll { $0.key == key }
      if let value { entries.append((key, value)) }
    }

    var sorted: [[UInt64]] { entries.map { [$0.key, $0.value] }.sorted { $0[0] < $1[0] } }
  }

  private func pairs(_ entries: some Sequence<(key: UInt64, value: UInt64)>) -> [[UInt64]] {
    entries.map { [$0.key, $0.value] }
  }

  private func expectEqual(_ map: Map, _ oracle: Oracle) {
    #expect(map.brokenInvariant == nil)
    #expect(map.count == oracle.entries.count)
    #expect(map.isEmpty == oracle.entries.isEmpty)
    #expect(pairs(map) == oracle.sorted)
    #expect(map.first?.key == oracle.sorted.first?[0])
    #expect(map.last?.key == oracle.sorted.last?[0])
  }

  private func step(_ map: inout Map, _ oracle: inout Oracle, _ random: inout Xoshiro256) {
    let key = random.next(below: UInt64(900))
    let value = random.next()
    switch random.next(below: 12) {
    case 0...5:
      map[key] = value
      oracle.set(key, value)
    case 6...7:
      let removed = map.removeValue(forKey: key)
      #expect(removed == oracle.value(key))
      oracle.set(key, nil)
    case 8:
      let position = map.search(key)
      #expect(position.isFound == (oracle.value(key) != nil))
      if position.isFound {
        map[position] &+= 1
        oracle.set(key, oracle.value(key).map { $0 &+ 1 })
      } else {
        map.insert(key, value, at: position)
        oracle.set(key, value)
      }
    case 9:
      let first = map.popFirst()
      let expected = oracle.sorted.first
      #expect(first?.key == expected?[0] && first?.value == expected?[1])
      if let expected { oracle.set(expected[0], nil) }
    case 10:
      #expect(map[key] == oracle.value(key))
      #expect(map.contains(key) == (oracle.value(key) != nil))
      #expect(pairs(map.entries(from: key)) == oracle.sorted.filter { $0[0] >= key })
      #expect(pairs(map.entries(after: key)) == oracle.sorted.filter { $0[0] > key })
    default:
      map[key] = nil
      oracle.set(key, nil)
    }
  }

  @Test(arguments: 0..<12 as Range<UInt64>)
  func `random operations match the reference model`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    var map = Map()
    var oracle = Oracle()
    for round in 0..<700 {
      step(&map, &oracle, &random)
      if round % 50 == 0 { expectEqual(map, oracle) }
    }
    let bound = random.next(below: UInt64(900))
    let removed = map.removeAll(below: bound)
    #expect(removed == oracle.entries.count { $0.key < bound })
    oracle.entries.removeAll { $0.key < bound }
    expectEqual(map, oracle)
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `a map grows and shrinks across many chunks`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    var keys = (0..<3_000 as Range<UInt64>).map { $0 * 3 }
    random.shuffle(&keys)
    var map = Map()
    for (round, key) in keys.enumerated() {
      map[key] = key + 1
      if round % 500 == 0 { #expect(map.brokenInvariant == nil) }
    }
    #expect(pairs(map) == keys.sorted().map { [$0, $0 + 1] })
    random.shuffle(&keys)
    for (round, key) in keys.enumerated() {
      let removed = map.removeValue(forKey: key)
      #expect(removed == key + 1)
      if round % 200 == 0 { #expect(map.brokenInvariant == nil) }
    }
    #expect(map.isEmpty && map.brokenInvariant == nil)
    #expect(map.first == nil && map.last == nil)
  }

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `a copy is unaffected by later mutations`(seed: UInt64) {
    var random = Xoshiro256(seed: seed, purpose: "copies")
    var map = Map()
    var oracle = Oracle()
    var copies: [(map: Map, content: [[UInt64]])] = []
    for round in 0..<1_000 {
      step(&map, &oracle, &random)
      if round % 200 == 100 { copies.append((map, oracle.sorted)) }
    }
    for copy in copies { #expect(pairs(copy.map) == copy.content) }
    for copy in copies { #expect(copy.map.brokenInvariant == nil) }
  }

  @Test func `appended entries fill complete chunks and are popped in order`() {
    let all = (0..<1_000 as Range<UInt64>).map { (key: $0, value: $0 * 2) }
    var map = Map(sorted: all)
    #expect(map.brokenInvariant == nil)
    #expect(map == Map(sorted: all) && map != Map(sorted: all.dropLast()))
    for next in 0..<400 as Range<UInt64> {
      let popped = map.popFirst()
      #expect(popped?.key == next)
      map.append(next + 1_000, 0)
      #expect(map.count == 1_000)
    }
    #expect(map.brokenInvariant == nil)
    let removed = map.removeAll(below: 2_000)
    #expect(removed == 1_000 && map.isEmpty && map.brokenInvariant == nil)
    let none = map.removeAll(below: 2_000)
    #expect(none == 0)
  }

  @Test func `positions iterate over all entries from a given key`() {
    let map = ChunkedMap(sorted: (0..<500).map { (key: 2 * $0, value: $0) })
    for first in [-1, 0, 255, 256, 700, 998, 999] {
      var keys: [Int] = []
      var next = map.position(from: first)
      while let position = next {
        keys.append(map.key(at: position))
        next = map.position(after: position)
      }
      #expect(keys == (0..<500).map { 2 * $0 }.filter { $0 >= first })
    }
    let isAtEnd = ChunkedMap<Int, Int>().position(from: 0) == nil
    #expect(isAtEnd)
  }

  @Test func `unsorted entries and removal of a missing key trap`() async {
    await #expect(processExitsWith: .failure) {
      _ = ChunkedMap<Int, Int>(sorted: [(key: 2, value: 0), (key: 2, value: 0)])
    }
    await #expect(processExitsWith: .failure) {
      var map = ChunkedMap<Int, Int>()
      map.remove(at: map.search(1))
    }
  }
}

@Suite struct ByteOrderTests {
  @Test(arguments: 0..<32 as Range<UInt64>)
  func `byte arrays are ordered lexicographically`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    for _ in 0..<200 {
      // A small alphabet and a shared prefix, so that common prefixes of every length occur.
      let shared = (0..<random.next(below: 20)).map { _ in UInt8(random.next(below: 3)) }
      let left =
        shared + (0..<random.next(below: 10)).map { _ in UInt8(0x7f + random.next(below: 3)) }
      let right =
        shared + (0..<random.next(below: 10)).map { _ in UInt8(0x7f + random.next(below: 3)) }
      #expect(left.precedes(right) == left.lexicographicallyPrecedes(right))
      #expect(!left.precedes(left))
    }
  }
}
