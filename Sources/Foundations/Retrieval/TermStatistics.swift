internal import Primitives

/// The BM25 statistics of a collection, so that a part of it can be scored like the whole.
package struct TermStatistics: Sendable {
  package let textCount: Int
  /// In 16ths of a term.
  let averageLength: Int
  /// The document frequency of each query term.
  package var frequencies: [UInt64: Int] = [:]

  init(textCount: Int, averageLength: Int) {
    self.textCount = textCount
    self.averageLength = max(1, averageLength)
  }

  /// Estimates the average length from the lengths of some of the texts.
  package init(textCount: Int, lengths: [Int]) {
    self.init(
      textCount: textCount, averageLength: lengths.reduce(0, +) * 16 / max(1, lengths.count))
  }

  /// Returns the inverse document frequency (IDF) as log2, in 256ths. It is at least 1, so that
  /// every text with a query term matches. A term that occurs nowhere weighs as much as the rarest.
  package func idf(frequency: Int) -> UInt32 {
    let texts = UInt64(max(1, min(frequency, textCount)))
    return UInt32(max(1, Logarithm.base2(UInt64(2 * textCount + 2), over: 2 * texts + 1).raw >> 8))
  }

  /// Returns the BM25 weight of each term of a text, before multiplication by its IDF.
  package func impacts(of terms: [UInt64]) -> [UInt64: UInt8] {
    let length = Int(LengthClass.of(terms.count)) << 4
    return Dictionary(terms.lazy.map { ($0, 1) }, uniquingKeysWith: +).mapValues {
      UInt8(WordScores.impact(length | min($0, 15), averageLength: averageLength))
    }
  }
}
