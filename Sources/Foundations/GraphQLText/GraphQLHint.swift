internal import Primitives

/// What somebody may have meant who wrote a word that is not known.
enum GraphQLHint {
  /// The most words that are offered.
  private static let wordsMax = 5

  /// Asks whether one of the words that are much like another was meant; empty without any.
  static func text(for word: String, among words: [String], as kind: String = "") -> String {
    // Two of five letters may differ.
    let bound = word.utf8.count * 2 / 5 + 1
    let near = words.compactMap { other in
      distance(word, other, upTo: bound).map { (distance: $0, word: other) }
    }.sorted { ($0.distance, $0.word) < ($1.distance, $1.word) }
    let shown = near.prefix(wordsMax).map { "'\($0.word)'" }
    guard let last = shown.last else { return "" }
    let list =
      switch shown.count {
      case 1: last
      case 2: shown[0] + " or " + last
      default: shown.dropLast().joined(separator: ", ") + ", or " + last
      }
    return " Did you mean \(kind)\(list)?"
  }

  /// How many letters must be added, left out, changed, or swapped with their neighbours to make
  /// one word of the other; `nil` beyond the bound. Another case of any letters counts as one.
  private static func distance(_ one: String, _ other: String, upTo bound: Int) -> Int? {
    if one == other { return 0 }
    let (a, b) = (one.lowercased(), other.lowercased())
    if a.utf8.elementsEqual(b.utf8) { return 1 }
    guard abs(a.utf8.count - b.utf8.count) <= bound else { return nil }
    let distance = a.editDistance(to: b)
    return distance <= bound ? distance : nil
  }
}
