internal import Configuration
internal import Operations

/// A generator of unique names for a panel's agents, stable across restarts.
package struct AgentNames {
  private var usedNames: Set<String> = []

  package init() {}

  /// Returns a unique name and file name, based on `preferredName` or else on the model's name.
  /// Duplicates are numbered from 2.
  package mutating func next(_ preferredName: String?, model: String) -> (
    name: String, file: String
  ) {
    // Reserve space for a numeric suffix.
    let charactersMax = OperationLimits.name.upperBound - 3
    let base = preferredName ?? AgentNames.shortened(model, charactersMax)
    var name = base
    var number = 1
    while !usedNames.insert(AgentNames.file(name)).inserted {
      number += 1
      name = "\(AgentNames.prefix(base, charactersMax)) \(number)"
    }
    return (name, AgentNames.file(name))
  }

  /// Returns a model's name, adjusted to the length limits of an agent name.
  private static func shortened(_ model: String, _ charactersMax: Int) -> String {
    let line = model.split(whereSeparator: \.isNewline).joined(separator: " ").trimmed
    let isLong = line.unicodeScalars.count > charactersMax
    let short = isLong ? line.split(separator: "/").last ?? line : line
    let name = prefix(String(short), charactersMax)
    return name.unicodeScalars.count < OperationLimits.name.lowerBound ? "model \(name)" : name
  }

  private static func prefix(_ text: String, _ count: Int) -> String {
    String(text.unicodeScalars.prefix(count))
  }

  /// Returns a name sanitized for use as a file name.
  private static func file(_ name: String) -> String {
    let sanitized = name.map { $0.isLetter || $0.isNumber || "-_.".contains($0) ? $0 : "-" }
    return String(sanitized.first == "." ? ["-"] + sanitized : sanitized)
  }
}
