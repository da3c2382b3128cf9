internal import Platform
internal import Configuration
package import ProgramKit

/// `demo`: a cluster, agents, a fault and a report, with one command.
package enum DemoCommand {
  /// Returns the subcommand.
  package static func command(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "demo", group: .start, summary: "Run four nodes and five agents, and kill a node midway",
      details: """
        Starts four nodes in a temporary directory. Five language detectors act as agents
        and identify the language of fragments from this host's translations. Midway, one
        node is killed with SIGKILL and restarted. Later it is cut off: by default it refuses
        a write, and with consistency=local it accepts one. At the end, every acknowledged
        answer is read back from every node. The nodes then stop, unless you pass --keep.
        With --spelling, --dictionary or --allow-missing, nine spelling checkers correct
        misspellings from codespell's dictionary instead.
        Exits with 1 if a check fails, and with 2 if packages are missing.
        """,
      options: [
        .value("questions", "N", "ask N questions, up to 2000 (default: 200; spelling: 100)"),
        .value("seed", "S", "random seed for the questions (default: 1)"),
        .value("json", "FILE", "also write the results to FILE"),
        .flag("keep", "leave the cluster running, to explore it in the web UI"),
        .value("replay", "RUNS", "compute RUNS runs without nodes, with consecutive seeds from S"),
        .flag("spelling", "ask spelling checkers about misspellings"),
        .flag("allow-missing", "run with as few as three of the nine checkers"),
        .value("dictionary", "FILE", "read misspellings from FILE, one wrong->right per line"),
      ],
      examples: [
        Subcommand.Example("demo", "about a minute on two cores"),
        Subcommand.Example("demo --keep", "then open the web UI"),
        Subcommand.Example(
          "demo --questions 300 --seed 7 --json demo.json", "more questions, as JSON"),
        Subcommand.Example("demo --replay 20", "how often the swarm beats its best agent"),
      ]
    ) { try DemoInvocation(settings: settings($0), launcher: launcher, console: $1).run() }
  }

  private static func settings(_ arguments: ArgumentList) throws -> DemoSettings {
    var settings = DemoSettings()
    settings.asksSpelling = ["spelling", "dictionary", "allow-missing"].contains(
      where: arguments.has)
    settings.questionCount = try arguments.integer(
      "questions", in: 1...2_000, default: settings.asksSpelling ? 100 : 200)
    settings.seed = UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1))
    if arguments.has("replay") {
      settings.replayCount = try arguments.integer("replay", in: 1...1_000, default: 1)
    }
    settings.jsonPath = try arguments.value("json").map { try Files.absolute($0) }
    settings.keepsCluster = arguments.has("keep")
    settings.allowsMissing = arguments.has("allow-missing")
    settings.dictionaryPath = arguments.value("dictionary") ?? MisspellingDictionary.path
    return settings
  }
}
