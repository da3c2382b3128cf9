import Primitives
import Testing
import TextSearch

/// Indexes with the same texts return the same results, regardless of their history.
struct InsertionOrderTests {
  private struct Sample {
    let name: TextName
    let text: String
    let vector: TextVector?
  }

  private func samples(_ count: Int, _ random: inout Xoshiro256) -> [Sample] {
    (0..<count).map { number in
      // Every seventh text is identical, to produce tied scores.
      let text = number % 7 == 6 ? "violin of the ocean" : Samples.text(&random)
      let vector = number % 5 == 0 ? Samples.vector(&random) : nil
      return Sample(name: Samples.name(number), text: text, vector: vector)
    }
  }

  private func compare(_ count: Int, seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    var samples = samples(count, &random)
    var first = TextIndex()
    for sample in samples { first.insert(sample.name, sample.text, vector: sample.vector) }
    var second = TextIndex()
    random.shuffle(&samples)
    for sample in samples {
      // Some entries are overwritten, and some are removed and reinserted.
      if random.next(below: 4) == 0 { second.insert(sample.name, Samples.text(&random)) }
      second.insert(sample.name, sample.text, vector: sample.vector)
    }
    for sample in samples.prefix(count / 3) { second.remove(sample.name) }
    for sample in samples.prefix(count / 3) {
      second.insert(sample.name, sample.text, vector: sample.vector)
    }
    #expect(first.count == second.count)
    for _ in 0..<20 {
      let text = Samples.text(&random)
      let query = TextQuery(text, vector: Samples.vector(&random))
      #expect(first.search(query, count: 10) == second.search(query, count: 10))
      let isAllowed = { (name: TextName) in name.low % 11 != 0 }
      let results = first.search(query, count: 25, among: isAllowed)
      #expect(results == second.search(query, count: 25, among: isAllowed))
      #expect(results.allSatisfy { isAllowed($0.name) })
    }
  }

  @Test(arguments: 0..<10 as Range<UInt64>)
  func `results do not depend on insertion order`(seed: UInt64) { compare(300, seed: seed) }

  @Test(arguments: 0..<2 as Range<UInt64>)
  func `results of a sketch scan do not depend on insertion order`(seed: UInt64) {
    compare(4_000, seed: seed)
  }

  @Test func `a sketch scan has at least 98% recall against exact search`() {
    var random = Xoshiro256(seed: 9)
    let samples = samples(4_000, &random)
    var index = TextIndex()
    for sample in samples { index.insert(sample.name, sample.text) }
    var found = 0
    for _ in 0..<50 {
      let text = Samples.text(&random)
      let scanned = index.search(TextQuery(text), count: 10).map(\.name)
      var exact: [(Int32, TextName)] = []
      let query = TextQuery(text)
      for part in 0..<4 {
        let matches = index.search(query, count: 1_000, among: { $0.low % 4 == UInt64(part) })
        exact += matches.map { ($0.cosine ?? 0, $0.name) }
      }
      exact.sort { $0.0 != $1.0 ? $0.0 > $1.0 : $0.1 < $1.1 }
      found += Set(scanned).intersection(exact.prefix(10).map(\.1)).count
    }
    #expect(found >= 490, "\(found) of 500")
  }

  @Test func `nearest neighbors are found among clustered vectors`() throws {
    var random = Xoshiro256(seed: 4)
    let centres = try (0..<60).map { _ in try #require(Samples.vector(&random)) }
    func near(_ centre: TextVector) throws -> TextVector {
      let noise = try #require(Samples.vector(&random)).components
      return try #require(TextVector(zip(centre.components, noise).map { $0 / 2 + $1 / 3 }))
    }
    var index = TextIndex()
    for number in 0..<6_000 {
      index.insert(Samples.name(number), "", vector: try near(centres[number % 60]))
    }
    var found = 0
    for group in 0..<50 {
      let query = TextQuery("", vector: try near(centres[group]))
      let exact = index.search(query, count: 10, among: { $0.low % 60 == UInt64(group) })
      found += Set(exact).intersection(index.search(query, count: 10)).count
    }
    #expect(found >= 495, "\(found) of 500")
  }
}
