internal import Configuration
internal import JSONText
internal import ProgramKit

/// The verbs that measure the control plane; each prints JSON.
enum ControlBenchVerbs {
  static func all(_ launcher: NodeLauncher) -> [Subcommand] {
    [KVBenchVerb.verb(launcher), detection(launcher), idle(launcher)]
  }

  private static func detection(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench detection", group: .check,
      summary: "Measure failure detection time and false positives",
      details: """
        Starts a cluster, kills one node at a time (SIGKILL) and measures how long it takes
        until all others mark it down. It then drops half of all packets on every link and
        counts how often a live node is marked down. Prints JSON.
        """,
      options: [
        .value("nodes", "N", "number of nodes (default: 20)"),
        .value("rounds", "N", "number of kills (default: 3)"),
        .value("seconds", "S", "seconds of packet loss (default: 30)"),
        .value("loss", "P", "packet loss in percent (default: 50)"),
      ],
      examples: [Subcommand.Example("bench detection", "twenty nodes, about a minute")]
    ) { arguments, console in
      var settings = DetectionBench.Settings()
      settings.nodeCount = try arguments.integer(
        "nodes", in: 3...ClusterFile.nodesMax, default: settings.nodeCount)
      settings.rounds = try arguments.integer("rounds", in: 1...100, default: settings.rounds)
      settings.lossSeconds = try arguments.integer(
        "seconds", in: 1...3_600, default: settings.lossSeconds)
      settings.lossMillionths = UInt64(
        10_000 * (try arguments.integer("loss", in: 0...100, default: 50)))
      let sync = try DiskSync.measure(console)
      let bench = ClusterBench(
        nodeCount: settings.nodeCount, launcher: launcher, console: console)
      return try bench.run { [settings] cluster in
        try DetectionBench(settings: settings, sync: sync, cluster: cluster) { console.error($0) }
          .run()
      }
    }
  }

  private static func idle(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench idle", group: .check, summary: "Measure the CPU and RAM usage of idle nodes",
      details: """
        Starts a cluster, leaves it idle and prints JSON: each node's CPU usage as a
        percentage of one CPU (median over the rounds), and the total RAM of all nodes,
        counting shared pages once.
        """,
      options: [
        .value("nodes", "N", "number of nodes (default: 10)"),
        .value("seconds", "S", "seconds per round (default: 10)"),
        .value("rounds", "N", "number of rounds (default: 3)"),
      ],
      examples: [Subcommand.Example("bench idle", "ten nodes, three rounds of ten seconds")]
    ) { arguments, console in
      let nodes = try arguments.integer("nodes", in: 1...ClusterFile.nodesMax, default: 10)
      let seconds = try arguments.integer("seconds", in: 1...3_600, default: 10)
      let rounds = try arguments.integer("rounds", in: 1...100, default: 3)
      let sync = try DiskSync.measure(console)
      let bench = ClusterBench(nodeCount: nodes, launcher: launcher, console: console)
      return try bench.run { cluster in
        try IdleBench(seconds: seconds, rounds: rounds, sync: sync, cluster: cluster).run()
      }
    }
  }
}
