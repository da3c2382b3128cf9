internal import Configuration
internal import ProgramKit

/// `drill restore`: everything is lost but the archives.
enum RestoreDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "drill restore", group: .check,
      summary: "Remove all nodes, restore them from archives, and see that nothing final is lost",
      details: """
        Starts a cluster of its own and loads it, makes archives while clients write,
        kills every node and removes its directory, keys included. Then it checks the
        archives, makes founders of them with new keys and addresses (cluster plan
        --from) and starts these. Every write that was final when the last archive was
        asked for must be there, on all nodes alike, and an agent's old token must do to
        have an answer become final. Every node must read and recall the memories, and
        none that was erased; a backup of the restored cluster must have them again.
        Exit status 1 when that is not so, or took longer than --objective. Stops and
        removes what it made. Use a release build.
        """,
      options: [
        .value("nodes", "N", "how many nodes, from 1; the first ten validate (default: 4)"),
        .value("megabytes", "MB", "bytes of lanes that each node holds (default: 20)"),
        .value("clients", "N", "how many clients load it at once (default: 16)"),
        .value("objective", "S", "seconds from the loss to a final write (default: 900)"),
      ] + DrillGround.options,
      examples: [
        Verb.Example("drill restore", "four nodes, 20 MB"),
        Verb.Example("drill restore --megabytes 1000", "takes its time, and 10 GB of disk"),
      ]
    ) { arguments, console in
      let plan = RestoreDrillPlan(
        nodes: try arguments.integer("nodes", in: 1...ClusterFile.nodesMax, default: 4),
        megabytes: try arguments.integer("megabytes", in: 1...1_000_000, default: 20),
        clients: try arguments.integer("clients", in: 1...100, default: 16),
        objectiveSeconds: try arguments.integer("objective", in: 1...1_000_000, default: 900))
      return try RestoreDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
