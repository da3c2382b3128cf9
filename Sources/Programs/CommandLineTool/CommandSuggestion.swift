internal import ProgramKit

/// Suggestions for mistyped commands. Destructive commands are never suggested, because users
/// accept suggestions without reading them.
enum CommandSuggestion {
  private static let destructiveCommands: Set<Substring> = [
    "down", "kill", "stop", "pause", "partition", "slow", "transfer", "remove", "delete", "forget",
    "suspend", "replace-key", "close", "resolve", "recover", "change", "resume",
  ]

  /// Returns ` (did you mean …?)` for an unknown word; `family` is its parent command, if any.
  static func text(for word: String, family: String?, among commands: [Subcommand]) -> String {
    let names = commands.map { $0.name.split(separator: " ") }
    let pairs = names.filter { $0.count == 2 }
    let siblings =
      family.map { family in pairs.filter { $0[0] == family } } ?? names.map { [$0[0]] }
    let others = family == nil ? pairs : names
    func matches(_ word: String?, _ candidates: [[Substring]]) -> [[Substring]]? {
      let results = candidates.filter { $0.last.map(String.init) == word }
      return results.isEmpty ? nil : results
    }
    func closest(_ candidates: [[Substring]]) -> [[Substring]]? {
      let words = candidates.compactMap { $0.last.map(String.init) }
      return matches(Suggestion.closest(to: word, among: words), candidates)
    }
    let results =
      matches(word, others) ?? closest(siblings) ?? (family == nil ? closest(others) : nil) ?? []
    var suggestions: [String] = []
    for name in results where destructiveCommands.isDisjoint(with: name) {
      let text = name.joined(separator: " ")
      if !suggestions.contains(text) { suggestions.append(text) }
    }
    return Suggestion.text(offering: suggestions)
  }
}
