internal import Configuration
internal import JSONText
package import ProgramKit

/// The verbs that break a cluster on purpose and look whether it kept its promises.
package enum DrillVerbs {
  /// All of them.
  package static func all(_ launcher: NodeLauncher) -> [Subcommand] {
    [
      scenario(launcher), kills(launcher), FinalityDrillVerb.verb(launcher), flipByte(launcher),
      JoinDrillVerb.verb(launcher), HistoryDrillVerb.verb(launcher), HealDrillVerb.verb(launcher),
      RestoreDrillVerb.verb(launcher), OperationsDrillVerb.verb(launcher),
    ]
  }

  private static func kills(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill kills", group: .check,
      summary: "Kill nodes under load and check that no acknowledged write is lost",
      details: """
        Starts a temporary cluster and submits answers through all nodes with
        consistency=quorum while nodes are killed (SIGKILL) and restarted, never more than a
        minority at once. One more client asks questions with consistency=local. It then
        reads every acknowledged write from every node. Exits 1 if a guarantee was violated.
        Removes the cluster afterwards.
        """,
      options: [
        .value("nodes", "N", "number of nodes, at least 3 (default: 4)"),
        .value("answers", "N", "number of answers (default: 5000)"),
        .value("kills", "K", "number of kills (default: 10)"),
        .value("clients", "N", "number of concurrent clients (default: 16)"),
        .value("seed", "S", "random seed for which nodes are killed, and when (default: 1)"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill kills", "four nodes, 5,000 answers, ten kills"),
        Subcommand.Example(
          "drill kills --nodes 5 --kills 20 --seed 7", "up to two nodes down at once"),
      ]
    ) { arguments, console in
      let plan = KillPlan(
        nodes: try arguments.integer("nodes", in: 3...ClusterFile.nodesMax, default: 4),
        answers: try arguments.integer("answers", in: 1...1_000_000, default: 5_000),
        kills: try arguments.integer("kills", in: 1...1_000, default: 10),
        clients: try arguments.integer("clients", in: 1...100, default: 16),
        seed: UInt64(try arguments.integer("seed", in: 0...Int.max, default: 1)))
      return try KillDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
