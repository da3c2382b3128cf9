internal import ProgramKit

/// The help pages, laid out in 80 columns.
enum HelpText {
  /// All verbs, by group.
  static func overview(_ verbs: [Subcommand]) -> String {
    var text = "usage: \(ThisProgram.name) COMMAND [ARGUMENTS]\n"
    let width = verbs.map(\.name.count).max() ?? 0
    for group in Subcommand.Group.allCases {
      let members = verbs.filter { $0.group == group }
      guard !members.isEmpty else { continue }
      text += "\n\(group.rawValue)\n"
      for verb in members {
        text += "  \(verb.name.padded(to: width))  \(verb.summary)\n"
      }
    }
    return text + "\nRun \(ThisProgram.name) COMMAND --help for options and examples.\n"
  }

  /// One verb.
  static func page(_ verb: Subcommand) -> String {
    var text = "\(verb.summary)\n\nusage: \(ThisProgram.name) \(usage(verb))\n"
    if !verb.details.isEmpty { text += "\n\(verb.details)\n" }
    text += "\nOptions\n"
    let width = verb.allOptions.map(\.label.count).max() ?? 0
    for option in verb.allOptions {
      text += "  \(option.label.padded(to: width))  \(option.summary)\n"
    }
    text += "\nExamples\n"
    for example in verb.examples {
      text += "  # \(example.note)\n  \(ThisProgram.name) \(example.arguments)\n"
    }
    return text
  }

  /// What stands behind the program's name: the verb and what may follow it.
  static func usage(_ verb: Subcommand) -> String {
    let parts = verb.remainder == nil ? [verb.usage, "[OPTIONS]"] : ["[OPTIONS]", verb.usage]
    return ([verb.name] + parts.filter { !$0.isEmpty }).joined(separator: " ")
  }
}
