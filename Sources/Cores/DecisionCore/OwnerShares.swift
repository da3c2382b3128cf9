/// A Sybil defense that caps the total weight of one owner's answers, so that registering many
/// agents cannot decide a vote: at most a fifth, or an equal share with fewer than five owners.
///
/// Owners above the cap are reduced to one common weight; the others are unchanged.
package enum OwnerShares {
  private static let equalSharesMax = 5
  /// The fixed-point scale, which keeps many small weights distinguishable.
  private static let scale: Int64 = 1 << 16

  /// Returns the capped relative weights. `owners` holds each weight's zero-based owner index.
  /// O(weights + owners log owners).
  ///
  /// An owner's cap is distributed over its answers without a remainder; otherwise rounding could
  /// break a tie among the other owners.
  package static func cap(_ weights: [Int64], of owners: [Int]) -> [Int64] {
    // An agent with zero weight still counts as present.
    let weights = weights.map { max($0, 1) }
    var sums = [Int64](repeating: 0, count: (owners.max() ?? -1) + 1)
    for (weight, owner) in zip(weights, owners) { sums[owner] += weight * scale }
    let maximum = ownerLimit(sums)
    var cumulative = [Int64](repeating: 0, count: sums.count)
    return zip(weights, owners).map { weight, owner in
      let before = scaled(cumulative[owner], of: sums[owner], maximum)
      cumulative[owner] += weight * scale
      return scaled(cumulative[owner], of: sums[owner], maximum) - before
    }
  }

  /// Scales part of an owner's total weight `sum` so that the total is at most `maximum`.
  private static func scaled(_ weight: Int64, of sum: Int64, _ maximum: Int64) -> Int64 {
    sum <= maximum
      ? weight : sum.dividingFullWidth(weight.multipliedFullWidth(by: maximum)).quotient
  }

  /// Returns the maximum total weight of one owner.
  private static func ownerLimit(_ sums: [Int64]) -> Int64 {
    let ownerTotals = sums.filter { $0 > 0 }.sorted(by: >)
    let parts = Int64(min(ownerTotals.count, equalSharesMax))
    var rest = ownerTotals.reduce(0, +)
    var cappedCount: Int64 = 0
    // With `cappedCount` owners at the common weight w, the total is cappedCount · w + rest, of
    // which w is one equal share.
    for sum in ownerTotals where sum * (parts - cappedCount) > rest {
      rest -= sum
      cappedCount += 1
    }
    return cappedCount == 0 ? .max : rest / (parts - cappedCount)
  }
}

extension OwnerShares {
  /// Caps the voters' weights without handing the vote to newcomers, since any client can register
  /// agents at any node.
  ///
  /// With e established voters, all newcomers together hold at most 1 / (e + 1) of the weight, or a
  /// fifth if that is more, and never more than they would without the cap. The first limit also
  /// holds within each owner, so that newcomers cannot take the share of the node that they join.
  /// If `newcomersLoseTies`, they stay just below that limit.
  package static func cap(_ weights: [Int64], of voters: [Voter], newcomersLoseTies: Bool = false)
    -> [Int64]
  {
    let owners = voters.map(\.owner)
    let established = voters.count(where: \.isEstablished)
    guard established > 0, established < voters.count else { return cap(weights, of: owners) }
    let ratio = Int64(min(established, equalSharesMax - 1))
    let pooled = limit(weights, of: voters, within: owners) { sums in sums.established / ratio }
    let original = sums(of: weights, voters, within: owners.map { _ in 0 })[0]
    return limit(cap(pooled, of: owners), of: voters, within: owners.map { _ in 0 }) { capped in
      let uncapped =
        Int128(capped.established) * Int128(original.newcomers) / Int128(original.established)
      let pool = pool(beside: capped.established, ratio: ratio, losesTies: newcomersLoseTies)
      return Int64(min(Int128(pool), uncapped))
    }
  }

  /// Applies a cap. `newcomers` is the limit above, as if all voters had one owner.
  static func apply(
    _ kind: WeightedVote.Cap, to weights: [Int64], of voters: [Voter], newcomersLoseTies: Bool
  ) -> [Int64] {
    switch kind {
    case .none: return weights
    case .owners: return cap(weights, of: voters, newcomersLoseTies: newcomersLoseTies)
    case .newcomers:
      let ratio = Int64(min(voters.count(where: \.isEstablished), equalSharesMax - 1))
      return limit(weights.map { $0 * scale }, of: voters, within: voters.map { _ in 0 }) {
        pool(beside: $0.established, ratio: ratio, losesTies: newcomersLoseTies)
      }
    }
  }

  /// Returns the greatest total weight of newcomers. At exactly the limit they can tie, and then
  /// win by their number, or move a median halfway to any value. The margin is wide enough to show
  /// in shares, which are rounded to millionths.
  private static func pool(beside established: Int64, ratio: Int64, losesTies: Bool) -> Int64 {
    let margin = losesTies ? max(established >> 12, 1) : 0
    return (established - margin) / ratio
  }

  private typealias WeightTotals = (established: Int64, newcomers: Int64)

  private static func sums(of weights: [Int64], _ voters: [Voter], within sets: [Int])
    -> [WeightTotals]
  {
    var sums = [WeightTotals](repeating: (0, 0), count: (sets.max() ?? -1) + 1)
    for index in voters.indices {
      if voters[index].isEstablished {
        sums[sets[index]].established += weights[index]
      } else {
        sums[sets[index]].newcomers += weights[index]
      }
    }
    return sums
  }

  /// Scales newcomers down to their limit in each set that has established voters.
  private static func limit(
    _ weights: [Int64], of voters: [Voter], within sets: [Int], to maximum: (WeightTotals) -> Int64
  ) -> [Int64] {
    let sums = sums(of: weights, voters, within: sets)
    let limits = sums.map { $0.established > 0 ? maximum($0) : .max }
    return voters.indices.map { index in
      let set = sets[index]
      return voters[index].isEstablished
        ? weights[index] : scaled(weights[index], of: sums[set].newcomers, limits[set])
    }
  }
}
