internal import JSONText

/// The typed values that the ledger stores.
extension AnswerFormat {
  /// Returns `typedValue` as compact JSON.
  package func typedText(of text: String) -> String? {
    typedValue(of: text).map { String(decoding: $0.compact, as: UTF8.self) }
  }

  /// Returns `typedText`; `nil` if the value is the answer's own words, which must stay erasable.
  package func storedValue(of text: String) -> String? {
    switch kind {
    case .short, .free, .exact, .structured: nil
    case .choice, .boolean, .integer, .decimal, .date: typedText(of: text)
    }
  }

  /// Returns a text that has a key, if this is a boolean form.
  package func booleanText(of key: AnswerKey) -> String? {
    guard kind == .boolean else { return nil }
    return ["yes", "no"].first { self.key(of: $0) == key }
  }
}
