import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Testing

/// Bundles in the order in which they came, for those who follow events.
struct ArrivalTests {
  private func places(_ bundles: [SignedBundle]) -> [LanePosition] {
    bundles.map { LanePosition(lane: $0.header.lane, number: $0.header.number) }
  }

  @Test(arguments: UInt64(1)...4)
  func `what a position lacks comes in the order of arrival`(seed: UInt64) async throws {
    let directory = try TemporaryDirectory()
    let (storage, _) = try Reports().open(directory.path)
    var steps = StepMaker(seed: seed)
    var order: [LanePosition] = []
    for _ in 0..<20 {
      let step = steps.next()
      order += places(step.bundles)
      #expect(storage.submit(step) == .accepted)
    }
    try storage.flush()
    var seen = SwarmPosition()
    for _ in 0..<6 {
      let lacking = order.filter { $0.number > seen[$0.lane] }
      let position = seen
      let some = try await storage.reading {
        try $0.bundles(after: position, countMax: 5, bytesMax: 1 << 20)
      }
      #expect(places(some) == Array(lacking.prefix(5)))
      let one = try await storage.reading {
        try $0.bundles(after: position, countMax: 5, bytesMax: 1)
      }
      #expect(places(one) == Array(lacking.prefix(1)))
      // Some was seen elsewhere.
      for place in lacking where steps.random.chance(Ratio(1, in: 3)) {
        seen.advance(place.lane, to: place.number)
      }
    }
    try storage.close()
  }

  @Test func `who lacks what was let go of is told so`() async throws {
    let directory = try TemporaryDirectory()
    let (storage, _) = try Reports().open(directory.path)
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
    let early = seen
    await #expect(throws: HistoryNotHeld.self) {
      try await storage.reading { try $0.bundles(after: early, countMax: 9, bytesMax: 1 << 20) }
    }
    seen.advance(lane, to: 4)
    let present = seen
    let rest = try await storage.reading {
      try $0.bundles(after: present, countMax: 9, bytesMax: 1 << 20)
    }
    #expect(rest.map(\.header.number) == [5, 6])
    try storage.close()
  }
}
