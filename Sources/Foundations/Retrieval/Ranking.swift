/// Joins what words and meaning say about how well a text answers a question.
///
/// All figures are millionths, and none is relative to the best match: a score means the same for
/// every question, and the matches of several indexes can be ranked together.
package enum Ranking {
  /// The highest score.
  package static let unit: Int64 = 1_000_000

  /// Up to here a score is the relevance itself.
  private static let knee: Int64 = 800_000

  /// The relevance of a text by itself. `coverage` is its BM25 over that of a text of average
  /// length with every term of the question; it also stands in for a cosine that there is none of.
  package static func relevance(coverage: UInt32, cosine: Int32?) -> Int64 {
    let words = Int64(coverage)
    return (2 * words + (cosine.map { max(0, Int64($0)) } ?? min(words, unit))) / 3
  }

  /// Maps a relevance, which has no upper bound, to a score below `unit` in the same order.
  package static func score(_ relevance: Int64) -> Int64 {
    guard relevance > knee else { return relevance }
    let (excess, room) = (relevance - knee, unit - knee)
    return knee + room * excess / (excess + room)
  }
}
