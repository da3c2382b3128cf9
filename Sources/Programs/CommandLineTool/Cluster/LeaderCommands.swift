internal import Configuration
internal import JSONText
internal import ProgramKit

/// The commands that show and transfer Raft leadership.
enum LeaderCommands {
  static let all = [leader, transfer]

  private static let leader = Subcommand(
    "cluster leader", group: .cluster, summary: "Show the Raft leader",
    details: "Exits 1 if there is no leader.", options: ControlTarget.options,
    examples: [Subcommand.Example("cluster leader", "print its number, term and id")]
  ) { arguments, console in
    try show(ReportSource(arguments).query(), withID: true, arguments, console)
  }

  private static let transfer = Subcommand(
    "cluster transfer", group: .cluster,
    summary: "Transfer Raft leadership, optionally to a given node", usage: "[NODE]",
    details: "Returns once another node is the leader. Exits 1 if that takes more than 5 s.",
    options: ControlTarget.options, positionalMax: 1,
    examples: [
      Subcommand.Example("cluster transfer", "to the best candidate"),
      Subcommand.Example("cluster transfer 3", "to node 3"),
    ]
  ) { arguments, console in
    let source = try ReportSource(arguments)
    var report = try source.query()
    let target = try arguments.positional.first.map { try id(of: $0, in: report) }
    guard let old = report.leader, old.node.id != target else {
      return try show(report, withID: false, arguments, console)
    }
    if !old.node.dir.isEmpty, AdminRequests.isRunning(old.node.dir) {
      try AdminRequests.send(AdminRequests.transfer(to: target), to: old.node)
    } else {
      _ = try source.credentials.client([old.node.api]).post(
        "/v1/control/transfer", target.map { ["node": .string($0)] } ?? [:])
    }
    var backoff = Backoff(milliseconds: 5_000)
    func hasTransferred(_ report: ClusterReport) -> Bool {
      guard let leader = report.leader?.node.id, leader != old.node.id else { return false }
      return target == nil || leader == target
    }
    while !hasTransferred(report) {
      guard backoff.wait() else { throw WorkFailure("\(old.name) did not transfer leadership") }
      report = try source.query(after: report)
    }
    return try show(report, withID: false, arguments, console)
  }

  private static func id(of text: String, in report: ClusterReport) throws -> String {
    let index = try LocalCluster.nodeNumber(text)
    if let entry = report.nodes.first(where: { number(of: $0) == index }) { return entry.node.id }
    guard index == nil else {
      throw UsageError("node \(text) does not exist: this cluster has \(report.nodes.count)")
    }
    return try NodeNames(report.nodes.map { .init(id: $0.node.id, name: $0.name) }).id(of: text)
  }

  /// A node that has joined is known by the number in its name, not by its row.
  private static func number(of entry: ClusterReport.Node) -> Int {
    (entry.node.dir.isEmpty ? Int(entry.name.trimmingPrefix("node-")) : nil) ?? entry.node.index
  }

  private static func show(
    _ report: ClusterReport, withID: Bool, _ arguments: ArgumentList, _ console: Console
  ) throws -> Int32 {
    if let refusal = report.refusal { throw refusal }
    guard let leader = report.leader else {
      console.error("no leader")
      return ExitStatus.failure
    }
    // Scripts parse the number from this line.
    console.write(
      arguments,
      [
        "node": .string(leader.node.id), "name": .string(leader.name),
        "api": .string(leader.node.api), "term": .number(leader.term),
      ],
      "node \(number(of: leader)) leads in term \(leader.term ?? 0)"
        + "\(withID ? ": \(leader.node.id)" : "")\n"
    )
    return ExitStatus.success
  }
}
