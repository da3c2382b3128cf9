import Crypto
import Database
import LaneStorage
import Platform
import Primitives
import Records
import StorageTestKit
import Synchronization
import Telemetry
import Testing

/// Lanes whose beginning is let go of.
struct PruningTests {
  /// Storage that holds a lane of `count` bundles, and another one of which nothing goes.
  private struct Held {
    let directory: TemporaryDirectory
    let storage: SwarmStorage
    var author: LaneAuthor
    var other: LaneAuthor
    let damage: Damage
    private(set) var sequence: UInt64 = 0

    init(count: Int) throws {
      directory = try TemporaryDirectory()
      damage = Damage()
      storage = try SwarmStorage.open(
        directory: directory.path, tables: TestTables.all, options: StorageOptions(),
        logger: .silent, onDurable: { _ in }, onFailure: { _ in }, onDamage: damage.note
      ).storage
      author = LaneAuthor(3)
      other = LaneAuthor(4)
      for _ in 0..<count { try append() }
      try storage.flush()
    }

    mutating func append() throws {
      sequence += 1
      var batch = StorageBatch(sequence: sequence)
      author.append([[1], [UInt8(truncatingIfNeeded: sequence)]], to: &batch)
      if sequence.isMultiple(of: 5) { other.append([[2]], to: &batch) }
      while storage.submit(batch) == .busy { try storage.flush() }
    }

    /// One step toward a place.
    func prune(to number: Int) async -> [LaneHead] {
      await withCheckedContinuation { continuation in
        let place = LanePosition(lane: author.lane, number: UInt64(number))
        let result = storage.prune(to: [place]) { continuation.resume(returning: $0) }
        precondition(result == .accepted, "the wish was not taken")
      }
    }
  }

  /// What storage says to be damaged.
  private final class Damage: Sendable {
    private let findings = Mutex<[StorageDamage]>([])
    var all: [StorageDamage] { findings.withLock { $0 } }
    func note(_ damage: StorageDamage) { findings.withLock { $0.append(damage) } }
  }

  @Test(arguments: [(2, 1), (9, 9), (300, 255), (300, 256), (300, 257), (1_100, 1_050)])
  func `what remains of a lane is verified, proven and restored`(
    count: Int, base: Int
  ) async throws {
    var held = try Held(count: count)
    let lane = held.author.lane
    var heads: [LaneHead] = []
    while heads.last?.number != UInt64(base) {
      let step = await held.prune(to: base)
      try #require(step.count == 1)
      heads += step
    }
    #expect(heads.count == (base + 1_023) / 1_024)
    #expect(try await held.storage.reading { try $0.base(of: lane) } == UInt64(base))
    for _ in 0..<3 { try held.append() }
    try held.storage.flush()
    for number in Set([base + 1, count + 3]) {
      let place = OperationID(bundle: LanePosition(lane: lane, number: UInt64(number)), index: 0)
      let proof = try await held.storage.reading {
        try $0.operationProof(place, at: UInt64(count + 3))
      }
      #expect(proof != nil)
    }
    await #expect(throws: HistoryNotHeld.self) {
      try await held.storage.reading {
        try $0.operationProof(
          OperationID(bundle: LanePosition(lane: lane, number: UInt64(base)), index: 0),
          at: UInt64(count + 3))
      }
    }
    try held.storage.close()
    #expect(held.damage.all == [])
    let report = try Verification.run(directory: held.directory.path, tables: TestTables.all)
    #expect(report.findings == [])
    let (again, recovery) = try Reports().open(held.directory.path)
    let restored = try #require(recovery.content.lanes.first { $0.head.lane == lane })
    #expect(restored.head == held.author.head)
    #expect(restored.base == heads.last)
    #expect(recovery.content.lanes.allSatisfy { $0.head.lane == lane || $0.base == nil })
    try again.close()
  }

  @Test func `reading everything while lanes are let go of finds nothing`() async throws {
    var held = try Held(count: 4_000)
    let path = held.directory.path
    let storage = held.storage
    async let outcome = withCheckedContinuation { continuation in
      storage.scrub { continuation.resume(returning: $0) }
    }
    var base = 0
    while base < 3_900 {
      base = min(base + 130, 3_900)
      _ = await held.prune(to: base)
      try held.append()
      if base.isMultiple(of: 650) {
        let report = try Verification.run(directory: path, tables: TestTables.all)
        #expect(report.findings == [])
      }
    }
    guard case .sound = await outcome else {
      Issue.record("the round found something: \(held.damage.all)")
      return
    }
    try held.storage.close()
    #expect(held.damage.all == [])
  }

  @Test(arguments: [
    "UPDATE bundles SET header = randomblob(length(header)) WHERE number = 40",
    "UPDATE bundles SET mark = 7 WHERE number = 60",
    "UPDATE lane_bases SET digest = zeroblob(32)", "UPDATE lane_bases SET peaks = x'00'",
  ])
  func `what is damaged is told before it is gone`(sql: String) async throws {
    let held = try Held(count: 100)
    #expect(await held.prune(to: 20).map(\.number) == [20])
    try RawDatabase.execute(sql, on: "\(held.directory.path)/log.db")
    #expect(await held.prune(to: 60) == [])
    #expect(held.damage.all.map(\.file) == [.log])
    let lane = held.author.lane
    let bundle = try await held.storage.reading {
      try $0.bundle(at: LanePosition(lane: lane, number: 21))
    }
    #expect(bundle != nil)
    #expect(held.storage.failure == nil)
    try held.storage.close()
  }

  @Test func `a lane cannot be let go of beyond its end`() async {
    await #expect(processExitsWith: .failure) {
      let held = try Held(count: 5)
      _ = await held.prune(to: 6)
    }
  }
}
