internal import ClientCode
internal import JSONText
internal import ProgramKit

/// `describe`: the interface for machines, as a document or as code of clients.
enum DescribeVerb {
  static func verb(_ openAPI: @escaping @Sendable () -> [UInt8]) -> Subcommand {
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
      let wanted = ClientLanguage.allCases.filter { arguments.has($0.rawValue) }
      guard wanted.count < 2 else {
        throw UsageError("choose one language: --\(wanted[0].rawValue) or --\(wanted[1].rawValue)")
      }
      guard let language = wanted.first else {
        console.write(String(decoding: openAPI(), as: UTF8.self))
        return ExitStatus.success
      }
      console.write(language.code(for: try JSONValue.parse(openAPI())))
      return ExitStatus.success
    }
  }
}
