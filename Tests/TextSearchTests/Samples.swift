import Primitives
import TextSearch

/// Seeded IDs, texts and vectors for tests.
enum Samples {
  static func name(_ number: Int) -> TextName {
    // Hashed, so that IDs do not sort in numeric order.
    TextName(high: UInt64(number) &* 0x9e37_79b9_7f4a_7c15, low: UInt64(number))
  }

  private static let vocabulary = """
    river mountain coffee garden violin engine planet doctor window bicycle teacher ocean market \
    letter winter kitchen guitar forest camera bridge holiday server deploy database password \
    cluster network failure meeting invoice customer breakfast piano museum train airport hospital \
    painting marathon recipe chocolate birthday wedding puppy kitten lawyer contract mortgage \
    protein vaccine galaxy telescope volcano earthquake election senator factory robot sensor \
    battery laptop novel poetry theatre actor
    """.split(separator: " ").map(String.init)

  /// Returns a text of 3 to 12 words.
  static func text(_ random: inout Xoshiro256) -> String {
    (0..<random.next(in: 3...12)).map { _ in vocabulary[random.next(below: vocabulary.count)] }
      .joined(separator: " ")
  }

  static func vector(_ random: inout Xoshiro256) -> TextVector? {
    TextVector((0..<384).map { _ in Int8(Int(random.next(below: UInt64(255))) - 127) })
  }
}

extension TextIndex {
  mutating func insert(_ name: TextName, _ text: String, vector: TextVector? = nil) {
    insert(name, PreparedText(text), vector: vector)
  }

  /// Searches only the texts whose IDs pass `isAllowed`.
  func search(
    _ query: TextQuery, count: Int = 100, among isAllowed: @escaping (TextName) -> Bool
  ) -> [TextMatch] {
    search(query, count: count, where: { isAllowed(names[$0]) })
  }
}
