internal import Platform
internal import Configuration
package import ProgramKit

/// The command that runs a spelling checker as an agent program.
package enum SpellingCommand {
  /// `agent spell`.
  package static let spell = Subcommand(
    "agent spell", group: .agent, summary: "Answer one question with a spelling checker",
    usage: "CHECKER [MODE]",
    details: """
      A program for agent run --exec swarmoracle agent spell CHECKER MODE: reads a
      question as JSON from the standard input, asks the checker about the
      misspelling in it, and writes the answer as JSON. Questions have the form
        Which English word is meant by the misspelling ‘…’? Answer with the one word.
      Exits with 1 for any other question, or if the checker has no suggestion.

      \(SpellingProgram.Checker.allCases.map(line).joined(separator: "\n"))
      """,
    positionalMax: 2,
    examples: [
      Subcommand.Example("agent spell aspell fast", "answer the question on standard input"),
      Subcommand.Example("agent spell hunspell en_GB", "use British spelling"),
    ], run: run)

  private static func line(_ checker: SpellingProgram.Checker) -> String {
    "  \(checker.rawValue.padded(to: 9)) \(checker.modes.joined(separator: ", "))"
  }

  private static func run(_ arguments: ArgumentList, _ console: Console) throws -> Int32 {
    let name = try arguments.argument(0, "CHECKER")
    guard let checker = SpellingProgram.Checker(rawValue: name) else {
      let names = SpellingProgram.Checker.allCases.map(\.rawValue)
      throw UsageError(
        "CHECKER is '\(name)': expected \(names.joined(separator: ", "))"
          + Suggestion.text(for: name, among: names))
    }
    let mode = arguments.positional.count > 1 ? arguments.positional[1] : checker.modes[0]
    guard checker.modes.contains(mode) else {
      throw UsageError("MODE is '\(mode)': expected \(checker.modes.joined(separator: ", "))")
    }
    let question = try Files.readInputText()
    do {
      let answer = try SpellingAgent(SpellingProgram(checker, mode: mode)).answer(to: question)
      console.line(String(decoding: answer, as: UTF8.self))
      return ExitStatus.success
    } catch {
      console.error("no answer: \(error)")
      return ExitStatus.failure
    }
  }
}
