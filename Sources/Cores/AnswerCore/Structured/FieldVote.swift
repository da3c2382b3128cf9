/// The vote on each enum and boolean of structured answers, for questions and panels. Without it,
/// a majority that differs on a second field would lose to a minority that does not.
///
/// A `Value` identifies both a field and what an answer has in it.
package struct FieldVote<Value: Hashable> {
  /// An answer's values, the most important first.
  package typealias Ballot = (values: [Value], weight: Int64)

  /// The support of one value.
  struct Tally {
    let value: Value
    /// The positions of the ballots that have it.
    var voters: Set<Int> = []
    var weight: Int64 = 0
  }

  /// Ordered by the value's first position in any ballot, and then by ballot.
  private(set) var tallies: [Tally] = []
  private let voters: [Int]
  private let totalWeight: Int64

  /// Counts ballots; `nil` is a pass. O(ballots · values).
  package init(_ ballots: [Ballot?]) {
    voters = ballots.indices.filter { ballots[$0] != nil }
    totalWeight = ballots.reduce(0) { $0 + ($1?.weight ?? 0) }
    // Used only for lookup.
    var indices: [Value: Int] = [:]
    let longest = ballots.map { $0?.values.count ?? 0 }.max() ?? 0
    for position in 0..<longest {
      for case (let voter, let ballot?) in ballots.enumerated()
      where position < ballot.values.count {
        // order: `values` is an array.
        let value = ballot.values[position]
        let index = indices[value] ?? tallies.count
        if index == tallies.count {
          indices[value] = index
          tallies.append(Tally(value: value))
        }
        if tallies[index].voters.insert(voter).inserted { tallies[index].weight += ballot.weight }
      }
    }
  }

  /// The positions of the ballots that have every value which more than half of the weight has. A
  /// value is ignored if no remaining ballot has it, so some ballot always remains.
  package var remaining: [Int] {
    var remaining = voters
    for tally in tallies where 2 * tally.weight > totalWeight {
      let agreeing = remaining.filter(tally.voters.contains)
      if !agreeing.isEmpty { remaining = agreeing }
    }
    return remaining
  }
}
