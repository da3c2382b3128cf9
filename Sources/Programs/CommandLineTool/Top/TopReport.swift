package import JSONText
package import ProgramKit

/// The output of `top`: the latest sample of a cluster, and rates since the oldest.
package struct TopReport {
  private let latest: ClusterSample
  private let members: [TopMember]
  private let progress: [NodeProgress]

  /// Compares one or more samples, oldest first.
  package init(_ samples: [ClusterSample]) {
    guard let latest = samples.last else { preconditionFailure("a report without a sample") }
    self.latest = latest
    let progress = latest.nodes.compactMap { sample in
      // A restart resets the counters, so only samples of the same process are compared.
      samples.dropLast().lazy.compactMap { olderSample in
        olderSample.nodes.first {
          $0.node == sample.node && $0.status["startedAt"] == sample.status["startedAt"]
        }
      }.first.map { NodeProgress(latest: sample, baseline: $0) }
    }
    self.progress = progress
    members = latest.members.filter { !$0.isRemoved }.map { member in
      let node = member.id
      let sample = latest.nodes.first { $0.node == node }
      let state = ScreenText.sanitized(member.state)
      let followerRole = member.votes ? "voter" : "learner"
      return TopMember(
        node: node, name: ScreenText.sanitized(member.name), address: member.apiAddress,
        state: state == "alive" && !member.isReachable ? "cut off" : state,
        role: member.isLeader ? "leader" : followerRole,
        lag: TopReport.lag(node, latest), sample: sample,
        progress: progress.first { $0.latest.node == node })
    }
    .sorted { NodeNames.precedes($0.name, $1.name) }
  }

  /// Returns a node's lag as reported by the observer, or the observer's lag as reported by the
  /// other nodes.
  private static func lag(_ node: String, _ latest: ClusterSample) -> Int64? {
    let observers =
      node == latest.observer.node ? latest.nodes.filter { $0.node != node } : [latest.observer]
    return observers.compactMap { sample in
      sample.status["peers"]?.array?.first { $0["node"]?.string == node }?["behindBundles"]?.integer
    }.min()
  }

  // MARK: Statistics

  private func sum(_ read: (NodeProgress) -> Double?) -> Double? {
    let values = progress.compactMap(read)
    return values.isEmpty ? nil : values.reduce(0, +)
  }

  private func milliseconds(_ quantile: Double) -> Double? {
    progress.reduce(into: LatencyBuckets()) { $0.add($1.latencies) }.quantile(quantile)
      .map { $0 * 1_000 }
  }

  private func maximum(_ name: String) -> Int64? {
    latest.nodes.compactMap { $0.metrics[name] }.max().flatMap { Int64(exactly: $0) }
  }

  private func total(_ name: String) -> Int64? {
    let values = latest.nodes.compactMap { $0.metrics[name] }
    return values.isEmpty ? nil : Int64(exactly: values.reduce(0, +))
  }

  private var leader: String? {
    guard let leader = latest.observer.status["control"]?["leader"]?.string else { return nil }
    return members.first { $0.node == leader }?.name ?? String(leader.prefix(8))
  }

  /// The summary fields, one array per line.
  private static let summaryFields: [[ReportField<TopReport>]] = [
    [
      ReportField("leader", "leader #") { .text($0.leader, none: "unknown") },
      ReportField("term", " in term #") {
        .number($0.latest.observer.status["control"]?["term"]?.integer)
      },
      ReportField("votersReachable", ", #") {
        .number($0.latest.observer.status["votersReachable"]?.integer)
      },
      ReportField("voters", " of # voters reachable") {
        .number($0.latest.observer.status["voters"]?.integer)
      },
    ],
    [
      ReportField("finalHeight", "final height #") {
        .number($0.maximum("swarmoracle_finality_height"))
      },
      ReportField("blocksPerSecond", ", # blocks/s") { report in
        .decimal(
          report.progress.compactMap { $0.rate("swarmoracle_finality_blocks_total") }.max(), 1)
      },
      ReportField("secondsToFinality", ", time to finality # s") { report in
        let delays = report.progress.reduce(into: LatencyBuckets()) { $0.add($1.finalityLatencies) }
        return .decimal(delays.quantile(0.5), 2)
      },
    ],
    [
      ReportField("requestsPerSecond", "# requests/s") { .decimal($0.sum(\.requests), 0) },
      ReportField("writesPerSecond", ", # writes/s") { .decimal($0.sum(\.writes), 0) },
      ReportField("p50Milliseconds", ", p50 # ms") { .decimal($0.milliseconds(0.5), 1) },
      ReportField("p99Milliseconds", ", p99 # ms") { .decimal($0.milliseconds(0.99), 1) },
    ],
    [
      ReportField("openQuestions", "# open questions from the last hour") { report in
        let list = report.latest.questions
        guard let count = list?["questions"]?.array?.count else { return .text(nil) }
        return ReportValue(.number(count), list?["next"]?.string == nil ? "\(count)" : "\(count)+")
      },
      ReportField("activeAgents", ", # active agents") { .number($0.total("active_agents_total")) },
      ReportField("sockets", ", # WebSockets") { .number($0.total("swarmoracle_sockets")) },
    ],
  ]

  /// The distinct health conditions, each with the affected nodes.
  private var conditions: [String] {
    var groups: [(text: String, nodes: [String])] = []
    for sample in latest.nodes {
      let name = members.first { $0.node == sample.node }?.name ?? String(sample.node.prefix(8))
      for condition in sample.status["troubles"]?.array ?? [] {
        let fields = ["name", "reason", "remedy"].map { condition[$0]?.string ?? "" }
        let text = ScreenText.sanitized("\(fields[0]): \(fields[1]); \(fields[2])")
        if let index = groups.firstIndex(where: { $0.text == text }) {
          groups[index].nodes.append(name)
        } else {
          groups.append((text, [name]))
        }
      }
    }
    return groups.map { "\($0.nodes.joined(separator: ", ")): \($0.text)" }
  }

  private var protection: [ProtectionView] { latest.protection }

  /// A short summary of the cluster's health.
  private var verdict: (text: String, color: Console.Color) {
    let unreachable = members.filter { !$0.isAlive }
    if latest.observer.status["ready"] == .bool(false) { return ("a node is not ready", .red) }
    if leader == nil { return ("no Raft leader", .red) }
    if let first = unreachable.first {
      let count = unreachable.count
      return (count == 1 ? "\(first.name) is unreachable" : "\(count) nodes are unreachable", .red)
    }
    let count = conditions.count
    if count == 0, let swarm = protection.first(where: { !$0.problems.isEmpty }) {
      return ("\(swarm.name) is at risk", .red)
    }
    return count == 0
      ? ("healthy", .green) : ("\(count) health condition\(count == 1 ? "" : "s")", .yellow)
  }

  // MARK: Output

  package var json: JSONValue {
    .object(
      [JSONMember(key: "verdict", value: .string(verdict.text))]
        + TopReport.summaryFields.flatMap { $0.members(of: self) } + [
          JSONMember(key: "nodes", value: .array(members.map { TopMember.columns.json(of: $0) })),
          JSONMember(key: "troubles", value: .strings(conditions)),
          JSONMember(key: "protection", value: .array(protection.map(\.json))),
        ])
  }

  /// Renders the report for a screen size. If not all nodes fit, the unreachable ones come first.
  package func lines(_ console: Console, columns: Int = .max, rows: Int = .max) -> [String] {
    let time = (latest.observer.status["now"]?.string ?? "").dropFirst(11).prefix(8)
    let name = members.first { $0.node == latest.observer.node }?.name ?? latest.observer.endpoint
    let verdict = verdict
    var lines = [
      console.colored(verdict.text, verdict.color)
        + "  (\(ScreenText.sanitized(String(time))) UTC, as seen by \(name))"
    ]
    lines += TopReport.summaryFields.map { $0.prose(of: self) } + [""]
    let conditions = (conditions + protection.findings).flatMap {
      ScreenText.wrapped($0, to: columns)
    }
    // Reserves rows for the table header and the count of omitted nodes.
    let tableRows =
      rows == .max ? rows : max(1, rows - lines.count - 2 - min(conditions.count + 1, 8))
    var sortedMembers = members
    if sortedMembers.count > tableRows {
      sortedMembers = sortedMembers.filter { !$0.isAlive } + sortedMembers.filter(\.isAlive)
    }
    let table = TopMember.columns.table(of: Array(sortedMembers.prefix(tableRows))).text(console)
    lines += table.split(separator: "\n").map(String.init)
    if sortedMembers.count > tableRows {
      lines.append("and \(sortedMembers.count - tableRows) more nodes")
    }
    if !conditions.isEmpty { lines += [""] + conditions.map { console.colored($0, .yellow) } }
    return lines
      + (protection.isEmpty ? [] : [""] + protection.summaries).prefix(max(0, rows - lines.count))
  }
}
