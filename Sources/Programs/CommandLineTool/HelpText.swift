internal import ProgramKit

/// The help pages, laid out in 80 columns.
enum HelpText {
  /// The usage summary, shown if there are no arguments.
  static let mainUses = """
    usage: \(ThisProgram.name) COMMAND [ARGUMENTS]

    Run nodes
      demo                       Watch four nodes and five agents survive a crash
      cluster up 4               Start four nodes on this host
      cluster plan               Set up a cluster on several hosts
      member add                 Invite another host
      cluster status             Show each node's role and health
      backup create              Back up a swarm or a cluster
      doctor                     Diagnose a node

    Ask agents
      agent run                  Connect an LLM or a program as an agent
      agent ask                  Ask the agents a question
      panel up                   Serve several LLMs as one model
      label                      Have agents label the rows of a table

    Try failures
      simulate failures          Show which failures a cluster survives
      simulate                   Run a fault scenario in virtual time
      drill                      Run a fault scenario against real processes

    Run \(ThisProgram.name) --help for all commands.
    Run \(ThisProgram.name) COMMAND --help for options and examples.

    """

  /// Returns the list of all commands, by group.
  static func overview(_ commands: [Subcommand]) -> String {
    var text = "usage: \(ThisProgram.name) COMMAND [ARGUMENTS]\n"
    let width = commands.map(\.name.count).max() ?? 0
    for group in Subcommand.Group.allCases {
      let members = commands.filter { $0.group == group }
      guard !members.isEmpty else { continue }
      text += "\n\(group.rawValue)\n"
      for command in members {
        text += "  \(command.name.padded(to: width))  \(command.summary)\n"
      }
    }
    return text + "\nRun \(ThisProgram.name) COMMAND --help for options and examples.\n"
  }

  /// Returns the help page of one command.
  static func page(_ command: Subcommand) -> String {
    var text = "\(command.summary)\n\nusage: \(ThisProgram.name) \(usage(command))\n"
    if !command.details.isEmpty { text += "\n\(command.details)\n" }
    text += "\nOptions\n"
    let width = command.allOptions.map(\.label.count).max() ?? 0
    for option in command.allOptions {
      text += "  \(option.label.padded(to: width))  \(option.summary)\n"
    }
    text += "\nExamples\n"
    for example in command.examples {
      text += "  # \(example.note)\n  \(ThisProgram.name) \(example.arguments)\n"
    }
    return text
  }

  /// Returns the usage line after the program's name.
  static func usage(_ command: Subcommand) -> String {
    let parts =
      command.remainder == nil ? [command.usage, "[OPTIONS]"] : ["[OPTIONS]", command.usage]
    return ([command.name] + parts.filter { !$0.isEmpty }).joined(separator: " ")
  }
}
