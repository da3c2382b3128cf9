/// The reason that an answer is invalid for its question's type.
package enum AnswerFault: Error, Hashable, Sendable {
  /// The answer is neither yes nor no.
  case notBoolean
  /// The answer has other words beside its value, which could change what it means.
  case qualified
  /// The answer is not a number.
  case notNumber
  /// The answer has a fractional part, but an integer is required.
  case notInteger
  /// The number is ambiguous: `3,5`, `1.000`.
  case ambiguousNumber
  /// The answer's unit differs from the question's, which may be empty.
  case otherUnit(than: String)
  /// The answer is not a valid date.
  case notDate
  /// The order of day and month is ambiguous: `03/04/2026`.
  case ambiguousDate
  /// The answer to a structured question is not JSON, or exceeds a limit of the parser.
  case notJSON

  /// The error message and its remedy, worded to follow a field name.
  package var text: String {
    switch self {
    case .notBoolean: "is neither yes nor no: answer yes or no alone, and explain in reasoning"
    case .qualified:
      "has other words that could qualify it: give the value alone and explain in reasoning, or"
        + " pass if no value holds without a condition"
    case .notNumber: "is not a number: use digits, such as 1250.5"
    case .notInteger: "is not an integer"
    case .ambiguousNumber:
      "is an ambiguous number: write it without thousands separators, with a decimal point and no"
        + " trailing zero"
    case .otherUnit(than: ""): "has a unit, but the question has none: write the number alone"
    case .otherUnit(than: let unit):
      "has a unit other than \(unit): write the number alone, in \(unit)"
    case .notDate: "is not a date: write it as 2026-12-20"
    case .ambiguousDate: "is an ambiguous date: write it as 2026-12-20"
    case .notJSON: "is not valid JSON: give one value that fits the question's schema"
    }
  }
}
