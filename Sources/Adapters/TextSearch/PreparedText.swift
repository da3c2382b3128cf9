internal import Retrieval

/// A tokenized and embedded text, ready to index. Preparation is most of the cost of indexing, so
/// callers store the result.
package struct PreparedText: Sendable {
  /// Changes whenever a text would be prepared differently.
  package static let version: UInt8 = 2

  /// The search terms, including duplicates.
  package let terms: [UInt64]
  /// The embedding from the built-in table.
  package let embedding: TextVector?

  /// Prepares a text. `keywords` add search terms but do not affect the embedding.
  package init(_ text: String, keywords: String = "") {
    let text = FoldedText(text)
    terms = SearchTerms.all(of: text) + SearchTerms.all(of: FoldedText(keywords))
    embedding = TextVector(of: text)
  }

  package init(terms: [UInt64], embedding: TextVector?) {
    self.terms = terms
    self.embedding = embedding
  }
}
