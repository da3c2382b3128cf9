internal import AnswerCore

/// The level of agreement with an answer, among the members that were asked.
package enum Agreement: Int, CaseIterable, Sendable {
  case unanimous, majority, several, single

  init(support: Int, asked: Int) {
    if support == asked {
      self = .unanimous
    } else if 2 * support > asked {
      self = .majority
    } else {
      self = support > 1 ? .several : .single
    }
  }
}

/// A sequential vote: the heaviest action wins, and within it the heaviest answer. Ties go to the
/// earlier voter. Consultations and replays of their history share it. O(voters²).
struct WeightedVote<Key: Equatable> {
  typealias Vote = (action: Key?, answer: Key, weight: UInt32)

  /// The position of the first voter with the winning answer.
  private(set) var winner: Int?
  private(set) var askedCount = 0
  /// The number of asked voters with the winning answer.
  private(set) var support = 0
  /// Whether the vote stopped because the winner had enough support.
  private(set) var hasStopped = false

  /// Counts votes in order, where `nil` is a pass. Once `minimum` voters have answered, it stops
  /// when two support the heaviest answer. `fields` has the closed fields of each vote, if any.
  init(_ votes: [Vote?], fields: [[[UInt8]]] = [], stoppingAfter minimum: Int = .max) {
    let drafts = zip(votes, fields).map { vote, fields in
      vote.map { (values: fields, weight: Int64($0.weight)) }
    }
    var totals = votes.map { _ in (action: UInt64(0), answer: UInt64(0)) }
    var answerCount = 0
    for vote in votes where !hasStopped {
      askedCount += 1
      guard let vote else { continue }
      answerCount += 1
      for index in votes.indices {
        guard let other = votes[index], other.action == vote.action else { continue }
        totals[index].action += UInt64(vote.weight)
        if other.answer == vote.answer { totals[index].answer += UInt64(vote.weight) }
      }
      let contenders =
        drafts.isEmpty
        ? (0..<askedCount).filter { votes[$0] != nil }
        : FieldVote<[UInt8]>(Array(drafts.prefix(askedCount))).remaining
      winner = contenders.max { totals[$0] < totals[$1] }
      let answer = winner.flatMap { votes[$0]?.answer }
      support = votes.prefix(askedCount).count { $0?.answer == answer }
      hasStopped = support >= 2 && answerCount >= minimum
    }
  }

  var agreement: Agreement { Agreement(support: support, asked: askedCount) }
}
