import Primitives
import Retrieval
import Testing

struct WordIndexTests {
  /// Returns random documents of terms numbered from 1, heavily skewed toward low numbers.
  private func texts(_ count: Int, _ random: inout Xoshiro256) -> [[UInt64]] {
    (0..<count).map { _ in
      (0..<random.next(in: 0...60)).map { _ in random.next(in: 1...random.next(in: 1...80)) }
    }
  }

  private func scores(_ index: WordIndex, _ query: [UInt64]) -> [UInt32] {
    var scores = WordScores()
    index.score(query, into: &scores)
    return (0..<index.count).map { scores.scores[$0] }
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `scores are close to those of BM25`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    let texts = texts(200, &random)
    var index = WordIndex()
    for text in texts { index.append(text) }
    let average = Double(texts.map(\.count).reduce(0, +)) / 200
    let query: [UInt64] = [3, 40, 70]
    let documentFrequency = query.map { term in Double(texts.filter { $0.contains(term) }.count) }
    for (text, score) in zip(texts, scores(index, query)) {
      var expected = 0.0
      for (term, documentFrequency) in zip(query, documentFrequency) {
        let count = Double(min(15, text.filter { $0 == term }.count))
        let length = 0.3 + 0.9 * Double(text.count) / average
        let impact = count * 2.2 / (count + length)
        expected +=
          log2(201 / (documentFrequency + 0.5)) * (count > 0 ? max(impact, 0.375 + impact / 4) : 0)
      }
      // Impacts are in units of 1/64, IDFs in units of 1/256.
      #expect(abs(Double(score) / (256 * 64) - expected) <= 0.05 * expected + 0.1)
      #expect((score == 0) == (expected == 0))
    }
  }

  @Test(arguments: 0..<30 as Range<UInt64>)
  func `an index after removals equals a rebuilt one`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    var texts = texts(60, &random)
    var index = WordIndex()
    for text in texts { index.append(text) }
    for _ in 0..<200 {
      if texts.isEmpty || random.next(below: 5) < 2 {
        let text = self.texts(1, &random)[0]
        texts.append(text)
        index.append(text)
      } else {
        let slot = random.next(below: texts.count)
        texts.swapAt(slot, texts.count - 1)
        texts.removeLast()
        index.remove(slot)
      }
    }
    var fresh = WordIndex()
    for text in texts { fresh.append(text) }
    #expect(index.count == texts.count)
    #expect(index.byteCount == fresh.byteCount)
    for term in 1...80 as ClosedRange<UInt64> {
      #expect(scores(index, [term, 5]) == scores(fresh, [term, 5]))
    }
  }

  @Test func `terms that no document contains release their memory`() {
    var index = WordIndex()
    for term in 0..<1_000 as Range<UInt64> { index.append([term, term + 1, term + 1, 5_000]) }
    for _ in 0..<950 { index.remove(0) }
    // Each removal moves the last document into slot 0, which leaves document 50, then 1 to 49.
    var fresh = WordIndex()
    for term in [50] + (1..<50) as [UInt64] { fresh.append([term, term + 1, term + 1, 5_000]) }
    #expect(index.byteCount == fresh.byteCount)
    for term in [1, 2, 49, 50, 51, 999, 5_000] as [UInt64] {
      #expect(scores(index, [term]) == scores(fresh, [term]))
    }
    index.append([999, 3])
    fresh.append([999, 3])
    #expect(scores(index, [3, 999]) == scores(fresh, [3, 999]))
  }

  @Test func `a term that occurs in every document still scores above zero`() {
    var index = WordIndex()
    for _ in 0..<5_000 { index.append([7]) }
    index.append(Array(repeating: 7, count: 3) + Array(100..<30_000))
    #expect(scores(index, [7]).allSatisfy { $0 > 0 })
    #expect(scores(index, [8]).allSatisfy { $0 == 0 })
  }

  @Test func `a score buffer can be reused with a smaller index`() {
    var large = WordIndex()
    for term in 0..<300 as Range<UInt64> { large.append([term % 3, term]) }
    var small = WordIndex()
    small.append([1, 2])
    small.append([2, 2, 3])
    var scores = WordScores()
    large.score([0, 1, 2], into: &scores)
    small.score([3], into: &scores)
    #expect(scores.scoredSlots == [1])
    #expect(scores.scores.filter { $0 > 0 }.count == 1)
  }
}

/// An independent base-2 logarithm: range reduction to [1, 2), then a power series.
private func log2(_ number: Double) -> Double {
  var (mantissa, result) = (number, 0.0)
  while mantissa >= 2 { (mantissa, result) = (mantissa / 2, result + 1) }
  let ratio = (mantissa - 1) / (mantissa + 1)
  let series = (0..<40).reduce(into: (sum: 0.0, power: ratio)) { series, index in
    series.sum += series.power / Double(2 * index + 1)
    series.power *= ratio * ratio
  }
  return result + 2 * series.sum / 0.693_147_180_559_945_3
}
