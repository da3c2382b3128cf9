internal import AnswerCore
internal import Operations
internal import Primitives

/// Structured questions that are decided field by field.
extension OutcomeInput {
  /// Counts the final positions, with their weights; `nil` for any other question.
  func fieldOutcome(
    of votes: ArraySlice<CastVote>, weights: [Int64], in counted: CountedAnswers,
    threshold: VoteThreshold, missing: Int
  ) -> FieldOutcome? {
    guard let terms = posted.terms, terms.form.isByField else { return nil }
    guard let schema = AnswerSchema(text: terms.schema) else { return .undecidable }
    let ballots = votes.map { counted.value(of: $0).flatMap(schema.ballot) }
    return FieldOutcome(
      ballots, firstIndex: votes.startIndex, weights: weights, in: schema, threshold: threshold,
      missing: missing)
  }

  /// Gives votes that differ only in their numbers the key of the earliest.
  func groupByVotedFields(_ votes: inout [CastVote], in counted: CountedAnswers) {
    guard let terms = posted.terms, terms.form.isByField,
      let schema = AnswerSchema(text: terms.schema), schema.hasNumbers
    else { return }
    // Used only for lookup.
    var groups: [AnswerSchema.Stance: AnswerKey] = [:]
    for (index, vote) in votes.enumerated() {
      guard let stance = counted.value(of: vote).flatMap(schema.ballot)?.stance else { continue }
      let group = groups[stance] ?? vote.key
      groups[stance] = group
      votes[index].ownKey = vote.key
      votes[index].key = group
    }
  }
}
