/// A spelling checker's result for one word.
package enum SpellingReply: Hashable, Sendable {
  /// The word is in its dictionary.
  case accepted
  /// The word is unknown; at least one suggestion follows, best first.
  case suggestions([String])
  /// The word is unknown, and there is no suggestion.
  case noSuggestion

  /// Longer suggestions are ignored.
  private static let suggestionBytesMax = 100

  /// Parses the terse-mode output of `ispell -a` for one word; `nil` for any other format.
  ///
  /// After the banner that starts with `@`, an accepted word produces no line, and others produce
  /// `& word count offset: miss, …`, `? word 0 offset: guess, …` or `# word offset` (ispell(1)).
  package init?(pipe text: String, word: String) {
    let lines = text.split(whereSeparator: \.isNewline)
    guard lines.first?.first == "@" else { return nil }
    for line in lines.dropFirst() {
      let fields = line.split(separator: " ", maxSplits: 2)
      guard fields.count > 1, fields[1] == word else { return nil }
      switch fields[0] {
      case "#":
        self = .noSuggestion
        return
      case "&", "?":
        guard let colon = line.firstIndex(of: ":") else { return nil }
        self = SpellingReply(list: line[line.index(after: colon)...])
        return
      default:
        return nil
      }
    }
    self = .accepted
  }

  /// Parses nuspell's output for one word; `nil` unless it is `& Wrong: word. How about: miss, …`,
  /// `# Wrong: word. No suggestions.` or `* OK`.
  package init?(nuspell text: String, word: String) {
    let prompt = "Enter some text: "
    let missPrefix = "& Wrong: \(word). How about: "
    for line in text.split(whereSeparator: \.isNewline) {
      let line = line.hasPrefix(prompt) ? line.dropFirst(prompt.count) : line
      if line.hasPrefix(missPrefix) {
        self = SpellingReply(list: line.dropFirst(missPrefix.count))
        return
      }
      if line == "# Wrong: \(word). No suggestions." {
        self = .noSuggestion
        return
      }
      if line == "* OK" {
        self = .accepted
        return
      }
    }
    return nil
  }

  /// Parses a comma-separated list of suggestions.
  private init(list: Substring) {
    let words = list.split(separator: ",").compactMap { entry -> String? in
      let word = entry.drop { $0 == " " }
      let isUsable = !word.isEmpty && word.utf8.count <= SpellingReply.suggestionBytesMax
      return isUsable ? String(word) : nil
    }
    self = words.isEmpty ? .noSuggestion : .suggestions(words)
  }
}
