internal import CScenarios

/// A simulator scenario, embedded at build time.
package struct ScenarioText: Sendable {
  /// The name used on the command line, such as `leader-crash`.
  package let name: String
  /// The source, in the scenario language.
  package let text: String

  /// All scenarios, sorted by name.
  package static let all: [ScenarioText] = (0..<cscenarios_count()).map { index in
    let scenario = cscenarios_at(index)
    return ScenarioText(
      name: String(cString: scenario.name), text: String(cString: scenario.text))
  }.sorted { $0.name < $1.name }

  /// The description from the scenario's leading comment.
  package var summary: String {
    text.split(separator: "\n").prefix { $0.hasPrefix("#") }
      .map { $0.drop { "# ".contains($0) } }.joined(separator: " ")
  }
}
