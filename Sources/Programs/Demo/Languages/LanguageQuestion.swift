/// The question template for language identification: `In which language are the words ‘terlalu
/// pendek untuk’?`
package struct LanguageQuestion: Hashable, Sendable {
  /// The maximum size of `words`.
  private static let bytesMax = 1_000
  private static let start = "In which language are the words ‘"
  private static let end = "’?"

  /// Space-separated words.
  package let words: String

  /// Returns `nil` if `words` is too long or contains anything but plain words.
  package init?(words: String) {
    let parts = words.unicodeScalars.split(separator: " ", omittingEmptySubsequences: false)
    guard words.utf8.count <= LanguageQuestion.bytesMax, parts.allSatisfy(PlainWords.isWord) else {
      return nil
    }
    self.words = words
  }

  /// Parses a question's text; `nil` if it does not match the template.
  package init?(text: String) {
    guard text.hasPrefix(LanguageQuestion.start), text.hasSuffix(LanguageQuestion.end) else {
      return nil
    }
    self.init(
      words: String(
        text.dropFirst(LanguageQuestion.start.count).dropLast(LanguageQuestion.end.count)))
  }

  package var text: String { LanguageQuestion.start + words + LanguageQuestion.end }
}
