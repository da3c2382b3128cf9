internal import Configuration
internal import ProgramKit

/// `drill restore`: everything is lost but the archives.
enum RestoreDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill restore", group: .check,
      summary: "Destroy a cluster, restore it from backups and check for data loss",
      details: """
        Starts a temporary cluster, loads it, and creates backups while clients write. It
        then kills every node and deletes its directory, including the keys. Next it
        verifies the backups, creates nodes with new keys and addresses from them (cluster
        plan --from) and starts those. Every write that was final when the last backup was
        requested must be present on all nodes, and an agent must be able to finalize an
        answer with its old token. Every node must read and recall all memories except the
        erased ones, and a backup of the restored cluster must contain them again. Exits 1
        if a check fails or recovery takes longer than --objective. Removes the cluster
        afterwards. Use a release build.
        """,
      options: [
        .value("nodes", "N", "number of nodes, at least 1; the first ten validate (default: 4)"),
        .value("megabytes", "MB", "megabytes of lanes per node (default: 20)"),
        .value("clients", "N", "how many clients load it at once (default: 16)"),
        .value(
          "objective", "S", "recovery time objective: seconds until a final write (default: 900)"),
      ] + DrillGround.options,
      examples: [
        Subcommand.Example("drill restore", "four nodes, 20 MB"),
        Subcommand.Example("drill restore --megabytes 1000", "a long run that needs 10 GB of disk"),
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
