internal import Primitives

/// Spelling suggestions for mistyped words.
package enum Suggestion {
  /// ` (did you mean …?)` for the closest word, or nothing when none is close.
  package static func text(for word: String, among candidates: [String]) -> String {
    text(offering: closest(to: word, among: candidates).map { [$0] } ?? [])
  }

  /// ` (did you mean …?)` for some candidates, or nothing without any.
  package static func text(offering candidates: [String]) -> String {
    candidates.isEmpty ? "" : " (did you mean \(candidates.joined(separator: " or "))?)"
  }

  /// The closest word, unless none is close.
  package static func closest(to word: String, among candidates: [String]) -> String? {
    let distances = candidates.map { (word: $0, distance: word.editDistance(to: $0)) }
    guard let best = distances.min(by: { $0.distance < $1.distance }),
      best.distance <= max(1, min(word.count, best.word.count) / 3)
    else { return nil }
    return best.word
  }

}
