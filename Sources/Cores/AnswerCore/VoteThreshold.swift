/// The support that a value needs in order to be decided.
///
/// Either threshold exceeds half of the electorate, so at most one value meets it.
package enum VoteThreshold: Hashable, Sendable {
  /// A number of votes, each of which weighs 1. It is more than half of the respondents.
  case heads(Int)
  /// More than two thirds of the weight of the answers that count.
  case twoThirds

  /// Whether a value with this support, of the `total` that was cast, is decided.
  package func isMet(by support: Int64, of total: Int64) -> Bool {
    switch self {
    case .heads(let required): support >= Int64(required)
    case .twoThirds: 3 * support > 2 * total
    }
  }

  /// Whether the leading value stays decided, however the missing agents answer. The weight of a
  /// missing answer is unknown, so only a count of heads can be certain.
  package func isAssured(by support: Int64) -> Bool {
    guard case .heads(let required) = self else { return false }
    return support >= Int64(required)
  }

  /// Whether no value can be decided any more, given the support of the leading one.
  package func isOutOfReach(of support: Int64, missing: Int) -> Bool {
    guard case .heads(let required) = self else { return false }
    return support + Int64(missing) < Int64(required)
  }
}
