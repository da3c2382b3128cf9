internal import CVectors
package import Retrieval

/// A question, prepared once for several indexes.
package struct TextQuestion: Sendable {
  /// What it asks for by words.
  package let terms: [UInt64]

  /// The collection, if the index has only a part of it.
  package var whole: TermStatistics?

  /// Its vector from the built-in table, for texts that the other model cannot compare.
  let meaning: PreparedVector?

  /// What it means by another model, for texts with a vector of that model.
  let vector: PreparedVector?

  /// Reads a question. Stop words do not count, unless there are no others. `vector` is what
  /// another model says about the question; without it all texts are compared by the table.
  package init(_ text: String, vector: TextVector? = nil) {
    let text = FoldedText(text)
    terms = SearchTerms.query(text)
    meaning = TextVector(of: text).map { PreparedVector($0) }
    self.vector = vector.map { PreparedVector($0) }
  }
}

/// A vector with all that is computed once for a search.
struct PreparedVector: Sendable {
  let numbers: [Int8]

  /// See `Cosine`.
  let inverse: UInt64

  /// What patterns of signs are worth.
  let table: [UInt8]

  /// Only a scan of sketches needs the table.
  init(_ vector: TextVector, isScanned: Bool = true) {
    numbers = vector.numbers
    inverse = Cosine.inverse(cvectors_product(numbers, numbers, TextVector.count))
    guard isScanned else {
      table = []
      return
    }
    table = [UInt8](unsafeUninitializedCapacity: Int(CVECTORS_TABLE_BYTES)) {
      [numbers] table, count in
      if let start = table.baseAddress { cvectors_table(numbers, start) }
      count = Int(CVECTORS_TABLE_BYTES)
    }
  }
}
