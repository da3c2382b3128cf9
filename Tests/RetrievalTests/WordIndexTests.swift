import Primitives
import Retrieval
import Testing

struct WordIndexTests {
  /// Texts of terms from 1 on, of which the lower ones are much more frequent.
  private func texts(_ count: Int, _ random: inout Xoshiro256) -> [[UInt64]] {
    (0..<count).map { _ in
      (0..<random.next(in: 0...60)).map { _ in random.next(in: 1...random.next(in: 1...80)) }
    }
  }

  private func scores(_ index: WordIndex, _ question: [UInt64]) -> [UInt32] {
    var scores = WordScores()
    index.score(question, into: &scores)
    return (0..<index.count).map { scores.scores[$0] }
  }

  @Test(arguments: 0..<5 as Range<UInt64>)
  func `scores are close to those of BM25`(seed: UInt64) {
    var random = Xoshiro256(seed: seed)
    let texts = texts(200, &random)
    var index = WordIndex()
    for text in texts { index.append(text) }
    let average = Double(texts.map(\.count).reduce(0, +)) / 200
    let question: [UInt64] = [3, 40, 70]
    let having = question.map { term in Double(texts.filter { $0.contains(term) }.count) }
    for (text, score) in zip(texts, scores(index, question)) {
      var expected = 0.0
      for (term, having) in zip(question, having) {
        let count = Double(min(15, text.filter { $0 == term }.count))
        let length = 0.3 + 0.9 * Double(text.count) / average
        let impact = count * 2.2 / (count + length)
        expected += log2(201 / (having + 0.5)) * (count > 0 ? max(impact, 0.375 + impact / 4) : 0)
      }
      // Impacts come in 64ths, rarities in 256ths.
      #expect(abs(Double(score) / (256 * 64) - expected) <= 0.05 * expected + 0.1)
      #expect((score == 0) == (expected == 0))
    }
  }

  @Test(arguments: 0..<30 as Range<UInt64>)
  func `removed texts leave no trace`(seed: UInt64) {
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

  @Test func `terms that no text has any more give their room back`() {
    var index = WordIndex()
    for term in 0..<1_000 as Range<UInt64> { index.append([term, term + 1, term + 1, 5_000]) }
    for _ in 0..<950 { index.remove(0) }
    // The last text took the place of the first until only the last 50 were left, the last first.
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

  @Test func `a term of all texts is still worth something`() {
    var index = WordIndex()
    for _ in 0..<5_000 { index.append([7]) }
    index.append(Array(repeating: 7, count: 3) + Array(100..<30_000))
    #expect(scores(index, [7]).allSatisfy { $0 > 0 })
    #expect(scores(index, [8]).allSatisfy { $0 == 0 })
  }

  @Test func `scores kept from a larger index do no harm`() {
    var large = WordIndex()
    for term in 0..<300 as Range<UInt64> { large.append([term % 3, term]) }
    var small = WordIndex()
    small.append([1, 2])
    small.append([2, 2, 3])
    var scores = WordScores()
    large.score([0, 1, 2], into: &scores)
    small.score([3], into: &scores)
    #expect(scores.scored == [1])
    #expect(scores.scores.filter { $0 > 0 }.count == 1)
  }
}

/// A logarithm of the test's own: the halvings and doublings that lead to 1, and a series.
private func log2(_ number: Double) -> Double {
  var (rest, result) = (number, 0.0)
  while rest >= 2 { (rest, result) = (rest / 2, result + 1) }
  let ratio = (rest - 1) / (rest + 1)
  let series = (0..<40).reduce(into: (sum: 0.0, power: ratio)) { series, index in
    series.sum += series.power / Double(2 * index + 1)
    series.power *= ratio * ratio
  }
  return result + 2 * series.sum / 0.693_147_180_559_945_3
}
