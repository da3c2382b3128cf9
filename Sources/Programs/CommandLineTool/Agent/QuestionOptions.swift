internal import Configuration
internal import JSONText
internal import Juries
internal import Platform
internal import ProgramKit

/// The options that the commands which ask questions share.
enum QuestionOptions {
  /// The options that say what an answer looks like.
  static let form: [Option] = [
    .value("choice", "TEXT", "an allowed answer; may be repeated"),
    .value(
      "type", "WORD",
      choices: ["choice", "boolean", "integer", "decimal", "date", "short", "free", "exact"],
      "choice, boolean, integer, decimal, date, short, free or exact"),
    .value("schema", "FILE", "a JSON Schema for answers, which are decided field by field"),
    .value("unit", "UNIT", "the unit of a number, such as km or USD"),
    .value("tolerance", "NUMBER", "round numbers to a multiple of this before comparing them"),
  ]

  /// Returns the fields of a question that ``form`` gives.
  static func formFields(_ arguments: ArgumentList) throws -> JSONValue {
    let choices = arguments.values("choice")
    return .present([
      "choices": choices.isEmpty ? nil : .strings(choices), "type": .text(arguments.value("type")),
      "schema": try arguments.value("schema").map(schema), "unit": .text(arguments.value("unit")),
      "tolerance": try AgentCommands.number("tolerance", arguments),
    ])
  }

  /// Returns the entries of `--respondents`.
  static func respondentNames(_ arguments: ArgumentList) throws -> [String] {
    let names = arguments.values("respondents").flatMap {
      $0.split(separator: ",", omittingEmptySubsequences: false).map { String($0.trimmed) }
    }
    guard !names.contains("") else {
      throw UsageError("--respondents has an empty entry: expected agents, separated by commas")
    }
    return names
  }

  /// Returns the IDs of the agents that `--respondents` names.
  static func respondents(_ arguments: ArgumentList, _ client: APIClient) throws -> [String] {
    let names = try respondentNames(arguments)
    // Whole IDs need no list of all agents. Fewer hexadecimal digits may be a name, like `cafe`.
    let ids = names.compactMap { (try? IDPrefix($0, of: "agent"))?.uuid }
    return ids.count == names.count ? ids : try client.agents(named: names).map(\.id)
  }

  /// Rejects respondents among whom an agent appears twice.
  static func requireDistinct(_ ids: [String]) throws {
    guard Set(ids).count == ids.count else {
      throw UsageError("--respondents names an agent twice")
    }
  }

  private static func schema(at path: String) throws -> JSONValue {
    let bytes = try Files.readText(path)
    do {
      return try JSONValue.parse(bytes)
    } catch {
      throw ConfigurationError(source: path, reason: "expected a JSON Schema: \(error)")
    }
  }
}
