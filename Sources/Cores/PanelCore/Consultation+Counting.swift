internal import AnswerCore
package import Operations
internal import Primitives
package import Records

/// Votes, rankings and reviews.
extension Consultation {
  /// Each member's latest draft, in panel order. A synthesis is not among them.
  package var drafts: [Contribution] { drafts(before: steps.count) }

  /// Returns each member's latest draft as of the start of a step.
  package func drafts(before step: Int) -> [Contribution] {
    let priorSteps = steps.prefix(step).filter { $0.phase != .synthesizing }
    return panel.members.compactMap { member in
      priorSteps.compactMap { $0[member] }.last(where: \.kind.isDraft)
    }
  }

  /// The drafts that a member is shown in a step, in that order.
  ///
  /// The order starts after the member itself, so that over all ballots each draft is once in each
  /// position, which cancels a model's position bias. A debate shows one draft for each rival
  /// answer, so that no member can follow the majority.
  package func candidates(for member: AgentID, in step: Int) -> [Contribution] {
    let drafts = drafts(before: step)
    guard let ownIndex = drafts.firstIndex(where: { $0.member == member }) else { return [] }
    let others = Array(drafts[(ownIndex + 1)...] + drafts[..<ownIndex])
    switch steps[step].phase {
    case .drafting, .ranking, .synthesizing: return others
    case .debating:
      var seenValues: Set = [drafts[ownIndex].value]
      return others.filter { seenValues.insert($0.value).inserted }
    case .reviewing:
      guard let synthesis, let index = steps[step].members.firstIndex(of: member) else { return [] }
      return index.isMultiple(of: 2) ? [leader.draft, synthesis] : [synthesis, leader.draft]
    }
  }

  /// The share of its pairwise comparisons that each of `drafts` has won, in millionths; a tie
  /// counts half. Empty if there was no ranking. O(members³).
  package var ranking: [UInt32] {
    guard let step = steps.first(where: { $0.phase == .ranking }) else { return [] }
    let drafts = drafts
    var tallies = drafts.map { _ in (points: 0, comparisons: 0) }
    for (voter, draft) in drafts.enumerated() {
      let scores = step[draft.member]?.scores ?? []
      for (position, score) in scores.enumerated() {
        let index = (voter + 1 + position) % drafts.count
        let (wins, ties) = (scores.count { $0 < score }, scores.count { $0 == score } - 1)
        tallies[index].points += 2 * wins + ties
        tallies[index].comparisons += scores.count - 1
      }
    }
    return tallies.map {
      $0.comparisons == 0 ? 500_000 : UInt32(500_000 * $0.points / $0.comparisons)
    }
  }

  /// The number of drafts with the winner's answer.
  package var agreeingCount: Int { drafts.count { $0.value == winner?.value } }

  /// Whether the winner's action, or one of its closed fields, has excluded other drafts.
  package var isDecidedByAction: Bool {
    guard let winner, contenders.count < drafts.count else { return false }
    return hasClosedFields || actionCount(of: winner, in: drafts) > 1
  }

  /// The drafts that differ from the winner, grouped by answer, the largest group first.
  package var dissent: [[Contribution]] {
    guard let winner else { return [] }
    let drafts = drafts
    var seenValues: Set = [winner.value]
    return drafts.filter { seenValues.insert($0.value).inserted }
      .map { first in drafts.filter { $0.value == first.value } }.sorted { $0.count > $1.count }
  }

  /// The first draft whose answer more than half of the contenders share.
  var majority: Contribution? {
    let drafts = contenders
    return drafts.first { draft in 2 * drafts.count { $0.value == draft.value } > drafts.count }
  }

  /// The best ranked contender. Ties go to the most common action, then to the most common answer,
  /// and then by panel order.
  var leader: (draft: Contribution, basis: Basis) {
    let drafts = drafts
    let contenders = contenders
    let results = ranking
    let sortKeys = contenders.map { draft in
      (
        zip(drafts, results).first { $0.0 == draft }?.1 ?? 0, actionCount(of: draft, in: drafts),
        drafts.count { $0.value == draft.value }
      )
    }
    let best = sortKeys.indices.reduce(0) { sortKeys[$1] > sortKeys[$0] ? $1 : $0 }
    return (contenders[best], sortKeys.allSatisfy { $0.0 == sortKeys[0].0 } ? .order : .rank)
  }

  /// The drafts that can win: under the voting rules, only those with the leading action.
  private var contenders: [Contribution] {
    let drafts = drafts
    if isAdaptive, let leading = adaptiveVote.winner.flatMap({ steps[0].contributions[$0] }) {
      return drafts.filter { keys(of: $0)?.action == keys(of: leading)?.action }
    }
    guard request.procedure.rule == .vote else { return drafts }
    let vote = FieldVote<[UInt8]>(drafts.map { (fields(of: $0), 1) })
    let remaining = vote.remaining.map { drafts[$0] }
    let countMax = remaining.map { actionCount(of: $0, in: drafts) }.max()
    return remaining.filter { actionCount(of: $0, in: drafts) == countMax }
  }

  private func actionCount(of draft: Contribution, in drafts: [Contribution]) -> Int {
    drafts.count { keys(of: $0)?.action == keys(of: draft)?.action }
  }

  /// Returns the draft with the same answer in its most common wording, preferring this one.
  func commonWording(of draft: Contribution) -> Contribution {
    let group = drafts.filter { $0.value == draft.value }
    let count = { (one: Contribution) in group.count { keys(of: $0) == keys(of: one) } }
    return group.reduce(draft) { count($1) > count($0) ? $1 : $0 }
  }

  /// In a request without options, a draft has keys only because it is large.
  package func keys(of draft: Contribution) -> Contribution.Keys? {
    // order: `keys` is a struct.
    request.options == nil ? nil : draft.keys
  }

  /// Without closed fields the actions alone decide.
  func fields(of draft: Contribution) -> [[UInt8]] { hasClosedFields ? draft.fields : [] }

  private var hasClosedFields: Bool {
    steps.contains { $0.contributions.contains { $0?.fieldBytes != nil } }
  }

  var synthesis: Contribution? {
    steps.first { $0.phase == .synthesizing }?.contributions[0].flatMap {
      $0.kind.isDraft ? $0 : nil
    }
  }

  /// The synthesis, if more than half of the reviews score it at least as high as the best draft.
  var approvedSynthesis: Contribution? {
    let verdicts = step.contributions.enumerated().compactMap { index, ballot -> Bool? in
      guard let ballot, ballot.kind == .ballot else { return nil }
      return ballot.scores[1 - index % 2] >= ballot.scores[index % 2]
    }
    return 2 * verdicts.count { $0 } > verdicts.count ? synthesis : nil
  }
}
