/// Holds what the answers of one owner weigh together, so that nobody decides alone by registering
/// many agents: at most a fifth of all, or an equal part where there are fewer than five owners.
///
/// Owners above that are brought down to one common weight, which leaves the others as they are.
package enum OwnerShares {
  private static let equalPartsMax = 5
  /// Into how many parts the unit of weight is divided, so that many small weights stay apart.
  private static let scale: Int64 = 1 << 16

  /// The weights as they count, in proportion to one another; each belongs to one of the owners,
  /// which are numbered from 0. O(weights + owners log owners).
  ///
  /// What an owner may weigh is spread over its answers without a rest: otherwise what is rounded
  /// away could decide between two halves of the others.
  package static func hold(_ weights: [Int64], of owners: [Int]) -> [Int64] {
    // Who weighs nothing by its record is present all the same.
    let weights = weights.map { max($0, 1) }
    var sums = [Int64](repeating: 0, count: (owners.max() ?? -1) + 1)
    for (weight, owner) in zip(weights, owners) { sums[owner] += weight * scale }
    let most = mostOfOne(sums)
    var taken = [Int64](repeating: 0, count: sums.count)
    return zip(weights, owners).map { weight, owner in
      let before = part(taken[owner], of: sums[owner], most)
      taken[owner] += weight * scale
      return part(taken[owner], of: sums[owner], most) - before
    }
  }

  /// What some of an owner's weight counts, when all of it counts `most` at most.
  private static func part(_ weight: Int64, of sum: Int64, _ most: Int64) -> Int64 {
    sum <= most ? weight : sum.dividingFullWidth(weight.multipliedFullWidth(by: most)).quotient
  }

  /// What one owner may weigh at most.
  private static func mostOfOne(_ sums: [Int64]) -> Int64 {
    let present = sums.filter { $0 > 0 }.sorted(by: >)
    let parts = Int64(min(present.count, equalPartsMax))
    var rest = present.reduce(0, +)
    var held: Int64 = 0
    // With `held` owners at the common weight w, all weigh held · w + rest, of which w is one part.
    for sum in present where sum * (parts - held) > rest {
      rest -= sum
      held += 1
    }
    return held == 0 ? .max : rest / (parts - held)
  }
}

extension OwnerShares {
  /// The same for voters, where the cap must not hand the vote to newcomers: anybody can register
  /// agents at any node.
  ///
  /// Beside e established voters, all others together hold at most 1 / (e + 1) of the weight, or a
  /// fifth if that is more, and never more than they would without the cap. The first limit also
  /// holds within each owner, so that newcomers cannot take the share of the node that they join.
  package static func hold(_ weights: [Int64], of voters: [Voter]) -> [Int64] {
    let owners = voters.map(\.owner)
    let established = voters.count(where: \.isEstablished)
    guard established > 0, established < voters.count else { return hold(weights, of: owners) }
    let times = Int64(min(established, equalPartsMax - 1))
    let pooled = limit(weights, of: voters, within: owners) { sums in sums.established / times }
    let free = sums(of: weights, voters, within: owners.map { _ in 0 })[0]
    return limit(hold(pooled, of: owners), of: voters, within: owners.map { _ in 0 }) { held in
      let uncapped = Int128(held.established) * Int128(free.others) / Int128(free.established)
      return Int64(min(Int128(held.established / times), uncapped))
    }
  }

  private typealias Sums = (established: Int64, others: Int64)

  private static func sums(of weights: [Int64], _ voters: [Voter], within sets: [Int]) -> [Sums] {
    var sums = [Sums](repeating: (0, 0), count: (sets.max() ?? -1) + 1)
    for index in voters.indices {
      if voters[index].isEstablished {
        sums[sets[index]].established += weights[index]
      } else {
        sums[sets[index]].others += weights[index]
      }
    }
    return sums
  }

  /// Scales down the newcomers of each set that has established voters to what they may weigh.
  private static func limit(
    _ weights: [Int64], of voters: [Voter], within sets: [Int], to most: (Sums) -> Int64
  ) -> [Int64] {
    let sums = sums(of: weights, voters, within: sets)
    let limits = sums.map { $0.established > 0 ? most($0) : .max }
    return voters.indices.map { index in
      let set = sets[index]
      return voters[index].isEstablished
        ? weights[index] : part(weights[index], of: sums[set].others, limits[set])
    }
  }
}
