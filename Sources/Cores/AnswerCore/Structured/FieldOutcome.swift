internal import JSONText

/// The outcome of a structured question, decided field by field.
///
/// Each enum, boolean and member of a set is a vote, and so is whether an optional field is there.
/// The threshold applies to the whole electorate, also within an object that some answers omit.
///
/// Invariants, which `FieldOutcomeTests` checks:
/// 1. Once `isAssured`, no further answer changes the value or the representative.
/// 2. Once `isOutOfReach`, no further answer decides the question.
package struct FieldOutcome: Hashable, Sendable {
  /// Whether every vote met the threshold, and the result fits the schema.
  package let isDecided: Bool
  /// Whether it is decided, and no missing answer can change a field or the free text.
  package let isAssured: Bool
  /// Whether no missing answer can decide it.
  package let isOutOfReach: Bool
  /// The earliest answer that agrees best, which gives the free text; `nil` without a valid one.
  package let representative: Int?
  /// The fewest votes that the leading value of any field has.
  package let supporters: Int
  /// The canonical JSON of the voted and numeric fields; empty unless decided.
  package let value: String
  /// Each field's agreement, as a JSON array.
  package let fields: String

  /// The outcome under an invalid schema.
  package static let undecidable = FieldOutcome(
    isDecided: false, isAssured: false, isOutOfReach: true, representative: nil, supporters: 0,
    value: "", fields: "")
}

extension FieldOutcome {
  /// Counts the ballots, in the order of the answers. One that is `nil` supports nothing.
  /// O(answers · (fields + members + log answers)).
  ///
  /// - Parameters:
  ///   - ballots: the answers.
  ///   - firstIndex: the index that `representative` gives to the first of them.
  ///   - weights: the weight of each.
  ///   - schema: the schema that read them.
  ///   - threshold: the support that each field needs.
  ///   - missing: the respondents that may still answer.
  package init(
    _ ballots: [AnswerSchema.Ballot?], firstIndex: Int = 0, weights: [Int64],
    in schema: AnswerSchema, threshold: VoteThreshold, missing: Int
  ) {
    precondition(ballots.count == weights.count, "\(ballots.count) have \(weights.count) weights")
    var count = FieldCount(ballots, weights: weights, threshold: threshold, missing: missing)
    let leadingValue = count.lead(of: schema.root, isReached: true)
    isDecided = count.isMet && count.fitsSchema && count.hasFreeText
    let isTextAssured = count.isRepresentedInAll || !schema.root.hasFreeText
    isAssured =
      isDecided && !schema.hasNumbers && isTextAssured
      && threshold.isAssured(by: Int64(count.fewestVotes))
    isOutOfReach = !schema.hasNumbers && count.isOutOfReach
    representative = count.representative.map { firstIndex + $0 }
    supporters = count.fewestVotes
    value = isDecided ? leadingValue?.normalized.compactText ?? "" : ""
    fields = JSONValue.array(count.entries).compactText
  }
}
