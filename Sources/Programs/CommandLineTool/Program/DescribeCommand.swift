internal import ClientCode
internal import JSONText
internal import ProgramKit

/// The `describe` command, which prints the OpenAPI document or generated SDK code.
enum DescribeCommand {
  static func command(_ openAPI: @escaping @Sendable () -> [UInt8]) -> Subcommand {
    Subcommand(
      "describe", group: .program, summary: "Print the OpenAPI description or generated SDK code",
      details: """
        Prints the OpenAPI description that nodes of this version serve, or the part of an
        SDK that is generated from it. No node is contacted.
        """,
      options: ClientLanguage.allCases.map { language in
        Option.flag(language.rawValue, "print \(language.summary)")
      },
      examples: [
        Subcommand.Example("describe", "the OpenAPI description"),
        Subcommand.Example("describe --python", "types, errors and methods of the Python SDK"),
      ]
    ) { arguments, console in
      let selected = ClientLanguage.allCases.filter { arguments.has($0.rawValue) }
      guard selected.count < 2 else {
        throw UsageError(
          "choose one language: --\(selected[0].rawValue) or --\(selected[1].rawValue)")
      }
      guard let language = selected.first else {
        console.write(String(decoding: openAPI(), as: UTF8.self))
        return ExitStatus.success
      }
      console.write(language.code(for: try JSONValue.parse(openAPI())))
      return ExitStatus.success
    }
  }
}
