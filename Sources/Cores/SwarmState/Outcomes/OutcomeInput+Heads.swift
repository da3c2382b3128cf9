internal import AnswerCore
internal import Operations
internal import Primitives

/// Questions whose rule counts heads: every respondent has one vote, whatever its track record.
///
/// Invariant: a question ends early only if every way of giving the missing answers would lead to
/// the same value, or to none. `EarlyEndTests` checks that.
extension OutcomeInput {
  /// The support that decides the question.
  var threshold: VoteThreshold { posted.terms?.votesRequired.map { .heads($0) } ?? .twoThirds }

  var countsHeads: Bool { threshold != .twoThirds }

  /// Whether answers agree only if their keys are equal. Otherwise a further answer can move the
  /// estimate, or join and split groups.
  private var comparesKeysAlone: Bool {
    guard let terms = posted.terms else { return false }
    return !terms.form.isLenient && !posted.asksForText
  }

  /// Returns the outcome if `missing` further answers cannot change it. The answers must be
  /// resident and revealed.
  ///
  /// A question whose rule is out of reach waits for all if it `mayDebate`, since only those who
  /// have answered are asked to vote.
  package func certainOutcome(missing: Int, mayDebate: Bool) -> ExplainedOutcome? {
    guard let terms = posted.terms, countsHeads, comparesKeysAlone else { return nil }
    let outcome = weighByVote(countedInMemory, terms, missing: missing)
    let support = Int64(outcome.supporters)
    let isAssured = outcome.fields?.isAssured ?? threshold.isAssured(by: support)
    let isOutOfReach =
      outcome.fields?.isOutOfReach ?? threshold.isOutOfReach(of: support, missing: missing)
    return isAssured || (isOutOfReach && !mayDebate) ? outcome : nil
  }

  /// Whether the votes of a debate round meet the rule by themselves. Any other position can still
  /// change in that round. The answers must be resident.
  package func isCarried(inRound round: UInt8) -> Bool {
    guard let terms = posted.terms, comparesKeysAlone, !terms.form.isByField else { return false }
    var counted = countedInMemory
    counted.messages.removeAll { slot, _ in slot.round != round || slot.kind != .vote }
    var tallies = ChunkedMap<AnswerKey, Int64>()
    for vote in debateVotes(in: counted) where vote.key.isVote {
      tallies[vote.key] = (tallies[vote.key] ?? 0) + 1
    }
    return tallies.contains { threshold.isAssured(by: $0.value) }
  }
}
