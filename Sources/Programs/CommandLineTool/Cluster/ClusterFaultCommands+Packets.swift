internal import Configuration
internal import Primitives
internal import ProgramKit
internal import ScenarioKit

/// The commands that inject network faults between nodes.
extension ClusterFaultCommands {
  /// The time that nodes have to detect a connectivity change.
  private static let detectionTimeoutMilliseconds = 60_000

  static func partition(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster partition", group: .cluster,
      summary: "Partition the network between groups of nodes", usage: "GROUPS",
      details: """
        GROUPS lists nodes, with commas within a group and slashes between groups. A
        node in no group can reach all nodes. Faults from partition and slow accumulate
        until cluster heal. A node that starts later does not apply them, but its peers
        still do.
        """,
      options: [
        ClusterCommands.directoryOption,
        .flag("wait", "wait until every node has detected the partition and its leader"),
      ], positionalMax: 1,
      examples: [
        Subcommand.Example("cluster partition 1,2/3,4,5", "split five nodes into two and three"),
        Subcommand.Example(
          "cluster partition 1/2,3,4 --wait", "isolate node 1 and wait until it notices"),
      ]
    ) { arguments, console in
      let text = try arguments.argument(0, "GROUPS")
      let cluster = try open(arguments, launcher)
      let groups = try groups(text, count: cluster.indices.upperBound) {
        try cluster.node(named: $0).index
      }
      var links = LinkFaults(nodeCount: cluster.indices.upperBound, network: nil)
      links.partition(groups)
      try add(links, to: cluster, console)
      guard arguments.has("wait") else { return ExitStatus.success }
      return try wait(for: cluster, console) { views in
        views.filter { !ControlView.hasDetectedPartition(on: $0, in: groups, views) }.map(\.index)
      }
    }
  }

  static func slow(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster slow", group: .cluster,
      summary: "Add latency and packet loss to one node, or to all nodes", usage: "[NODE]",
      details: """
        Delays every packet that NODE sends, and drops packets in both directions at
        random. With --all, this applies between every pair of nodes, which simulates a WAN.
        Faults from partition and slow on other nodes remain until cluster heal.
        """,
      options: [
        ClusterCommands.directoryOption, .flag("all", "apply to all nodes instead of NODE"),
        .value("delay", "TIME", "added delay, such as 50ms (default: none)"),
        .value("loss", "SHARE", "packet loss, such as 5% (default: none)"),
      ], positionalMax: 1,
      examples: [
        Subcommand.Example("cluster slow 2 --delay 50ms --loss 5%", "one distant node"),
        Subcommand.Example("cluster slow --all --delay 40ms --loss 1%", "hosts on two continents"),
      ]
    ) { arguments, console in
      let delay = try arguments.value("delay").map { try duration($0, "--delay") }
      let loss = try arguments.value("loss").map { try fraction($0, "--loss") }
      guard delay != nil || loss != nil else { throw UsageError("pass --delay, --loss or both") }
      guard arguments.has("all") != (arguments.positional.first != nil) else {
        throw UsageError("pass either a NODE or --all")
      }
      let cluster = try open(arguments, launcher)
      let links = LinkFaults.slow(
        try arguments.positional.first.map { try cluster.node(named: $0).index - 1 },
        of: cluster.indices.upperBound,
        delay: delay ?? .zero, lossMillionths: loss ?? 0)
      try add(links, to: cluster, console)
      return ExitStatus.success
    }
  }

  static func heal(_ launcher: NodeLauncher) -> Subcommand {
    Subcommand(
      "cluster heal", group: .cluster,
      summary: "Remove all partitions, added latency and packet loss",
      options: [
        ClusterCommands.directoryOption,
        .flag("wait", "wait until all nodes see each other and the same leader"),
      ],
      examples: [
        Subcommand.Example("cluster heal", "restore full connectivity"),
        Subcommand.Example("cluster heal --wait", "also wait until every node has noticed"),
      ]
    ) { arguments, console in
      let cluster = try open(arguments, launcher)
      let running = cluster.running
      var failures: [String] = []
      for index in running {
        do { try AdminRequests.send(AdminRequests.heal, to: try cluster.node(index)) } catch {
          failures.append("\(error)")
        }
      }
      console.line("faults cleared on \(running.count - failures.count) nodes")
      guard failures.isEmpty else { throw WorkFailure(failures.joined(separator: "; ")) }
      guard arguments.has("wait") else { return ExitStatus.success }
      return try wait(for: cluster, console) { views in
        let all = views.map { (id: $0.id, view: Optional($0.view)) }
        return ControlView.agree(all) || ControlView.areConnectedMinority(all)
          ? [] : views.map(\.index)
      }
    }
  }

  /// Adds link faults on the running nodes, on top of existing ones.
  private static func add(
    _ links: LinkFaults, to cluster: LocalCluster, _ console: Console
  ) throws {
    let ids = cluster.file.nodes.map(\.id)
    let running = cluster.running
    for index in running {
      let nodeLinks = links.links(of: index - 1)
      if nodeLinks.isEmpty { continue }
      let line = AdminRequests.faults(nodeLinks, ids: ids, seed: UInt64(index), isAddition: true)
      try AdminRequests.send(line, to: try cluster.node(index))
    }
    console.line("faults applied to \(running.count) nodes")
    let stopped = cluster.indices.filter { !running.contains($0) }
    if !stopped.isEmpty {
      console.error(
        "skipped nodes that are not running: \(stopped.map { "\($0)" }.joined(separator: ", "))")
    }
  }

  /// Polls the running nodes until `missing` returns none of them.
  private static func wait(
    for cluster: LocalCluster, _ console: Console,
    until missing: ([(index: Int, id: String, view: ControlView)]) -> [Int]
  ) throws -> Int32 {
    var backoff = Backoff(milliseconds: detectionTimeoutMilliseconds)
    // A removed node may still run, but has no peers.
    let report = try ClusterReport(querying: cluster)
    while true {
      let running = cluster.running.filter { !report.isRemoved(report.nodes[$0 - 1]) }
      let views = try running.compactMap { index in
        let node = try cluster.node(index)
        return try ControlView.poll(
          cluster.credentials.client(polling: node.api, milliseconds: 500)
        )
        .map { (index: index, id: node.id, view: $0) }
      }
      let pendingNodes =
        missing(views) + running.filter { index in !views.contains { $0.index == index } }
      guard let first = pendingNodes.first else { return ExitStatus.success }
      guard backoff.wait() else {
        console.error(
          "node-\(first) has not detected the change after "
            + "\(detectionTimeoutMilliseconds / 1_000) s"
        )
        return ExitStatus.failure
      }
    }
  }
}
