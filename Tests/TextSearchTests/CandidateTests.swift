import CVectors
import Primitives
import Testing
import TextSearch

/// Selection of sketch candidates for exact rescoring.
struct CandidateTests {
  private static let count = 1_000

  /// Scans random sketches with `CVectors` and returns their estimated scores and the selected
  /// slots.
  private func pick(
    _ seed: UInt64, countMin: Int32, countMax: Int32, slack: Int32, allowed: [UInt64]?
  ) -> (estimates: [UInt16], slots: [UInt32]) {
    var random = Xoshiro256(seed: seed)
    let stride = (Self.count + 63) / 64 * 64
    let bytes = stride * Int(CVECTORS_SKETCH_BYTES)
    var estimates = [UInt16](repeating: 0, count: stride)
    var slots = [UInt32](repeating: 0, count: Self.count)
    var counts = [UInt32](repeating: 0, count: Int(CVECTORS_WORTH_MAX) + 1)
    let query = Samples.vector(&random)?.components ?? []
    var table = [UInt8](repeating: 0, count: Int(CVECTORS_TABLE_BYTES))
    cvectors_table(query, &table)
    let found = counts.withUnsafeMutableBufferPointer { counts in
      withUnsafeTemporaryAllocation(byteCount: bytes, alignment: 64) { memory in
        let columns = memory.bindMemory(to: UInt8.self)
        for slot in 0..<bytes { columns[slot] = UInt8(truncatingIfNeeded: random.next()) }
        var list = cvectors_shortlist(
          best: cvectors_level(wanted: 10, worth: 0, reaching: 0),
          few: cvectors_level(wanted: countMin, worth: 0, reaching: 0), many: countMax,
          slack: slack,
          counts: counts.baseAddress)
        let start = columns.baseAddress
        cvectors_scan(start, start, stride, Self.count, allowed, table, nil, &estimates, &list)
        return cvectors_pick(estimates, Self.count, allowed, &list, &slots)
      }
    }
    return (estimates, Array(slots.prefix(found)))
  }

  @Test(arguments: [
    (100, 1_600, 40), (10, 1_600, 40), (10, 50, 40), (100, 100, 0), (10, 1_600, 0),
    (300, 400, 60), (2_000, 2_000, 40),
  ])
  func `candidates score close to the best, and their count stays within bounds`(
    countMin: Int, countMax: Int, slack: Int
  ) {
    for seed in 0..<6 as Range<UInt64> {
      var random = Xoshiro256(seed: seed + 100)
      let mask = (0..<16).map { _ in random.next() | random.next() }
      let allowed: [UInt64]? = seed % 2 == 0 ? nil : mask
      let (estimates, slots) = pick(
        seed, countMin: Int32(countMin), countMax: Int32(countMax), slack: Int32(slack),
        allowed: allowed)
      let eligible = (0..<Self.count).filter { slot in
        guard let allowed else { return true }
        return allowed[slot / 64] >> UInt64(slot % 64) & 1 == 1
      }
      let sorted = eligible.map { Int(estimates[$0]) }.sorted(by: >)
      let scoreAtMin = countMin <= sorted.count ? sorted[countMin - 1] : 0
      let scoreAtMax = countMax <= sorted.count ? sorted[countMax - 1] : 0
      let threshold = max(scoreAtMax, min(scoreAtMin, sorted[9] - slack))
      #expect(slots.map(Int.init) == eligible.filter { Int(estimates[$0]) >= threshold })
    }
  }
}
