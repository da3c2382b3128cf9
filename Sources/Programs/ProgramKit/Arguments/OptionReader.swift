internal import Configuration

/// A command whose options are declared once, in the initializer that reads their values.
package protocol ParsedCommand: Sendable {
  /// The command's name and documentation.
  static var help: CommandHelp { get }
  /// Reads the options in the order in which the help lists them. It is also called without a
  /// command line to collect them, so it must have no other effect.
  init(_ options: inout OptionReader)
}

/// The name and documentation of a ``ParsedCommand``; see ``Subcommand`` for the fields.
package struct CommandHelp: Sendable {
  /// The command's name, such as `drill kills`.
  package let name: String
  let summary: String
  let details: String
  let examples: [Subcommand.Example]

  /// `examples` pairs command lines with what they do.
  package init(
    _ name: String, summary: String, details: String, examples: KeyValuePairs<String, String>
  ) {
    self.name = name
    self.summary = summary
    self.details = details
    self.examples = examples.map { Subcommand.Example($0, $1) }
  }
}

extension ParsedCommand {
  /// Makes the subcommand, with further options that `run` reads from the arguments.
  package static func subcommand(
    adding extra: [Option] = [],
    run: @escaping @Sendable (Self, ArgumentList, Console) throws -> Int32
  ) -> Subcommand {
    var declarations = OptionReader(arguments: nil)
    _ = Self(&declarations)
    return Subcommand(
      help.name, group: .check, summary: help.summary, details: help.details,
      options: declarations.options + extra, examples: help.examples
    ) { arguments, console in
      var reader = OptionReader(arguments: arguments)
      let command = Self(&reader)
      if let failure = reader.failure { throw failure }
      return try run(command, arguments, console)
    }
  }
}

/// The source of a ``ParsedCommand``'s option values. An invalid value reads as the default; the
/// first error is thrown before the command runs.
package struct OptionReader {
  /// The command line; `nil` while the options are being collected.
  package let arguments: ArgumentList?
  fileprivate var options: [Option] = []
  fileprivate var failure: (any Error)?

  /// Declares an option and parses its value; `nil` when it is not given.
  package mutating func value<Value>(_ option: Option, parse: (String) throws -> Value) -> Value? {
    options.append(option)
    do {
      return try arguments?.value(option.name).map(parse)
    } catch {
      failure = failure ?? error
      return nil
    }
  }

  /// Declares a flag, and returns whether it is given.
  package mutating func flag(_ name: String, _ summary: String) -> Bool {
    value(.flag(name, summary)) { _ in true } ?? false
  }

  /// Declares an integer. The help appends the default, or `defaultText` in its place.
  package mutating func integer(
    _ name: String, _ summary: String, in range: ClosedRange<Int>, default fallback: Int,
    placeholder: String = "N", defaultText: String? = nil
  ) -> Int {
    value(.value(name, placeholder, "\(summary) (default: \(defaultText ?? "\(fallback)"))")) {
      try ArgumentList.integer($0, "--\(name)", in: range)
    } ?? fallback
  }

  /// Declares `--nodes`, the size of a local cluster.
  package mutating func nodes(
    _ summary: String = "number of nodes", atLeast minimum: Int = 1, default fallback: Int
  ) -> Int {
    integer("nodes", summary, in: minimum...ClusterFile.nodesMax, default: fallback)
  }

  /// Declares `--clients`.
  package mutating func clients(
    _ summary: String = "number of concurrent clients", atMost maximum: Int, default fallback: Int
  ) -> Int {
    integer("clients", summary, in: 1...maximum, default: fallback)
  }

  /// Declares a duration of up to an hour.
  package mutating func seconds(
    _ summary: String, name: String = "seconds", default fallback: Int
  ) -> Int {
    integer(name, summary, in: 1...3_600, default: fallback, placeholder: "S")
  }

  /// Declares a duration of up to an hour, in milliseconds.
  package mutating func milliseconds(_ name: String, _ summary: String, default fallback: Int)
    -> Int
  {
    integer(name, summary, in: 1...3_600_000, default: fallback, placeholder: "MS")
  }

  /// Declares how often a measurement is repeated.
  package mutating func rounds(
    _ summary: String = "number of rounds", name: String = "rounds"
  ) -> Int {
    integer(name, summary, in: 1...100, default: 3)
  }

  /// Declares `--seed`.
  package mutating func seed(_ summary: String, placeholder: String = "S") -> UInt64 {
    UInt64(integer("seed", summary, in: 0...Int.max, default: 1, placeholder: placeholder))
  }
}
