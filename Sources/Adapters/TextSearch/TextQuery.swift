internal import CVectors
package import Retrieval

/// A search query, prepared once for several indexes.
package struct TextQuery: Sendable {
  /// The lexical search terms.
  package let terms: [UInt64]

  /// Statistics of the full corpus, if the index holds only part of it.
  package var corpusStatistics: TermStatistics?

  /// The built-in embedding, for texts that cannot be compared by the external model.
  let embedding: PreparedVector?

  /// The external model's embedding, for texts that also have one.
  let vector: PreparedVector?

  /// Parses a query. Stop words are dropped unless it has no other words. `vector` is its embedding
  /// from an external model; without it, all texts are compared by built-in embeddings.
  package init(_ text: String, vector: TextVector? = nil) {
    let text = FoldedText(text)
    terms = SearchTerms.query(text)
    embedding = TextVector(of: text).map { PreparedVector($0) }
    self.vector = vector.map { PreparedVector($0) }
  }
}

/// A query vector with the values that are precomputed once per search.
struct PreparedVector: Sendable {
  let components: [Int8]

  /// See `Cosine`.
  let inverseNorm: UInt64

  /// The lookup table from sign-bit patterns to partial scores.
  let table: [UInt8]

  /// Only a scan of sketches needs the table.
  init(_ vector: TextVector, isScanned: Bool = true) {
    components = vector.components
    inverseNorm = Cosine.inverseNorm(
      cvectors_product(components, components, TextVector.dimensions))
    guard isScanned else {
      table = []
      return
    }
    table = [UInt8](unsafeUninitializedCapacity: Int(CVECTORS_TABLE_BYTES)) {
      [components] table, count in
      if let start = table.baseAddress { cvectors_table(components, start) }
      count = Int(CVECTORS_TABLE_BYTES)
    }
  }
}
