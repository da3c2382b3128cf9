/// A tokenizer for natural-language words: letters, with single apostrophes and hyphens between
/// them.
///
/// Technical tokens are not words: `%s`, `--all`, `FILE.txt`, `80`.
package enum PlainWords {
  /// Punctuation that may precede a word.
  private static let opening: Set<Unicode.Scalar> = [
    "(", "[", "{", "\"", "'", "‘", "‚", "“", "„", "«", "»", "¿", "¡",
  ]
  /// Punctuation that may follow a word.
  private static let closing: Set<Unicode.Scalar> = [
    ")", "]", "}", "\"", "'", "’", "‘", "”", "“", "»", "«", ".", ",", ";", ":", "!", "?", "…",
  ]

  /// Returns the lowercased runs of words that are separated only by whitespace within one line.
  package static func runs(in text: String) -> [[String]] {
    var runs: [[String]] = []
    for line in text.lowercased().unicodeScalars.split(separator: "\n") {
      var run: [String] = []
      for token in line.split(whereSeparator: \.properties.isWhitespace) {
        let rest = token.drop(while: opening.contains)
        let end = rest.lastIndex { !closing.contains($0) }.map(rest.index(after:))
        let word = rest[..<(end ?? rest.startIndex)]
        let isWord = isWord(word)
        if !isWord || word.startIndex > token.startIndex {
          runs.append(run)
          run = []
        }
        guard isWord else { continue }
        run.append(String(word))
        if word.endIndex < token.endIndex {
          runs.append(run)
          run = []
        }
      }
      runs.append(run)
    }
    return runs.filter { !$0.isEmpty }
  }

  /// Whether this is one word.
  package static func isWord(_ scalars: some Sequence<Unicode.Scalar>) -> Bool {
    var endsWithLetter = false
    for scalar in scalars {
      let isLetter = scalar.properties.isAlphabetic
      guard isLetter || endsWithLetter && ["'", "’", "-"].contains(scalar) else { return false }
      endsWithLetter = isLetter
    }
    return endsWithLetter
  }
}
