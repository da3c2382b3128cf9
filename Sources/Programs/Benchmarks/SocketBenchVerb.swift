internal import ProgramKit

/// The verb that measures WebSockets.
enum SocketBenchVerb {
  static func verb(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "bench sockets", group: .check,
      summary: "Measure event delivery to many WebSockets on one node",
      details: """
        Starts a node and opens WebSockets to it from one thread. Prints JSON: write latency
        with and without the sockets, RAM per socket, and event delivery latency to a topic
        with 100 subscribers, to all subscribers, and to the rest while some have stopped
        reading. Clients and node share this host's CPUs. Use a release build.
        """,
      options: [
        .value("sockets", "N", "number of sockets (default: 10000)"),
        .value("slow", "N", "sockets that stop reading in the last phase (default: 1000)"),
        .value("rounds", "N", "repetitions of each measurement (default: 20)"),
      ],
      examples: [
        Subcommand.Example("bench sockets", "about a minute"),
        Subcommand.Example("bench sockets --sockets 1000 --slow 100", "a quick run"),
      ]
    ) { arguments, console in
      let count = try arguments.integer(
        "sockets", in: SocketBench.roomCount...16_384, default: 10_000)
      let slow = try arguments.integer("slow", in: 0...count - 1, default: min(1_000, count / 2))
      let rounds = try arguments.integer("rounds", in: 1...1_000, default: 20)
      let sync = try DiskSync.measure(console)
      let bench = ClusterBench(nodeCount: 1, launcher: launcher, console: console)
      return try bench.run { cluster in
        try SocketBench(
          count: count, slowCount: slow, rounds: rounds, sync: sync, cluster: cluster
        ) {
          console.error($0)
        }.run()
      }
    }
  }
}
