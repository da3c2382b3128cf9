/// A lookup table from words to values. Each line of its source has a value, then its words in
/// lower case, with `_` for a space.
struct WordTable: Sendable {
  // Lookup only; iteration order affects no result.
  private var values: [[UInt8]: [UInt8]] = [:]
  /// A Bloom filter: most words are in no table, and a lookup copies the word.
  private var filter = [Bool](repeating: false, count: 2_048)

  init(_ text: String) {
    for line in text.utf8.split(separator: 0x0a) {
      let words = line.split(separator: 0x20)
      for word in words.dropFirst() {
        let key = word.map { $0 == 0x5f ? 0x20 : $0 }
        values[key] = Array(words[0])
        filter[slot(of: key)] = true
      }
    }
  }

  subscript(word: some Collection<UInt8>) -> [UInt8]? {
    filter[slot(of: word)] ? values[Array(word)] : nil
  }

  private func slot(of word: some Collection<UInt8>) -> Int {
    Int(AnswerWord.hash(word)) & (filter.count - 1)
  }
}
