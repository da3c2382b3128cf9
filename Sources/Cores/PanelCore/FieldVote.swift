/// The vote on the set of tools and on each enum and boolean of drafts. Without it, a majority that
/// differs on a second field would lose to a minority that does not.
enum FieldVote {
  typealias Draft = (fields: [[UInt8]], weight: UInt32)

  /// Returns the number of fields that a record has room for in each draft, including the set of
  /// tools. The members share the record, and each needs room for the rest of its contributions.
  static func fieldsMax(memberCount: Int) -> Int {
    let (fieldsPerRecord, overheadPerMember) = (1_620, 43)
    return fieldsPerRecord / memberCount - overheadPerMember
  }

  /// Returns the positions of the drafts that have every value which more than half of the weight
  /// has. A value is ignored if no remaining draft has it, so some draft always remains. `nil` is a
  /// pass. O(drafts² · fields).
  static func remaining(_ drafts: [Draft?]) -> [Int] {
    let total = drafts.reduce(0) { $0 + UInt64($1?.weight ?? 0) }
    var remaining = drafts.indices.filter { drafts[$0] != nil }
    let fieldCount = drafts.map { $0?.fields.count ?? 0 }.max() ?? 0
    let inOrder = (0..<fieldCount).flatMap { position in
      drafts.compactMap { $0?.fields.dropFirst(position).first }
    }
    // Used only for lookup.
    var holders: [[UInt8]: Set<Int>] = [:]
    for index in remaining {
      for field in drafts[index]?.fields ?? [] { holders[field, default: []].insert(index) }
    }
    for field in inOrder {
      guard let voters = holders.removeValue(forKey: field) else { continue }
      let weight = voters.reduce(0) { $0 + UInt64(drafts[$1]?.weight ?? 0) }
      let agreeing = remaining.filter(voters.contains)
      if 2 * weight > total, !agreeing.isEmpty { remaining = agreeing }
    }
    return remaining
  }
}
