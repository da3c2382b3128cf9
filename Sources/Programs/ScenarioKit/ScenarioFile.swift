internal import Platform
internal import Assets
internal import Configuration
internal import ProgramKit
package import ScenarioLanguage

/// A fault-injection scenario and its name on the command line.
///
/// `ScenarioKit` loads scenarios and translates their network faults for real nodes.
package struct ScenarioFile: Sendable {
  /// The repository's folder of scenarios, which may be newer than the built-in copies.
  package static let folder = "Simulations/Scenarios"

  /// The file's path, or the name of a built-in scenario.
  package let path: String
  package let scenario: Scenario
  package let text: String

  /// Loads a scenario by path, by name from `folder`, or from the built-in ones, in that order.
  package init(_ name: String, in folder: String = folder) throws {
    let files = [name, "\(folder)/\(name).txt"]
    if let path = files.first(where: { Files.exists($0) && !Files.isDirectory($0) }) {
      try self.init(path: path, text: String(decoding: try Files.readText(path), as: UTF8.self))
    } else if let builtIn = ScenarioText.all.first(where: { $0.name == name }) {
      try self.init(path: name, text: builtIn.text)
    } else {
      let builtIn = Set(ScenarioText.all.map(\.name) + ScenarioFile.names(in: folder)).sorted()
      throw ConfigurationError(
        source: name,
        reason: "not a file or a built-in scenario: \(builtIn.joined(separator: ", "))")
    }
  }

  private init(path: String, text: String) throws {
    self.path = path
    self.text = text
    let title = path.split(separator: "/").last.map { $0.prefix { $0 != "." } } ?? ""
    do {
      scenario = try Scenario(name: String(title), parsing: text)
    } catch {
      throw UsageError("\(path): \(error)")
    }
  }

  /// Loads all scenarios in `folder`, or the built-in ones if it has none.
  package static func all(in folder: String = folder) throws -> [ScenarioFile] {
    let names = names(in: folder)
    guard names.isEmpty else { return try names.map { try ScenarioFile("\(folder)/\($0).txt") } }
    return try ScenarioText.all.map { try ScenarioFile(path: $0.name, text: $0.text) }
  }

  private static func names(in folder: String) -> [String] {
    // Only the repository has the folder.
    ((try? Files.names(in: folder)) ?? []).filter { $0.hasSuffix(".txt") }
      .map { String($0.dropLast(4)) }
  }
}
