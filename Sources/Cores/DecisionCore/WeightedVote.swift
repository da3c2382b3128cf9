/// The rule for questions of rules 7 and later: an answer's share is its part of the weight, and
/// agents without a record weigh the same.
///
/// A weight is the log-odds that the agent is right, see `Voter`. Agents whose errors coincide by
/// more than chance share one weight. Only declared truths teach, as in `Expertise`.
///
/// Deviation from Nitzan and Paroush: weights are added and not exponentiated. The winner is the
/// same, and a majority of 6 to 4 stays one of 60 %.
///
/// Invariants:
/// 1. Results are integers.
/// 2. Without records a share is the fraction of the votes, unless 3 applies.
/// 3. No share is 1: that of v votes is at most 1 − 1 / (v + 1)².
/// 4. An answer changes the weight of no earlier one, so dissent never raises a share. A cap on
///    owners, which scales weights, keeps this only among agents without records.
///
/// `WeightedVoteTests` checks 2 and 4.
package struct WeightedVote: Sendable {
  /// The number of options that is assumed for a question without choices.
  private static let openCount = 4
  /// More choices say no more about how hard it is to hit one.
  private static let offeredMax = 8

  /// The fraction of a vote that each answer counts as, in 1/65,536: less for agents who err
  /// together.
  package let independence: [Int64]
  /// The weight of each answer, in 1/65,536 bit.
  package let weights: [Int64]
  /// The weights as they count, in proportion to one another: capped, if owners are.
  package let held: [Int64]
  /// The share of each choice in millionths, rounded down.
  package let sharesMillionths: [Int64]
  /// Whether another choice would lead without the cap on owners.
  package let capChangedWinner: Bool
  /// The part of each choice in 1/65,536 by records alone and by tables alone, and how much tables
  /// count on average beside records, which count 65,536; `nil` without tables.
  package let opinions: (byRecords: [Int64], byTables: [Int64], weightOfTables: Int64)?

  /// Counts a vote. O(voters × (errors + choices²)), with at most 1,024 errors and 10 choices.
  ///
  /// - Parameters:
  ///   - voters: everybody who answered, in the order of their answers.
  ///   - choiceCount: how many numbers their choices can have.
  ///   - offeredCount: how many answers the question offers; `nil` for an open one.
  ///   - capsOwners: whether owners are held to their share, see `OwnerShares`.
  package init(_ voters: [Voter], choiceCount: Int, offeredCount: Int?, capsOwners: Bool = false) {
    let wrongCount = WeightedVote.wrongCount(offeredCount)
    let alternatives = Score.log2(wrongCount)
    let factors = WeightedVote.independence(of: voters, wrongCount: wrongCount)
    let records = voters.map { $0.weightByRecord(alternatives: alternatives) }
    let tables = zip(voters, records).map { voter, record in
      voter.weightByTable(choiceCount: choiceCount, alternatives: alternatives) ?? (record, 0)
    }
    let weigh = { (bits: [Int64]) in zip(bits, factors).map { max(($0 * $1) >> 10, 1) } }
    let sum = { (weights: [Int64]) in
      var sums = [Int64](repeating: 0, count: choiceCount)
      for (voter, weight) in zip(voters, weights) { sums[voter.choice] += weight }
      return sums
    }
    independence = factors
    weights = weigh(
      zip(records, tables).map { ($0 * Score.one + $1.weight * $1.trust) / (Score.one + $1.trust) })
    held = capsOwners ? OwnerShares.hold(weights, of: voters) : weights
    let (free, capped, votes) = (sum(weights), sum(held), sum(voters.map { _ in 1 }))
    sharesMillionths = zip(WeightedVote.parts(of: capped, in: 1_000_000), votes).map {
      min($0, 1_000_000 - max(1_000_000 / (($1 + 1) * ($1 + 1)), 1))
    }
    let (shares, most) = (sharesMillionths, free.max())
    let leader = shares.indices.max { (shares[$0], votes[$0]) < (shares[$1], votes[$1]) }
    if let leader {
      precondition(shares[leader] < 1_000_000, "3: a share of \(shares[leader]) millionths")
    }
    capChangedWinner = capsOwners && leader.map { free[$0] != most } == true
    guard voters.contains(where: { $0.table != nil }) else {
      opinions = nil
      return
    }
    opinions = (
      WeightedVote.parts(of: sum(weigh(records)), in: Score.one),
      WeightedVote.parts(of: sum(weigh(tables.map(\.weight))), in: Score.one),
      tables.reduce(0) { $0 + $1.trust } / Int64(voters.count)
    )
  }

  /// The part that each of some weights is of a whole, rounded down.
  package static func parts(of weights: [Int64], in whole: Int64) -> [Int64] {
    let total = Int128(max(weights.reduce(0, +), 1))
    return weights.map { Int64(Int128($0) * Int128(whole) / total) }
  }

  /// The most that a voter without a table can weigh, in 1/65,536 bit.
  package static func mostWeight(of voter: Voter, offeredCount: Int?) -> Int64 {
    voter.weightByRecord(alternatives: Score.log2(wrongCount(offeredCount))) << 6
  }

  /// The relative weight of each voter in a numeric estimate.
  package func weightsOfNumbers(of voters: [Voter], capsOwners: Bool) -> [Int64] {
    let weights = zip(voters, independence).map { max(($0.errors.weightOfNumbers * $1) >> 16, 1) }
    return capsOwners ? OwnerShares.hold(weights, of: voters) : weights
  }

  private static func wrongCount(_ offeredCount: Int?) -> Int64 {
    Int64(min(max(offeredCount ?? openCount, 2), offeredMax) - 1)
  }

  /// 1 / (1 + 3x)² for each voter, where x is the sum of the cosines between its errors and those
  /// of all who said the same before, less what is usual: a third for each, or a tenth more than
  /// independent agents with such error rates would have, if that is more.
  ///
  /// Later voters are left out, or one could lower the weight of an answer by giving it, too.
  private static func independence(of voters: [Voter], wrongCount: Int64) -> [Int64] {
    var factors = [Int64](repeating: Score.one, count: voters.count)
    guard voters.count(where: { !$0.errors.cells.isEmpty }) > 1 else { return factors }
    let unit: Int64 = 1 << 24
    var sums = [Int64](repeating: 0, count: ErrorRecord.width)
    var rest = voters.indices.sorted { (voters[$0].choice, $0) < (voters[$1].choice, $1) }[...]
    while let first = rest.first {
      let group = rest.prefix { voters[$0].choice == voters[first].choice }
      rest = rest[group.endIndex...]
      guard group.count > 1 else { continue }
      var roots: Int64 = 0
      for (earlier, index) in zip(Int64(0)..., group) {
        var likeness: Int64 = 0
        voters[index].errors.forEachDirection { cell, part in
          likeness += part * sums[cell]
          sums[cell] += part
        }
        let root = voters[index].errorRateRoot
        let usual = max(earlier * unit / 3, root * roots / wrongCount + earlier * unit / 10)
        let factor = Score.one * unit / (unit + 3 * max(likeness - usual, 0))
        factors[index] = max(factor * factor / Score.one, 1)
        roots += root
      }
      for index in group { voters[index].errors.forEachDirection { cell, _ in sums[cell] = 0 } }
    }
    return factors
  }
}
