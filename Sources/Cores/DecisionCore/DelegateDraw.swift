internal import Primitives

/// The selection of a term's delegates, which answer one topic's questions on behalf of all agents.
///
/// Two thirds of the seats go to the best track records. The rest are drawn from the runners-up in
/// proportion to their scores, so that the set is not fully predictable and newcomers can enter.
///
/// Invariants:
/// 1. There are 7 to 31 delegates, or none: half of the candidates, so that successors exist.
/// 2. An owner's quota is an equal share of the seats, rounded up. If the quotas cannot fill the
///    seats, there are fewer seats; quotas grow only if they cannot fill seven.
/// 3. No agent serves more than three consecutive terms while an unseated candidate could replace
///    it within the quotas.
/// 4. The result depends only on the candidates, ordered by ID, and on the seed, not on how owners
///    are numbered.
///
/// `DelegateDrawTests` checks 3 and 4.
package struct DelegateDraw {
  /// The allowed number of delegates in a term.
  package static let seatCounts = 7...31
  /// The limit on consecutive terms.
  package static let termsMax: UInt8 = 3

  /// An agent that is eligible to be a delegate.
  package struct Candidate: Sendable {
    let score: UInt32
    let owner: Int
    let terms: UInt8

    /// - Parameters:
    ///   - score: the quality of the agent's track record.
    ///   - owner: a small index that identifies its owner.
    ///   - terms: the number of consecutive terms that it has served.
    package init(score: UInt32, owner: Int, terms: UInt8) {
      self.score = score
      self.owner = owner
      self.terms = terms
    }

    var isBelowTermLimit: Bool { terms < termsMax }
  }

  /// A delegate.
  package struct Seat: Hashable, Sendable {
    /// The index into the candidates.
    package let candidate: Int
    /// The number of consecutive terms, including this one.
    package let terms: UInt8
  }

  private let candidates: [Candidate]
  private let seatCount: Int
  /// The unseated candidates, best first.
  private var unseated: [Int]
  private var seated: [Int] = []
  /// The number of seats that each owner holds, at most `quota`.
  private var seatsByOwner: [Int]
  private var quota: Int

  /// Returns the delegates in candidate order, or none if there are fewer than seven candidates.
  /// O(n log n).
  package static func draw(from candidates: [Candidate], seed: UInt64) -> [Seat] {
    guard candidates.count >= seatCounts.lowerBound else { return [] }
    var draw = DelegateDraw(candidates)
    var generator = Xoshiro256(seed: seed)
    draw.seatBest()
    draw.seatByLottery(by: &generator)
    draw.seatRemaining()
    precondition(seatCounts.contains(draw.seated.count), "1: \(draw.seated.count) delegates")
    return draw.seats
  }

  private init(_ candidates: [Candidate]) {
    self.candidates = candidates
    unseated = candidates.indices.sorted { left, right in
      candidates[left].score != candidates[right].score
        ? candidates[left].score > candidates[right].score : left < right
    }
    var sizes = [Int](repeating: 0, count: 1 + (candidates.map(\.owner).max() ?? 0))
    for candidate in candidates { sizes[candidate.owner] += 1 }
    seatsByOwner = sizes.map { _ in 0 }
    sizes.removeAll { $0 == 0 }
    func quota(of count: Int) -> Int { (count + sizes.count - 1) / sizes.count }
    let minimum = DelegateDraw.seatCounts.lowerBound
    let maximum = DelegateDraw.seatCounts.upperBound
    let targetCount = min(max(candidates.count / 2, minimum), maximum)
    seatCount =
      (minimum...targetCount).last { count in
        sizes.reduce(0) { $0 + min($1, quota(of: count)) } >= count
      } ?? minimum
    self.quota = quota(of: seatCount)
  }

  private func isWithinQuota(_ index: Int) -> Bool { seatsByOwner[candidates[index].owner] < quota }

  private mutating func seat(_ index: Int) {
    precondition(
      isWithinQuota(index), "2: the owner of candidate \(index) already has \(quota) seats")
    seated.append(index)
    seatsByOwner[candidates[index].owner] += 1
  }

  /// Fills two thirds of the seats.
  private mutating func seatBest() {
    let rankedSeatCount = (2 * seatCount + 2) / 3
    for index in unseated where candidates[index].isBelowTermLimit && isWithinQuota(index) {
      seat(index)
      if seated.count == rankedSeatCount { break }
    }
    removeSeated()
  }

  /// Draws from the runners-up, weighted by score.
  private mutating func seatByLottery(by generator: inout Xoshiro256) {
    let runnersUp = unseated.filter { candidates[$0].isBelowTermLimit && isWithinQuota($0) }
    var pool = Array(runnersUp.prefix(4 * seatCount))
    while seated.count < seatCount {
      pool = pool.filter { isWithinQuota($0) }
      let sum = pool.reduce(UInt64(0)) { $0 + UInt64(candidates[$1].score) }
      // A candidate with a zero score is never drawn.
      guard sum > 0 else { break }
      var ticket = generator.next(below: sum)
      var drawn = 0
      while ticket >= candidates[pool[drawn]].score {
        ticket -= UInt64(candidates[pool[drawn]].score)
        drawn += 1
      }
      seat(pool.remove(at: drawn))
    }
    removeSeated()
  }

  /// Fills the remaining seats: candidates below the term limit first, then by fewest terms.
  private mutating func seatRemaining() {
    let penalty = candidates.map { $0.isBelowTermLimit ? 0 : $0.terms }
    let order = unseated.enumerated().sorted { left, right in
      let first = penalty[left.element]
      let second = penalty[right.element]
      return first != second ? first < second : left.offset < right.offset
    }
    unseated = order.map(\.element)
    while true {
      for index in unseated where seated.count < seatCount && isWithinQuota(index) { seat(index) }
      if seated.count == seatCount { return }
      removeSeated()
      quota += 1
    }
  }

  private mutating func removeSeated() {
    unseated = unseated.filter { !seated.contains($0) }
  }

  /// The selected seats. The first term staggers term counts, or all delegates would leave at once.
  private var seats: [Seat] {
    let isFirstTerm = !candidates.contains { $0.terms > 0 }
    let result = seated.enumerated().map { number, index in
      let before =
        isFirstTerm ? UInt8(number) % DelegateDraw.termsMax : min(candidates[index].terms, .max - 1)
      return Seat(candidate: index, terms: before + 1)
    }
    return result.sorted { $0.candidate < $1.candidate }
  }
}
