internal import Configuration
internal import ProgramKit

/// `drill history`: nodes delete old bundles, and one comes back that missed them.
enum HistoryDrillVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "drill history", group: .check,
      summary: "Check that a node rejoins after missing deleted history",
      details: """
        Starts a temporary cluster with a retention of a few seconds. Clients ask questions
        with consistency=final until every node has deleted old bundles. Then a node is
        killed (SIGKILL) and stays down until the others have deleted the bundles that it
        missed, so it must rejoin from a snapshot. At the end, every node must have executed
        the same blocks to the same root and return every acknowledged write, including
        those whose bundles were deleted. Exits 1 if a guarantee was violated. Removes the
        cluster afterwards.
        """,
      options: [
        .value("nodes", "N", "number of nodes, at least 4; the first ten validate (default: 4)"),
        .value("clients", "N", "number of concurrent clients (default: 8)"),
        .value("history", "S", "retention of final history (default: 3)"),
        .value("absence", "S", "extra retention of history that a node is missing (default: 5)"),
      ] + DrillGround.options,
      examples: [Subcommand.Example("drill history", "four nodes, about twenty seconds")]
    ) { arguments, console in
      let plan = HistoryDrillPlan(
        nodes: try arguments.integer("nodes", in: 4...ClusterFile.nodesMax, default: 4),
        clients: try arguments.integer("clients", in: 1...100, default: 8),
        historySeconds: try arguments.integer("history", in: 1...3_600, default: 3),
        absenceSeconds: try arguments.integer("absence", in: 1...3_600, default: 5))
      return try HistoryDrill(plan: plan).conclude(arguments, launcher, console)
    }
  }
}
