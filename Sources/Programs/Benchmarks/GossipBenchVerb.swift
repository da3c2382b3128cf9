internal import Configuration
internal import ProgramKit

/// The verb that measures how soon all nodes know what one was told.
enum GossipBenchVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench gossip", group: .check, summary: "Measure how fast a write reaches every node",
      details: """
        Starts a cluster and subscribes to the events of every node. Asks a question at each
        node in turn and measures the time until the last node reports it, which a node does
        once the write is on its disk. With --vs serf, the same number of Serf agents gossip
        user events in alternating rounds. Prints JSON: latencies, CPU time, RAM, and the
        disk's fsync latency. All processes share this host's CPUs. Use a release build.
        """,
      options: [
        .value("nodes", "N", "number of nodes (default: 30)"),
        .value("events", "N", "writes per round (default: 50)"),
        .value("rate", "N", "writes per second (default: 5)"),
        .value("rounds", "N", "number of rounds (default: 3)"),
        .value("vs", "PEER", "compare with serf, from Debian's package"),
      ],
      examples: [
        Subcommand.Example("bench gossip", "thirty nodes, about a minute"),
        Subcommand.Example(
          "bench gossip --vs serf --nodes 10", "compare with Serf in the same run"),
      ]
    ) { arguments, console in
      var settings = GossipSettings()
      settings.nodeCount = try arguments.integer(
        "nodes", in: 2...ClusterFile.nodesMax, default: settings.nodeCount)
      settings.events = try arguments.integer(
        "events", in: 1...10_000, default: settings.events)
      settings.perSecond = try arguments.integer(
        "rate", in: 1...1_000, default: settings.perSecond)
      settings.rounds = try arguments.integer("rounds", in: 1...100, default: settings.rounds)
      let peer = try PeerProgram.named(arguments, of: [.serf])
      let sync = try DiskSync.measure(console)
      let bench = ClusterBench(
        nodeCount: settings.nodeCount, launcher: launcher, console: console)
      return try bench.run { [settings] cluster in
        var members: [any Gossipers] = [try OwnGossipers(cluster)]
        if peer != nil {
          let directory = Files.resolve("serf", in: cluster.directory)
          try Files.makeDirectory(directory)
          members.append(try SerfGossipers(count: settings.nodeCount, in: directory))
        }
        let figures = try GossipBench(settings: settings, members: members) {
          console.error($0)
        }.run()
        return GossipBench.report(settings, sync, members, figures)
      }
    }
  }
}
