internal import Retrieval

/// A text as an index takes it. Preparing is most of the cost of indexing, so callers store this.
package struct PreparedText: Sendable {
  /// Changes whenever a text would be prepared differently.
  package static let version: UInt8 = 2

  /// Its search terms, with repetitions.
  package let terms: [UInt64]
  /// Its vector from the built-in table.
  package let meaning: TextVector?

  /// Prepares a text. It is also found by the `keywords`, which do not change its meaning.
  package init(_ text: String, keywords: String = "") {
    let text = FoldedText(text)
    terms = SearchTerms.all(of: text) + SearchTerms.all(of: FoldedText(keywords))
    meaning = TextVector(of: text)
  }

  package init(terms: [UInt64], meaning: TextVector?) {
    self.terms = terms
    self.meaning = meaning
  }
}
