package import JSONText

/// Answers as typed JSON, for programs that act on them.
extension AnswerFormat {
  /// Returns an answer's canonical value in the question's type; `nil` for an invalid answer, an
  /// abstention, a pass or a failure.
  ///
  /// A boolean is `true` or `false`, a date an ISO 8601 string, and a choice or a text the string
  /// as given. A number is exact and in the question's unit. One that has no finite decimal form
  /// has 15 digits, and one that is too long for JSON readers is a string of its digits.
  package func typedValue(of text: String) -> JSONValue? {
    // An invalid answer has no value, whatever its fault.
    guard !isPassOrFailure, let (canonical, number) = try? parse(text) else { return nil }
    if isLenient, canonical == Abstention.canonical { return nil }
    switch kind {
    case .boolean: return .bool(canonical == BooleanAnswer.yes)
    case .integer, .decimal:
      let digits = String(decoding: number?.value.text ?? canonical, as: UTF8.self)
      return JSONValue(parsing: digits) ?? .string(digits)
    case .date: return .string(String(decoding: canonical, as: UTF8.self))
    case .structured: return JSONValue(parsing: String(decoding: canonical, as: UTF8.self))
    case .choice, .short, .free, .exact: return .string(text)
    }
  }
}
