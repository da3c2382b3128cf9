internal import Configuration
internal import ProgramKit
internal import Telemetry

/// The commands for a multi-node cluster on this host.
enum ClusterCommands {
  static let directoryOption = ClusterTarget.directoryOption

  static func all(_ launcher: NodeLauncher) -> [Subcommand] {
    [
      up(launcher), status, ClusterLogs.command(launcher), kill(launcher), stop(launcher),
      start(launcher), down(launcher),
    ] + ClusterFaultCommands.all(launcher) + LeaderCommands.all
  }

  private static func up(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster up", group: .cluster, summary: "Start a cluster of N nodes on this host",
      usage: "[N]",
      details: """
        Creates keys, the genesis document, an operator token and one directory per node, or
        restarts the cluster that already exists in the directory. N defaults to 4. Runs
        until Ctrl-C; with --detach, returns once every node is ready. A node that is not
        ready after 30 s is stopped while the others keep running, and --detach then exits
        1. Removed nodes stay down. In a new cluster, the first ten nodes are BFT
        validators. With --from, it is as protected as the lost one, and N defaults to the
        number of its validators, if that is greater.
        """,
      options: [
        directoryOption,
        .value("base-port", "P", "node i uses port P+i (default: any free ports)"),
        .flag("detach", "run in the background; return once the nodes are ready"),
        .flag("environments", "also create one swarm for each of the five environments"),
        .value(
          "log-level", "LEVEL", choices: LogLevel.allCases.map(\.name),
          "log level of a new cluster: debug, info, warning or error"),
        .flag("encrypt", "encrypt a new cluster's nodes, with the key DIR/master.key"),
        .value("master-key", "FILE", "encrypt with this key instead; generated if missing"),
        .flag("insecure", "with --from, do not keep the lost cluster's TLS and closed access"),
      ] + ArchivedState.options, positionalMax: 1,
      examples: [
        Subcommand.Example("cluster up 4", "run four nodes in ./swarm until Ctrl-C"),
        Subcommand.Example(
          "cluster up 3 --dir /tmp/c --base-port 8000 --detach",
          "in the background, with APIs on ports 8001 to 8003"),
      ]
    ) { try ClusterUp($0, $1, launcher, size: $0.positional.first).run() }
  }

  private static var status: Subcommand {
    Subcommand(
      "cluster status", group: .cluster,
      summary: "Show each node's role, health and replication lag",
      details: """
        ROLE and TERM are the node's Raft role and term. MEMBER is its state as seen by
        another node, the leader if possible: alive, suspect, down, left or removed;
        PARTITIONED means that it cannot reach a majority. LAG counts the bundles (batches
        of writes) that it lacks. ROOT and ROWS are digests of its logs and tables. Health
        conditions and their remedies follow the table, and a note for each region whose loss
        would stop a consistency level. Exits with 1 if a member does not respond or the
        digests differ.
        """,
      options: [
        directoryOption, .output, .flag("watch", letter: "w", "refresh every second"),
        APIOptions.api,
        APIOptions.tokenFile, APIOptions.caFile,
      ],
      examples: [
        Subcommand.Example("cluster status", "once"),
        Subcommand.Example("cluster status --watch", "until Ctrl-C"),
        Subcommand.Example(
          "cluster status --api 192.0.2.1:8001 -o json", "a remote cluster, as JSON"),
      ]
    ) { try ClusterStatus($0, $1).run() }
  }

  private static func kill(_ launcher: NodeLauncher) -> Subcommand {
    nodeCommand(
      "cluster kill", "Kill a node (SIGKILL)", "cluster kill node-2",
      "simulate a crash", launcher
    ) { cluster, index, console in
      let wasRunning = try cluster.kill(index)
      console.line(wasRunning ? "node-\(index) killed" : "node-\(index) was not running")
    }
  }

  private static func stop(_ launcher: NodeLauncher) -> Subcommand {
    nodeCommand(
      "cluster stop", "Stop a node gracefully (SIGTERM)", "cluster stop node-2",
      "before maintenance", launcher
    ) { cluster, index, console in
      let wasRunning = try cluster.process(index).isAlive
      let killed = try cluster.stop([index])
      let text = killed.isEmpty ? "stopped" : "did not stop within 10 s and was killed"
      console.line("node-\(index) \(wasRunning ? text : "was not running")")
    }
  }

  private static func start(_ launcher: NodeLauncher) -> Subcommand {
    nodeCommand(
      "cluster start", "Restart a node with the same ports and data", "cluster start node-2",
      "after cluster kill 2", launcher
    ) { cluster, index, console in
      BackupSecrets.keepSpare(ifScheduledIn: cluster, console)
      let started = try cluster.start([index])
      guard !started.isEmpty else {
        console.line("node-\(index) is already running")
        return
      }
      try cluster.waitUntilReady([index])
      let node = try cluster.node(index)
      console.line("node-\(index) is ready: process \(node.pid), \(node.api)")
    }
  }

  private static func down(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster down", group: .cluster, summary: "Stop all nodes and keep their data",
      details: "Nodes that have not stopped after 10 s are killed.", options: [directoryOption],
      examples: [Subcommand.Example("cluster down", "stop the cluster in ./swarm")]
    ) { arguments, console in
      let directory = arguments.value("dir") ?? LocalCluster.defaultDirectory
      var cluster = try LocalCluster(opening: directory, launcher: launcher)
      let lock = try ClusterLock(directory)
      defer { withExtendedLifetime(lock) {} }
      cluster = try LocalCluster(opening: directory, launcher: launcher)
      let running = cluster.running
      for index in try cluster.stop(running) {
        console.error("node-\(index) did not stop within 10 s and was killed")
      }
      console.line(
        "\(running.count) \(running.count == 1 ? "node stopped; its" : "nodes stopped; their")"
          + " data is in \(cluster.directory)"
      )
      return ExitStatus.success
    }
  }

  /// Builds a command that acts on one node.
  private static func nodeCommand(
    _ name: String, _ summary: String, _ example: String, _ note: String,
    _ launcher: NodeLauncher,
    _ action: @escaping @Sendable (inout LocalCluster, Int, Console) throws -> Void
  ) -> Subcommand {
    Subcommand(
      name, group: .cluster, summary: summary, usage: "NODE", options: [directoryOption],
      positionalMax: 1, examples: [Subcommand.Example(example, note)]
    ) { arguments, console in
      let text = try arguments.argument(0, "NODE")
      let directory = arguments.value("dir") ?? LocalCluster.defaultDirectory
      // Without a cluster there is no directory to put a lock in.
      try LocalCluster.nodeNumber(text)
      let index = try LocalCluster(opening: directory, launcher: launcher).node(named: text).index
      let lock = try ClusterLock(directory)
      defer { withExtendedLifetime(lock) {} }
      var cluster = try LocalCluster(opening: directory, launcher: launcher)
      try action(&cluster, index, console)
      return ExitStatus.success
    }
  }
}
