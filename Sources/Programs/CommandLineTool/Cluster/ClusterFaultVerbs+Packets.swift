internal import Configuration
internal import Primitives
internal import ProgramKit
internal import ScenarioKit
internal import Simulator

/// The verbs that disturb the packets between nodes.
extension ClusterFaultVerbs {
  /// How long nodes have to see what has become of the cluster, in milliseconds.
  private static let viewMilliseconds = 60_000

  static func partition(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "cluster partition", group: .cluster,
      summary: "Let nodes of different groups not reach each other", usage: "GROUPS",
      details: """
        GROUPS are numbers with commas inside a group and slashes between groups; a
        node in no group reaches everybody. Adds to what partition and slow have set,
        until cluster heal. A node that is started later knows nothing of it; the other
        ends of its links do.
        """,
      options: [
        ClusterVerbs.directoryOption,
        .flag("wait", "return when every node knows whom it reaches and who leads there"),
      ], positionalMax: 1,
      examples: [
        Verb.Example("cluster partition 1,2/3,4,5", "two against three"),
        Verb.Example("cluster partition 1/2,3,4 --wait", "until node 1 knows that it is alone"),
      ]
    ) { arguments, console in
      let text = try arguments.argument(0, "the GROUPS")
      let cluster = try open(arguments, launcher)
      let groups = try groups(text, count: cluster.indices.upperBound)
      var links = LinkFaults(nodeCount: cluster.indices.upperBound, network: nil)
      links.partition(groups)
      try add(links, to: cluster, console)
      guard arguments.has("wait") else { return ExitStatus.success }
      return try wait(for: cluster, console) { views in
        views.filter { !ControlView.knows(whomItReaches: $0, in: groups, views) }.map(\.index)
      }
    }
  }

  static func slow(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "cluster slow", group: .cluster,
      summary: "Delay and lose the packets of node I, or of all nodes", usage: "[I]",
      details: """
        Every packet that leaves node I is delayed, and packets of both ways are lost by
        chance. With --all every packet between any two nodes is: hosts that are far
        apart. Adds to what partition and slow have set for other nodes, until cluster
        heal.
        """,
      options: [
        ClusterVerbs.directoryOption, .flag("all", "every node, in place of I"),
        .value("delay", "TIME", "delay packets by this, such as 50ms (default: none)"),
        .value("loss", "SHARE", "lose this share of packets, such as 5% (default: none)"),
      ], positionalMax: 1,
      examples: [
        Verb.Example("cluster slow 2 --delay 50ms --loss 5%", "a node far away"),
        Verb.Example("cluster slow --all --delay 40ms --loss 1%", "hosts on two continents"),
      ]
    ) { arguments, console in
      let delay = try arguments.value("delay").map { try span($0, "--delay") }
      let loss = try arguments.value("loss").map { try share($0, "--loss") }
      guard delay != nil || loss != nil else { throw UsageError("give --delay, --loss or both") }
      guard arguments.has("all") != (arguments.positional.first != nil) else {
        throw UsageError("give the node's number I or --all")
      }
      let index = try arguments.positional.first.map {
        try ArgumentList.integer($0, "I", in: 1...ClusterFile.nodesMax)
      }
      let cluster = try open(arguments, launcher)
      let links = LinkFaults.slow(
        try index.map { try cluster.node($0).index - 1 }, of: cluster.indices.upperBound,
        delay: delay ?? .zero, lossMillionths: loss ?? 0)
      try add(links, to: cluster, console)
      return ExitStatus.success
    }
  }

  static func heal(_ launcher: NodeLauncher) -> Verb {
    Verb(
      "cluster heal", group: .cluster, summary: "End what partition and slow have set",
      options: [
        ClusterVerbs.directoryOption,
        .flag("wait", "return when all nodes see one leader and each other"),
      ],
      examples: [
        Verb.Example("cluster heal", "everybody reaches everybody"),
        Verb.Example("cluster heal --wait", "and everybody knows"),
      ]
    ) { arguments, console in
      let cluster = try open(arguments, launcher)
      let running = cluster.running
      for index in running { try NodeOrders.send(NodeOrders.heal, to: try cluster.node(index)) }
      console.line("\(running.count) nodes do as told")
      guard arguments.has("wait") else { return ExitStatus.success }
      return try wait(for: cluster, console) { views in
        let all = views.map { (id: $0.id, view: Optional($0.view)) }
        return ControlView.agree(all) ? [] : views.map(\.index)
      }
    }
  }

  /// Tells the nodes what comes to stand between them and others, beside what does already.
  private static func add(
    _ links: LinkFaults, to cluster: LocalCluster, _ console: Console
  ) throws {
    let ids = cluster.file.nodes.map(\.id)
    let running = cluster.running
    for index in running {
      let own = links.links(of: index - 1)
      if own.isEmpty { continue }
      let line = NodeOrders.faults(own, ids: ids, seed: UInt64(index), isAddition: true)
      try NodeOrders.send(line, to: try cluster.node(index))
    }
    console.line("\(running.count) nodes do as told")
    let silent = cluster.indices.filter { !running.contains($0) }
    if !silent.isEmpty {
      console.error(
        "not running and so not told: \(silent.map { "\($0)" }.joined(separator: ", "))")
    }
  }

  /// Asks the nodes that run until `missing` names none of them any more.
  private static func wait(
    for cluster: LocalCluster, _ console: Console,
    until missing: ([(index: Int, id: String, view: ControlView)]) -> [Int]
  ) throws -> Int32 {
    var patience = Patience(milliseconds: viewMilliseconds)
    while true {
      let running = cluster.running
      let views = try running.compactMap { index in
        let node = try cluster.node(index)
        return ControlView(
          asking: cluster.credentials.client(lookingAt: node.api, milliseconds: 500)
        )
        .map { (index: index, id: node.id, view: $0) }
      }
      let waiting =
        missing(views) + running.filter { index in !views.contains { $0.index == index } }
      guard let first = waiting.first else { return ExitStatus.success }
      guard patience.pause() else {
        console.error("node \(first) does not know after \(viewMilliseconds / 1_000) s")
        return ExitStatus.failure
      }
    }
  }
}
