/// The part of an answer's text that decisions and grading need beyond its key. It derives from the
/// answer's row alone, which does not name the form.
package enum AnswerFeatures: Hashable, Sendable {
  /// The sketch of a free text.
  case sketch(TextFeatures)
  /// The compared text of a structured answer, a number or a date.
  case value(String)

  /// The longest text of a number or a date that is kept.
  private static let scalarBytesMax = 256

  /// Derives the features of an answer's compared text; `nil` if its key suffices.
  package init?(of text: String, key: AnswerKey) {
    if let sketch = TextFeatures(of: text, key: key) {
      self = .sketch(sketch)
    } else if Self.isNumber(text, key) || Self.isStructured(text, key) || Self.isDate(text, key) {
      self = .value(text)
    } else {
      return nil
    }
  }

  /// A quick test that is true whenever an answer has features.
  package static func mayExist(of text: String, key: AnswerKey) -> Bool {
    TextFeatures.isFreeTextKey(key) || isNumber(text, key) || mayBeJSON(text) || mayBeDate(text)
  }

  package var sketch: TextFeatures? { if case .sketch(let sketch) = self { sketch } else { nil } }

  package var value: String? { if case .value(let text) = self { text } else { nil } }

  /// Whether these features stand for another text with the same key. The smallest value does, so
  /// that the order in which answers are loaded does not matter.
  package func supersedes(_ text: String) -> Bool {
    value.map { !text.utf8.lexicographicallyPrecedes($0.utf8) } ?? true
  }

  private static func isNumber(_ text: String, _ key: AnswerKey) -> Bool {
    (1...scalarBytesMax).contains(text.utf8.count) && key.number != nil
  }

  private static func isStructured(_ text: String, _ key: AnswerKey) -> Bool {
    let whole = AnswerFormat(.structured)
    return mayBeJSON(text) && [whole.byField, whole].contains { $0.key(of: text) == key }
  }

  private static func isDate(_ text: String, _ key: AnswerKey) -> Bool {
    mayBeDate(text) && AnswerFormat(.date).key(of: text) == key
  }

  private static func mayBeJSON(_ text: String) -> Bool {
    let first = text.utf8.first { $0 > 0x20 }
    return first == UInt8(ascii: "{") || first == UInt8(ascii: "[")
  }

  /// Whether it has the digits of a year and a day.
  private static func mayBeDate(_ text: String) -> Bool {
    text.utf8.count <= scalarBytesMax && text.utf8.count(where: ASCII.isDigit) >= 5
  }
}
