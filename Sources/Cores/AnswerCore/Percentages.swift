package import Primitives

/// Percentages beside bare numbers, in a decimal question without a unit: `30%` is 30 beside `31`,
/// and 0.3 beside `0.31`.
extension AnswerKey {
  /// The value of a percentage as a fraction, in a form that reads the whole answer.
  private var fraction: RoundedNumber? {
    unit == NumberKey.percent && tag == AnswerFormat(.decimal).lenient.type
      ? number?.asFraction : nil
  }

  /// Whether this is a percentage written as a bare fraction.
  func isFraction(of percentage: AnswerKey) -> Bool {
    unit == nil && number != nil && number == percentage.fraction
  }

  /// Returns the relative error against a ground truth, on the nearer scale; see `RoundedNumber`.
  package func relativeError(from truth: AnswerKey) -> UInt32? {
    guard let ours = number, let theirs = truth.number else { return nil }
    return min(
      ours.relativeError(from: theirs),
      (fraction ?? ours).relativeError(from: truth.fraction ?? theirs))
  }

  /// Returns the answers with percentages as fractions, if the median bare number is nearer to
  /// that reading of the median percentage. O(n log n).
  package static func onCommonScale(_ answers: [AnswerKey]) -> [AnswerKey] {
    let percentages = answers.filter { $0.fraction != nil }.compactMap(\.number).sorted()
    if percentages.isEmpty { return answers }
    let bare = answers.filter { $0.unit == nil }
    let numbers = bare.compactMap(\.number).sorted()
    if numbers.isEmpty { return answers }
    let number = numbers[numbers.count / 2]
    let percentage = percentages[percentages.count / 2]
    guard
      number.relativeError(from: percentage.asFraction) < number.relativeError(from: percentage),
      (RoundedNumber(-1)...RoundedNumber(1)).contains(number)
        || number.relativeError(from: percentage.asFraction) < 1 << 14
    else { return answers }
    // Lookup only.
    let byNumber = Dictionary(bare.map { ($0.high, $0) }, uniquingKeysWith: min)
    return answers.map { answer in
      answer.fraction.map { byNumber[$0.bits] ?? AnswerKey(high: $0.bits, low: answer.low) }
        ?? answer
    }
  }
}
