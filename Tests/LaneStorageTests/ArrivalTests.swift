import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Reading bundles in arrival order, for event subscribers.
struct ArrivalTests {
  private func positions(_ bundles: [SignedBundle]) -> [LanePosition] {
    bundles.map { LanePosition(lane: $0.header.lane, number: $0.header.number) }
  }

  @Test(arguments: UInt64(1)...4)
  func `the bundles after a position are returned in arrival order`(seed: UInt64) async throws {
    let directory = try TemporaryDirectory()
    let (storage, _) = try StorageObserver().open(directory.path)
    var generator = BatchGenerator(seed: seed)
    var order: [LanePosition] = []
    for _ in 0..<20 {
      let step = generator.next()
      order += positions(step.bundles)
      #expect(storage.submit(step) == .accepted)
    }
    try storage.flush()
    var seen = SwarmPosition()
    for _ in 0..<6 {
      let missing = order.filter { $0.number > seen[$0.lane] }
      let position = seen
      let page = try await storage.reading {
        try $0.bundles(after: position, countMax: 5, bytesMax: 1 << 20)
      }
      #expect(positions(page) == Array(missing.prefix(5)))
      let one = try await storage.reading {
        try $0.bundles(after: position, countMax: 5, bytesMax: 1)
      }
      #expect(positions(one) == Array(missing.prefix(1)))
      // The subscriber received some of them from another node.
      for missingPosition in missing where generator.random.chance(Ratio(1, in: 3)) {
        seen.advance(missingPosition.lane, to: missingPosition.number)
      }
    }
    try storage.close()
  }

  @Test func `reading from a pruned position throws HistoryNotHeld`() async throws {
    let directory = try TemporaryDirectory()
    let (storage, _) = try StorageObserver().open(directory.path)
    var author = LaneAuthor(1)
    var batch = StorageBatch(sequence: 1)
    for number in 0..<6 as Range<UInt8> { author.append([[number]], to: &batch) }
    #expect(storage.submit(batch) == .accepted)
    try storage.flush()
    let lane = author.lane
    let heads = await withCheckedContinuation { continuation in
      let result = storage.prune(to: [LanePosition(lane: lane, number: 4)]) {
        continuation.resume(returning: $0)
      }
      #expect(result == .accepted)
    }
    #expect(heads.map(\.number) == [4])
    var seen = SwarmPosition()
    seen.advance(lane, to: 3)
    let stale = seen
    await #expect(throws: HistoryNotHeld.self) {
      try await storage.reading { try $0.bundles(after: stale, countMax: 9, bytesMax: 1 << 20) }
    }
    seen.advance(lane, to: 4)
    let current = seen
    let rest = try await storage.reading {
      try $0.bundles(after: current, countMax: 9, bytesMax: 1 << 20)
    }
    #expect(rest.map(\.header.number) == [5, 6])
    try storage.close()
  }
}
