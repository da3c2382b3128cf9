internal import Primitives

/// "Did you mean" suggestions for an unknown name.
enum GraphQLHint {
  private static let suggestionsMax = 5

  /// Returns a sentence that suggests similar candidates; empty if there are none.
  static func text(for name: String, among candidates: [String], as kind: String = "") -> String {
    // Two of five letters may differ.
    let bound = name.utf8.count * 2 / 5 + 1
    let similar = candidates.compactMap { other in
      distance(name, other, upTo: bound).map { (distance: $0, word: other) }
    }.sorted { ($0.distance, $0.word) < ($1.distance, $1.word) }
    let quoted = similar.prefix(suggestionsMax).map { "'\($0.word)'" }
    guard let last = quoted.last else { return "" }
    let list =
      switch quoted.count {
      case 1: last
      case 2: quoted[0] + " or " + last
      default: quoted.dropLast().joined(separator: ", ") + ", or " + last
      }
    return " Did you mean \(kind)\(list)?"
  }

  /// Returns the edit distance, counting adjacent transpositions; `nil` above `bound`. Strings that
  /// differ only in case have distance 1.
  private static func distance(_ one: String, _ other: String, upTo bound: Int) -> Int? {
    if one == other { return 0 }
    let (a, b) = (one.lowercased(), other.lowercased())
    if a.utf8.elementsEqual(b.utf8) { return 1 }
    guard abs(a.utf8.count - b.utf8.count) <= bound else { return nil }
    let distance = a.editDistance(to: b)
    return distance <= bound ? distance : nil
  }
}
