internal import Primitives

/// Draws who answers the questions of one topic for all: the delegates of a term.
///
/// Two thirds of the seats go to the best records. The others are drawn among the next ones in
/// proportion to their scores, so that nobody can name all delegates before, and newcomers get in.
///
/// Invariants:
/// 1. There are 7 to 31 delegates, or none: half of the candidates, so that somebody can follow.
/// 2. No owner has more than an equal part of the seats, rounded up. There are fewer seats where
///    such parts do not fill them, and larger parts only where they do not fill seven.
/// 3. Nobody serves more than three terms in a row while somebody who has no seat could take this
///    one, as far as the parts of owners go.
/// 4. The result depends on the candidates, which stand in the order of their names, and on the
///    seed. How owners are numbered changes nothing.
///
/// `DelegateDrawTests` checks 3 and 4.
package struct DelegateDraw {
  /// How many delegates a term can have.
  package static let seatCounts = 7...31
  /// After so many terms in a row somebody else is to serve.
  package static let termsMax: UInt8 = 3

  /// Somebody who can be a delegate.
  package struct Candidate: Sendable {
    let score: UInt32
    let owner: Int
    let terms: UInt8

    /// - Parameters:
    ///   - score: how good its record is.
    ///   - owner: a small number that tells its owner from others.
    ///   - terms: how many terms in a row it has served until now.
    package init(score: UInt32, owner: Int, terms: UInt8) {
      self.score = score
      self.owner = owner
      self.terms = terms
    }

    var isRested: Bool { terms < termsMax }
  }

  /// A delegate.
  package struct Seat: Hashable, Sendable {
    /// Its place among the candidates.
    package let candidate: Int
    /// How many terms in a row it serves with this one.
    package let terms: UInt8
  }

  private let candidates: [Candidate]
  private let seatCount: Int
  /// Who has no seat yet, the best first.
  private var waiting: [Int]
  private var seated: [Int] = []
  /// How many seats each owner has, and may have.
  private var owned: [Int]
  private var part: Int

  /// The delegates in the order of the candidates; nobody when there are fewer than seven.
  /// O(n log n).
  package static func draw(from candidates: [Candidate], seed: UInt64) -> [Seat] {
    guard candidates.count >= seatCounts.lowerBound else { return [] }
    var draw = DelegateDraw(candidates)
    var generator = Xoshiro256(seed: seed)
    draw.seatBest()
    draw.seatSome(by: &generator)
    draw.seatOthers()
    precondition(seatCounts.contains(draw.seated.count), "1: \(draw.seated.count) delegates")
    return draw.seats
  }

  private init(_ candidates: [Candidate]) {
    self.candidates = candidates
    waiting = candidates.indices.sorted { left, right in
      candidates[left].score != candidates[right].score
        ? candidates[left].score > candidates[right].score : left < right
    }
    var sizes = [Int](repeating: 0, count: 1 + (candidates.map(\.owner).max() ?? 0))
    for candidate in candidates { sizes[candidate.owner] += 1 }
    owned = sizes.map { _ in 0 }
    sizes.removeAll { $0 == 0 }
    func part(of count: Int) -> Int { (count + sizes.count - 1) / sizes.count }
    let (least, most) = (DelegateDraw.seatCounts.lowerBound, DelegateDraw.seatCounts.upperBound)
    let wanted = min(max(candidates.count / 2, least), most)
    seatCount =
      (least...wanted).last { count in
        sizes.reduce(0) { $0 + min($1, part(of: count)) } >= count
      } ?? least
    self.part = part(of: seatCount)
  }

  private func hasRoom(_ place: Int) -> Bool { owned[candidates[place].owner] < part }

  private mutating func seat(_ place: Int) {
    precondition(hasRoom(place), "2: the owner of candidate \(place) already has \(part) seats")
    seated.append(place)
    owned[candidates[place].owner] += 1
  }

  /// Fills two thirds of the seats.
  private mutating func seatBest() {
    let best = (2 * seatCount + 2) / 3
    for place in waiting where candidates[place].isRested && hasRoom(place) {
      seat(place)
      if seated.count == best { break }
    }
    keepWaiting()
  }

  /// Draws among the next ones.
  private mutating func seatSome(by generator: inout Xoshiro256) {
    let next = waiting.filter { candidates[$0].isRested && hasRoom($0) }
    var pool = Array(next.prefix(4 * seatCount))
    while seated.count < seatCount {
      pool = pool.filter { hasRoom($0) }
      let sum = pool.reduce(UInt64(0)) { $0 + UInt64(candidates[$1].score) }
      // Who has no score is drawn by nothing.
      guard sum > 0 else { break }
      var ticket = generator.next(below: sum)
      var drawn = 0
      while ticket >= candidates[pool[drawn]].score {
        ticket -= UInt64(candidates[pool[drawn]].score)
        drawn += 1
      }
      seat(pool.remove(at: drawn))
    }
    keepWaiting()
  }

  /// Fills what is left: with those who have rested, then with those who have served least.
  private mutating func seatOthers() {
    let fatigue = candidates.map { $0.isRested ? 0 : $0.terms }
    let order = waiting.enumerated().sorted { left, right in
      let (first, second) = (fatigue[left.element], fatigue[right.element])
      return first != second ? first < second : left.offset < right.offset
    }
    waiting = order.map(\.element)
    while true {
      for place in waiting where seated.count < seatCount && hasRoom(place) { seat(place) }
      if seated.count == seatCount { return }
      keepWaiting()
      part += 1
    }
  }

  private mutating func keepWaiting() {
    waiting = waiting.filter { !seated.contains($0) }
  }

  /// The first delegates ever begin as if some had served before, or all would leave at once.
  private var seats: [Seat] {
    let areFirst = !candidates.contains { $0.terms > 0 }
    let result = seated.enumerated().map { number, place in
      let before =
        areFirst ? UInt8(number) % DelegateDraw.termsMax : min(candidates[place].terms, .max - 1)
      return Seat(candidate: place, terms: before + 1)
    }
    return result.sorted { $0.candidate < $1.candidate }
  }
}
