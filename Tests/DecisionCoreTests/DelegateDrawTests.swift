import DecisionCore
import Primitives
import Testing

@Suite struct DelegateDrawTests {
  /// Agents with their owners, and term counts that carry over between draws.
  private struct Crowd {
    var scores: [UInt32]
    var owners: [Int]
    /// Consecutive terms, as counted by the draw and as actually served.
    var counted: [UInt8]
    var served: [Int]

    init(scores: [UInt32], owners: [Int]) {
      (self.scores, self.owners) = (scores, owners)
      counted = scores.map { _ in 0 }
      served = scores.map { _ in 0 }
    }

    /// Creates 1 to 7 owners with 1 to 40 agents each.
    init(_ generator: inout Xoshiro256) {
      let owners = (0..<1 + generator.next(below: 7)).flatMap { owner in
        [Int](repeating: owner, count: 1 + generator.next(below: 40))
      }
      self.init(
        scores: owners.map { _ in UInt32(generator.next(below: 1_000) * 1_000) }, owners: owners)
    }

    var candidates: [DelegateDraw.Candidate] {
      scores.indices.map {
        DelegateDraw.Candidate(score: scores[$0], owner: owners[$0], terms: counted[$0])
      }
    }

    /// Returns the number of `agents` per owner, indexed by owner.
    func sizes(of agents: some Sequence<Int>) -> [Int] {
      var sizes = [Int](repeating: 0, count: (owners.max() ?? 0) + 1)
      for agent in agents { sizes[owners[agent]] += 1 }
      return sizes
    }

    mutating func draw(_ seed: UInt64) -> [Int] {
      let seats = DelegateDraw.draw(from: candidates, seed: seed)
      counted = scores.map { _ in 0 }
      for seat in seats { counted[seat.candidate] = seat.terms }
      for agent in served.indices { served[agent] = counted[agent] == 0 ? 0 : served[agent] + 1 }
      return seats.map(\.candidate)
    }
  }

  @Test(arguments: 0..<60 as Range<UInt64>)
  func `a draw has 7 to 31 seats and respects owner quotas and term limits`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed)
    var crowd = Crowd(&generator)
    let sizes = crowd.sizes(of: crowd.owners.indices)
    for term in 0..<20 as Range<UInt64> {
      let before = crowd.served
      let seats = crowd.draw(seed << 8 + term)
      guard crowd.scores.count >= 7 else {
        #expect(seats.isEmpty)
        continue
      }
      #expect((7...31).contains(seats.count) && seats.count <= max(7, crowd.scores.count / 2))
      #expect(zip(seats, seats.dropFirst()).allSatisfy { $0 < $1 })
      let quota = (seats.count + sizes.count - 1) / sizes.count
      let held = crowd.sizes(of: seats)
      let isFilledByQuotas = sizes.reduce(0) { $0 + min($1, quota) } >= seats.count
      #expect(isFilledByQuotas || seats.count == 7)
      #expect(held.allSatisfy { $0 <= quota } || !isFilledByQuotas)
      guard seats.contains(where: { crowd.served[$0] > 3 }) else { continue }
      let others = crowd.scores.indices.filter { crowd.served[$0] == 0 && before[$0] == 0 }
      #expect(others.allSatisfy { held[crowd.owners[$0]] >= quota })
    }
  }

  @Test(arguments: 0..<20 as Range<UInt64>)
  func `a draw is independent of owner numbering`(seed: UInt64) {
    var generator = Xoshiro256(seed: seed)
    var crowd = Crowd(&generator)
    var other = crowd
    var numbers = Array(0..<12)
    generator.shuffle(&numbers)
    other.owners = crowd.owners.map { numbers[$0] }
    for term in 0..<5 as Range<UInt64> { #expect(crowd.draw(term) == other.draw(term)) }
  }

  @Test func `two thirds of the seats go to top scores, the rest by score-weighted lottery`() {
    // 16 agents have 8 delegates: the top six, and two drawn from five good and five poor agents.
    let scores =
      [UInt32](repeating: 900_000, count: 6) + (0..<10).map { $0 < 5 ? 600_000 : 200_000 }
    var counts = [Int](repeating: 0, count: 16)
    for seed in 0..<4_000 as Range<UInt64> {
      var crowd = Crowd(scores: scores, owners: Array(0..<16))
      for agent in crowd.draw(seed) { counts[agent] += 1 }
    }
    #expect(counts.prefix(6).allSatisfy { $0 == 4_000 })
    // Good agents win 3/4 of first draws and 12/17 or 15/19 of second draws: about 5,907 of 8,000.
    let good = counts[6..<11].reduce(0, +)
    #expect((5_750...6_060).contains(good))
    #expect(counts[6..<11].allSatisfy { (1_060...1_300).contains($0) })
    #expect(counts[11...].allSatisfy { (340...500).contains($0) })
  }

  @Test func `less than two thirds of the delegates change between terms`() {
    var crowd = Crowd(scores: (0..<100).map { 500_000 + 4_000 * $0 }, owners: Array(0..<100))
    var last = Set(crowd.draw(0))
    #expect(last.count == 31)
    for term in 1..<200 as Range<UInt64> {
      let next = Set(crowd.draw(term))
      #expect(next.intersection(last).count > 10, "in term \(term)")
      last = next
    }
  }

  @Test func `an owner with a thousand perfect agents gets only its quota`() {
    let owners = [Int](repeating: 0, count: 1_000) + (0..<20).map { 1 + $0 / 4 }
    var crowd = Crowd(scores: owners.map { $0 == 0 ? 1_000_000 : 300_000 }, owners: owners)
    for term in 0..<10 as Range<UInt64> {
      let seats = crowd.draw(term)
      #expect(seats.count == 25 && crowd.sizes(of: seats) == [5, 4, 4, 4, 4, 4])
    }
  }

  @Test func `the minimum seats are filled even if only one owner has enough agents`() {
    var crowd = Crowd(
      scores: [UInt32](repeating: 0, count: 40), owners: [Int](repeating: 3, count: 39) + [1])
    for term in 0..<10 as Range<UInt64> { #expect(crowd.draw(term).count == 7) }
  }
}
