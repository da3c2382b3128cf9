/// Hybrid ranking: the fusion of a text's lexical and semantic scores for a query.
///
/// All values are millionths, and none is relative to the best match, so scores are comparable
/// across queries and indexes.
package enum Ranking {
  /// The highest score.
  package static let unit: Int64 = 1_000_000

  /// The threshold up to which the score equals the relevance.
  private static let knee: Int64 = 800_000

  /// Returns the relevance of one text. `coverage` is its BM25 score relative to an average-length
  /// text with every query term; it also substitutes for a missing cosine.
  package static func relevance(coverage: UInt32, cosine: Int32?) -> Int64 {
    let lexical = Int64(coverage)
    return (2 * lexical + (cosine.map { max(0, Int64($0)) } ?? min(lexical, unit))) / 3
  }

  /// Maps an unbounded relevance monotonically to a score below `unit`.
  package static func score(_ relevance: Int64) -> Int64 {
    guard relevance > knee else { return relevance }
    let excess = relevance - knee
    let headroom = unit - knee
    return knee + headroom * excess / (excess + headroom)
  }
}
