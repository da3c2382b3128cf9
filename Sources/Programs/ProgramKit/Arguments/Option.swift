/// The declaration of a command-line option.
package struct Option: Equatable, Sendable {
  /// The long name without its dashes.
  package let name: String
  /// The one-letter name, if it has one.
  package let letter: Character?
  /// The value's placeholder in the help; `nil` for a flag.
  package let placeholder: String?
  /// One sentence, without a full stop.
  package let summary: String
  /// The allowed values; empty allows any.
  package let choices: [String]

  /// Declares an option that takes a value.
  package static func value(
    _ name: String, letter: Character? = nil, _ placeholder: String, choices: [String] = [],
    _ summary: String
  ) -> Option {
    Option(
      name: name, letter: letter, placeholder: placeholder, summary: summary, choices: choices)
  }

  /// Declares a Boolean flag.
  package static func flag(
    _ name: String, letter: Character? = nil, _ summary: String
  ) -> Option {
    Option(name: name, letter: letter, placeholder: nil, summary: summary, choices: [])
  }

  /// `-h`, `--help`: accepted by every command.
  package static let help = Option.flag("help", letter: "h", "show this help")
  /// `--no-color`: accepted by every command.
  package static let noColor = Option.flag("no-color", "disable colored output")
  /// `-o`, `--output`: for commands that print data.
  package static let output = Option.value(
    "output", letter: "o", "FORM", choices: ["table", "json"],
    "output format: table (default) or json")

  /// The option's label in the help, such as `-o, --output FORM`.
  package var label: String {
    let short = letter.map { "-\($0), " } ?? "    "
    let value = placeholder.map { " \($0)" } ?? ""
    return "\(short)--\(name)\(value)"
  }
}
