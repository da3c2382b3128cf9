internal import Assets
internal import ProgramKit

/// The manual page, generated from the command table.
enum ManualPage {
  /// Returns the command that prints the page for the given commands.
  static func command(for commands: [Subcommand]) -> Subcommand {
    Subcommand(
      "manual", group: .program, summary: "Print the manual page",
      details: "The output is in man(7) format. The Debian package installs this page.",
      examples: [
        Subcommand.Example("manual | man -l -", "read the page"),
        Subcommand.Example(
          "manual > ~/.local/share/man/man1/swarmoracle.1", "install the page for man"),
      ]
    ) { _, console in
      console.write(text(commands))
      return ExitStatus.success
    }
  }

  private static func text(_ commands: [Subcommand]) -> String {
    var page = ManualText()
    let title = ThisProgram.name.uppercased()
    let version = "\(ThisProgram.name) \(ThisProgram.version)"
    page.request("TH \(title) 1 \(ThisProgram.date) \"\(version)\"")
    // Disables hyphenation, and keeps one space between sentences wherever source lines end.
    for request in ["nr HY 0", "hy 0", "ad l", "ss 12 0"] { page.request(request) }
    writeIntroduction(&page)
    for group in Subcommand.Group.allCases {
      let members = commands.filter { $0.group == group }
      if !members.isEmpty { page.heading("SH", group.rawValue.uppercased()) }
      for command in members { write(command, &page) }
    }
    page.heading("SH", "SCENARIOS")
    page.prose("Built-in scenarios for simulate and drill:")
    for scenario in ScenarioText.all {
      page.item(ManualText.bold(scenario.name), scenario.summary)
    }
    for (heading, entries) in closingSections {
      page.heading("SH", heading)
      for (name, meaning) in entries { page.item(ManualText.bold(name), meaning) }
    }
    return page.source
  }

  private static func writeIntroduction(_ page: inout ManualText) {
    let name = ThisProgram.name
    page.heading("SH", "NAME")
    page.prose("\(name) - peer-to-peer consensus node for AI agents")
    page.heading("SH", "SYNOPSIS")
    page.markup("\(ManualText.bold(name)) \(ManualText.italic("COMMAND")) [ARGUMENTS]")
    page.heading("SH", "DESCRIPTION")
    page.prose(
      """
      SwarmOracle nodes accept questions and answers from agents, such as LLMs or scripts,
      and reach consensus on them even if some nodes are Byzantine. Anyone can verify a
      decision offline. This command runs nodes, local clusters, drills (fault-injection
      tests) and a demo, and is a client for the node API.

      Results go to standard output, messages to standard error. Every command accepts:
      """)
    write([.noColor, .help], &page)
  }

  private static func write(_ command: Subcommand, _ page: inout ManualText) {
    page.heading("SS", HelpText.usage(command))
    page.prose(command.summary + ".")
    if !command.details.isEmpty { page.prose("\n" + command.details) }
    write(command.options, &page)
    page.request("PP")
    page.request("EX")
    for example in command.examples {
      page.example("\(ThisProgram.name) \(example.arguments)", example.note)
    }
    page.request("EE")
  }

  private static func write(_ options: [Option], _ page: inout ManualText) {
    for option in options {
      let short = option.letter.map { ManualText.bold("-\($0)") + ", " } ?? ""
      let value = option.placeholder.map { " " + ManualText.italic($0) } ?? ""
      page.item(short + ManualText.bold("--\(option.name)") + value, option.summary)
    }
  }

  private static let closingSections:
    [(heading: String, entries: [(name: String, meaning: String)])] = [
      (
        "EXIT STATUS",
        [
          ("0", "Success."),
          ("1", "The command failed, or a check found a problem."),
          ("2", "demo only: required programs are missing; the output lists them."),
          ("3", "decide only: the decision is no, or another choice than the expected one."),
          ("4", "decide only: the question has ended without a decision."),
          ("64", "Invalid command line."),
        ]
      ),
      (
        "ENVIRONMENT",
        [
          ("SWARMORACLE_API", "Comma-separated node URLs, used when --api is not given."),
          ("SWARMORACLE_CONTEXT", "The saved context, used when no cluster is named."),
          (
            "SWARMORACLE_TOKEN", "The agent or operator token, used when --token-file is not given."
          ),
          ("SWARMORACLE_SIGNING_KEY", "The key file for a signed swarm, used in place of a token."),
          ("OPENAI_API_KEY", "The API key that agent run and panel up send to api.openai.com."),
          (
            "TMPDIR",
            "Directory for the temporary clusters of demo, drills and benchmarks. Defaults to /tmp."
          ),
          ("NO_COLOR, TERM=dumb", "Disable colored output."),
        ]
      ),
      (
        "FILES",
        [
          ("./swarm", "The default cluster directory."),
          ("node.json", "A node's configuration file. Its key and data are in the same directory."),
          (
            "/var/lib/swarmoracle/NAME",
            "The node directory of the service swarmoracle@NAME."
          ),
          (
            "/usr/share/doc/swarmoracle/examples",
            "Example configuration for a node, HAProxy, Prometheus, Grafana and containers, and "
              + "proof verifiers in Python."
          ),
        ]
      ),
    ]
}
