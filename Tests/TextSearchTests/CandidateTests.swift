import CVectors
import Primitives
import Testing
import TextSearch

/// Which sketches are looked at more closely.
struct CandidateTests {
  private static let count = 1_000

  /// Worths of sketches: as `CVectors` writes them, and which places it picks.
  private func pick(
    _ seed: UInt64, few: Int32, many: Int32, slack: Int32, allowed: [UInt64]?
  ) -> (worths: [UInt16], places: [UInt32]) {
    var random = Xoshiro256(seed: seed)
    let stride = (Self.count + 63) / 64 * 64
    let bytes = stride * Int(CVECTORS_SKETCH_BYTES)
    var worths = [UInt16](repeating: 0, count: stride)
    var places = [UInt32](repeating: 0, count: Self.count)
    var counts = [UInt32](repeating: 0, count: Int(CVECTORS_WORTH_MAX) + 1)
    let question = Samples.vector(&random)?.numbers ?? []
    var table = [UInt8](repeating: 0, count: Int(CVECTORS_TABLE_BYTES))
    cvectors_table(question, &table)
    let found = counts.withUnsafeMutableBufferPointer { counts in
      withUnsafeTemporaryAllocation(byteCount: bytes, alignment: 64) { memory in
        let columns = memory.bindMemory(to: UInt8.self)
        for place in 0..<bytes { columns[place] = UInt8(truncatingIfNeeded: random.next()) }
        var list = cvectors_shortlist(
          best: cvectors_level(wanted: 10, worth: 0, reaching: 0),
          few: cvectors_level(wanted: few, worth: 0, reaching: 0), many: many, slack: slack,
          counts: counts.baseAddress)
        let start = columns.baseAddress
        cvectors_scan(start, start, stride, Self.count, allowed, table, nil, &worths, &list)
        return cvectors_pick(worths, Self.count, allowed, &list, &places)
      }
    }
    return (worths, Array(places.prefix(found)))
  }

  @Test(arguments: [
    (100, 1_600, 40), (10, 1_600, 40), (10, 50, 40), (100, 100, 0), (10, 1_600, 0),
    (300, 400, 60), (2_000, 2_000, 40),
  ])
  func `they are those near the best, neither too few nor too many`(
    few: Int, many: Int, slack: Int
  ) {
    for seed in 0..<6 as Range<UInt64> {
      var random = Xoshiro256(seed: seed + 100)
      let some = (0..<16).map { _ in random.next() | random.next() }
      let allowed: [UInt64]? = seed % 2 == 0 ? nil : some
      let (worths, places) = pick(
        seed, few: Int32(few), many: Int32(many), slack: Int32(slack), allowed: allowed)
      let counting = (0..<Self.count).filter { place in
        guard let allowed else { return true }
        return allowed[place / 64] >> UInt64(place % 64) & 1 == 1
      }
      let sorted = counting.map { Int(worths[$0]) }.sorted(by: >)
      let fewest = few <= sorted.count ? sorted[few - 1] : 0
      let most = many <= sorted.count ? sorted[many - 1] : 0
      let least = max(most, min(fewest, sorted[9] - slack))
      #expect(places.map(Int.init) == counting.filter { Int(worths[$0]) >= least })
    }
  }
}
