package import Records

/// The anti-entropy pairing: a round-robin tournament by the circle method (Kirkman 1847), so that
/// all pairs meet within the fewest rounds and no member is in two pairs at once.
///
/// One member is fixed and the others rotate by one seat each round. With an odd count, the member
/// facing the empty seat has no partner.
package enum PairSchedule {
  /// The number of rounds in which all pairs of `count` members meet.
  package static func roundCount(_ count: Int) -> Int {
    count < 2 ? 1 : seats(count) - 1
  }

  /// Returns the partner of member `index` of `count` in a round, or `nil` if it has none.
  package static func partner(of index: Int, in round: UInt64, of count: Int) -> Int? {
    precondition((0..<count).contains(index), "member \(index) of \(count)")
    guard count > 1 else { return nil }
    let circle = seats(count) - 1
    let rotation = Int(round % UInt64(circle))
    let other: Int
    // Two seats are paired when their indices sum to twice the rotation, modulo `circle`. The seat
    // that would pair with itself pairs with the fixed member.
    if index == circle {
      other = rotation
    } else if index == rotation {
      other = circle
    } else {
      other = (2 * rotation + 2 * circle - index) % circle
    }
    return other < count ? other : nil
  }

  /// Returns each member's partner for a round, in the order of `members`.
  package static func partners(of members: [NodeID], in round: UInt64) -> [NodeID?] {
    members.indices.map { index in
      partner(of: index, in: round, of: members.count).map { members[$0] }
    }
  }

  private static func seats(_ count: Int) -> Int { count + count % 2 }
}
