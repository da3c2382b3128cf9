/// The decision rule: an answer's share is its fraction of the total weight, and
/// agents without a record weigh the same.
///
/// A weight is the log-odds that the agent is right, see `Voter`. Agents whose errors coincide by
/// more than chance share one weight. Weights are learned from ground truth only, as in
/// `Expertise`.
///
/// Deviation from Nitzan and Paroush: weights are added and not exponentiated. The winner is the
/// same, and a majority of 6 to 4 yields a share of 60 %.
///
/// Invariants:
/// 1. Results are integers.
/// 2. Without records a share is the fraction of the votes, unless 3 applies.
/// 3. No share is 1: the share of v votes is at most 1 − 1 / (v + 1)².
/// 4. An answer never changes the weight of an earlier one, so dissent never raises a share. A cap
///    on owners, which scales weights, keeps this only among agents without records.
///
/// `TidyTests` checks 1, and `WeightedVoteTests` checks 2 and 4.
package struct WeightedVote: Sendable {
  /// A limit on the weight of sets of agents; see `OwnerShares`.
  package enum Cap: Sendable { case none, newcomers, owners }

  /// In a bounded vote, the greatest ratio between the weights of two track records. It exceeds 2,
  /// so that a proven agent outweighs two that are usually wrong.
  private static let ratioMax: Int64 = 6
  /// In a bounded vote, the discount grows from none to full over these numbers of shared errors.
  private static let sharedErrors: ClosedRange<Int64> = 1...4
  /// The number of options that is assumed for a question without choices.
  private static let openOptionCount = 4
  /// The cap on choices when estimating the chance of a correct guess.
  private static let optionsMax = 8

  /// The fraction of a vote that each answer counts as, in 1/65,536: less for agents with
  /// correlated errors.
  package let independence: [Int64]
  /// The weight of each answer, in 1/65,536 bit.
  package let weights: [Int64]
  /// The effective relative weights, after the owner cap if it applies.
  package let cappedWeights: [Int64]
  /// The share of each choice in millionths, rounded down.
  package let sharesMillionths: [Int64]
  /// Whether another choice would lead without the cap on owners.
  package let capChangedWinner: Bool
  /// Each choice's share in 1/65,536 from track records alone and from confusion matrices alone,
  /// and the matrices' mean weight relative to the records, which weigh 65,536; `nil` without
  /// matrices.
  package let estimates: (byRecords: [Int64], byTables: [Int64], weightOfTables: Int64)?

  private let newcomersLoseTies: Bool

  /// Counts a vote. O(voters × (errors + choices²)), with at most 1,024 errors and 10 choices.
  ///
  /// - Parameters:
  ///   - voters: the agents that answered, in the order of their answers.
  ///   - choiceCount: the number of choice indices.
  ///   - optionCount: the number of choices that the question lists; `nil` for an open question.
  ///   - cap: the limit on sets of agents.
  ///   - isBounded: whether weights are clamped, and a discount needs several shared errors.
  ///   - newcomersLoseTies: whether a cap keeps newcomers below their limit, and not at it.
  package init(
    _ voters: [Voter], choiceCount: Int, optionCount: Int?, cap: Cap = .none,
    isBounded: Bool = true,
    newcomersLoseTies: Bool = false
  ) {
    self.newcomersLoseTies = newcomersLoseTies
    let wrongCount = WeightedVote.wrongCount(optionCount)
    let alternatives = Score.log2(wrongCount)
    let factors = WeightedVote.independence(
      of: voters, wrongCount: wrongCount, isBounded: isBounded)
    let records = voters.map { $0.weightByRecord(alternatives: alternatives) }
    let tables = zip(voters, records).map { voter, record in
      voter.weightByTable(choiceCount: choiceCount, alternatives: alternatives) ?? (record, 0)
    }
    let weigh = { (bits: [Int64]) in
      zip(isBounded ? WeightedVote.bounded(bits, alternatives) : bits, factors).map {
        max(($0 * $1) >> 10, 1)
      }
    }
    let sum = { (weights: [Int64]) in
      var sums = [Int64](repeating: 0, count: choiceCount)
      for (voter, weight) in zip(voters, weights) { sums[voter.choice] += weight }
      return sums
    }
    independence = factors
    weights = weigh(
      zip(records, tables).map { ($0 * Score.one + $1.weight * $1.trust) / (Score.one + $1.trust) })
    cappedWeights = OwnerShares.apply(
      cap, to: weights, of: voters, newcomersLoseTies: newcomersLoseTies)
    let uncapped = sum(weights)
    let capped = sum(cappedWeights)
    let votes = sum(voters.map { _ in 1 })
    sharesMillionths = zip(WeightedVote.proportions(of: capped, in: 1_000_000), votes).map {
      min($0, 1_000_000 - max(1_000_000 / (($1 + 1) * ($1 + 1)), 1))
    }
    let shares = sharesMillionths
    let maximum = uncapped.max()
    let leader = shares.indices.max { (shares[$0], votes[$0]) < (shares[$1], votes[$1]) }
    if let leader {
      precondition(shares[leader] < 1_000_000, "3: a share of \(shares[leader]) millionths")
    }
    let trailsWithoutCap = leader.map { uncapped[$0] != maximum } ?? false
    capChangedWinner = cap != .none && trailsWithoutCap
    guard voters.contains(where: { $0.table != nil }) else {
      estimates = nil
      return
    }
    estimates = (
      WeightedVote.proportions(of: sum(weigh(records)), in: Score.one),
      WeightedVote.proportions(of: sum(weigh(tables.map(\.weight))), in: Score.one),
      tables.reduce(0) { $0 + $1.trust } / Int64(voters.count)
    )
  }

  /// Normalizes weights to sum to `scale`, rounding down.
  package static func proportions(of weights: [Int64], in scale: Int64) -> [Int64] {
    let total = Int128(max(weights.reduce(0, +), 1))
    return weights.map { Int64(Int128($0) * Int128(scale) / total) }
  }

  /// Returns the maximum weights of voters without confusion matrices, in 1/65,536 bit.
  package static func maximumWeights(of voters: [Voter], optionCount: Int?, isBounded: Bool)
    -> [Int64]
  {
    let bits = voters.map { $0.weightByRecord(alternatives: Score.log2(wrongCount(optionCount))) }
    return (isBounded ? bounded(bits, Score.log2(wrongCount(optionCount))) : bits).map { $0 << 6 }
  }

  /// Clamps weights in 1/1,024 bit to a range that starts below a newcomer's. The range does not
  /// depend on the other voters, which would break invariant 4.
  private static func bounded(_ weights: [Int64], _ alternatives: Int64) -> [Int64] {
    let minimum = 7 * Score.bit / 16 + alternatives / 3
    return weights.map { min(max($0, minimum), ratioMax * minimum) }
  }

  /// The relative weight of each voter in a numeric estimate.
  package func numericWeights(of voters: [Voter], cap: Cap, isBounded: Bool) -> [Int64] {
    let range = isBounded ? Score.one / 2...WeightedVote.ratioMax * Score.one / 2 : 0...Int64.max
    let records = voters.map {
      min(max($0.errors.numericWeight, range.lowerBound), range.upperBound)
    }
    let weights = zip(records, independence).map {
      max(($0 * $1) >> 16, 1)
    }
    return OwnerShares.apply(cap, to: weights, of: voters, newcomersLoseTies: newcomersLoseTies)
  }

  private static func wrongCount(_ optionCount: Int?) -> Int64 {
    Int64(min(max(optionCount ?? openOptionCount, 2), optionsMax) - 1)
  }

  /// Returns 1 / (1 + 3x)² for each voter. x sums the cosine similarities between its errors and
  /// those of earlier voters with the same answer, minus a baseline: a third each, or a tenth more
  /// than independent agents with these error rates would have, whichever is greater.
  ///
  /// Later voters are excluded, or a voter could lower an answer's weight by agreeing with it.
  private static func independence(of voters: [Voter], wrongCount: Int64, isBounded: Bool)
    -> [Int64]
  {
    var factors = [Int64](repeating: Score.one, count: voters.count)
    guard voters.count(where: { !$0.errors.cells.isEmpty }) > 1 else { return factors }
    let unit: Int64 = 1 << 24
    var groupVector = [Int64](repeating: 0, count: ErrorRecord.width)
    var rest = voters.indices.sorted { (voters[$0].choice, $0) < (voters[$1].choice, $1) }[...]
    while let first = rest.first {
      let group = rest.prefix { voters[$0].choice == voters[first].choice }
      rest = rest[group.endIndex...]
      guard group.count > 1 else { continue }
      var rootSum: Int64 = 0
      for (precedingCount, index) in zip(Int64(0)..., group) {
        var similarity: Int64 = 0
        var sharedCount: Int64 = 0
        voters[index].errors.forEachComponent { cell, component in
          similarity += component * groupVector[cell]
          if component * groupVector[cell] > 0 { sharedCount += 1 }
          groupVector[cell] += component
        }
        let root = voters[index].errorRateRoot
        let baseline = max(
          precedingCount * unit / 3, root * rootSum / wrongCount + precedingCount * unit / 10)
        var excess = max(similarity - baseline, 0)
        if isBounded, sharedCount < sharedErrors.upperBound {
          excess =
            excess * max(sharedCount - sharedErrors.lowerBound, 0) / Int64(sharedErrors.count - 1)
        }
        let factor = Score.one * unit / (unit + 3 * excess)
        factors[index] = max(factor * factor / Score.one, 1)
        rootSum += root
      }
      for index in group {
        voters[index].errors.forEachComponent { cell, _ in groupVector[cell] = 0 }
      }
    }
    return factors
  }
}
