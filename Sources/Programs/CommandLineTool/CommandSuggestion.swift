internal import ProgramKit

/// Suggestions for mistyped commands. Destructive commands are never suggested, because users
/// accept suggestions without reading them.
enum CommandSuggestion {
  private static let destructive: Set<Substring> = [
    "down", "kill", "stop", "pause", "partition", "slow", "transfer", "remove", "delete", "forget",
    "suspend", "replace-key", "close", "resolve", "recover", "change", "resume",
  ]

  /// Returns ` (did you mean …?)` for an unknown word; `family` is its parent command, if any.
  static func text(for word: String, family: String?, among commands: [Subcommand]) -> String {
    let names = commands.map { $0.name.split(separator: " ") }
    let pairs = names.filter { $0.count == 2 }
    let local =
      family.map { family in pairs.filter { $0[0] == family } } ?? names.map { [$0[0]] }
    let others = family == nil ? pairs : names
    func matches(_ word: String?, _ candidates: [[Substring]]) -> [[Substring]]? {
      let found = candidates.filter { $0.last.map(String.init) == word }
      return found.isEmpty ? nil : found
    }
    func near(_ candidates: [[Substring]]) -> [[Substring]]? {
      let words = candidates.compactMap { $0.last.map(String.init) }
      return matches(Suggestion.closest(to: word, among: words), candidates)
    }
    let found = matches(word, others) ?? near(local) ?? (family == nil ? near(others) : nil) ?? []
    var offered: [String] = []
    for name in found where destructive.isDisjoint(with: name) {
      let text = name.joined(separator: " ")
      if !offered.contains(text) { offered.append(text) }
    }
    return Suggestion.text(offering: offered)
  }
}
