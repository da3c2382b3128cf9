/// The result of aggregating a question's answers, with its intermediate values.
package struct Decision: Sendable {
  /// The probability of each choice in 1/65,536, rounded down.
  package let probabilities: [Int64]
  /// The probabilities from the agents' track records alone.
  package let byRecords: [Int64]
  /// The probabilities from their confusion matrices alone; `nil` without matrices.
  package let byTables: [Int64]?
  /// The weight of the matrices relative to the track records, which weigh 65,536.
  package let weightOfTables: Int64
  /// Each answer's independence factor in 1/256: below 256 for agents with correlated errors.
  package let factors: [Int64]
  /// Each answer's evidence, in 1/1,024 bit.
  package let weights: [Int64]

  /// Whether no track record carries weight, so that all answers count equally.
  package var isByEqualVotes: Bool { !weights.contains { $0 > 0 } }
}
