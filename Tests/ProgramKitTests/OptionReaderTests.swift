import ProgramKit
import Testing

@Suite struct OptionReaderTests {
  private struct Example: ParsedCommand {
    static let help = CommandHelp("example", summary: "An example", details: "", examples: [:])
    let status: Int

    init(_ options: inout OptionReader) {
      let nodes = options.nodes(atLeast: 3, default: 4)
      status = options.flag("double", "double it") ? 2 * nodes : nodes
    }
  }

  private let command = Example.subcommand { example, _, _ in Int32(example.status) }

  private func run(_ arguments: String...) throws -> Int32 {
    try command.run(
      try ArgumentList(arguments, options: command.options, positionalMax: 0), .standard())
  }

  @Test func `appear in the help with their defaults`() {
    #expect(command.options.map(\.summary) == ["number of nodes (default: 4)", "double it"])
  }

  @Test func `have the given value or their default`() throws {
    #expect(try run() == 4)
    #expect(try run("--nodes", "5", "--double") == 10)
  }

  @Test func `keep the command from running when one is invalid`() {
    #expect(throws: UsageError.self) { try run("--nodes", "2") }
  }
}
