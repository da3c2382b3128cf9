package import JSONText
package import ProgramKit

/// What `top` shows: the last look at a cluster, and what has happened since the first.
package struct TopReport {
  private let now: ClusterLook
  private let members: [TopMember]
  private let progress: [NodeProgress]

  /// Compares looks, the oldest first, of which there is one at least.
  package init(_ looks: [ClusterLook]) {
    guard let now = looks.last else { preconditionFailure("a report without a look") }
    self.now = now
    let progress = now.nodes.compactMap { look in
      // Whoever began anew counts from zero.
      looks.dropLast().lazy.compactMap { earlier in
        earlier.nodes.first {
          $0.node == look.node && $0.status["startedAt"] == look.status["startedAt"]
        }
      }.first.map { NodeProgress(now: look, before: $0) }
    }
    self.progress = progress
    members = now.members.filter { $0["role"]?.string != nil }.map { member in
      let node = member["node"]?.string ?? ""
      let look = now.nodes.first { $0.node == node }
      let isHeard = member["reachable"]?.bool == true
      let state = ScreenText.harmless(member["state"]?.string ?? "unknown")
      return TopMember(
        node: node, name: TopReport.name(of: member), address: member["apiAddress"]?.string,
        state: state == "alive" && !isHeard ? "cut off" : state,
        role: member["leader"]?.bool == true
          ? "leader" : member["votes"]?.bool == true ? "voter" : "learner",
        behind: TopReport.behind(node, now), look: look,
        progress: progress.first { $0.now.node == node })
    }
    .sorted { NodeNames.precedes($0.name, $1.name) }
  }

  private static func name(of member: JSONValue) -> String {
    let address = member["apiAddress"]?.string ?? ""
    // Older nodes report no names.
    let name = member["name"]?.string ?? address.split(separator: "/").last.map(String.init)
    return ScreenText.harmless(name ?? String((member["node"]?.string ?? "?").prefix(8)))
  }

  /// What the node that is seen through says of another, and others of it.
  private static func behind(_ node: String, _ now: ClusterLook) -> Int64? {
    let witnesses =
      node == now.view.node ? now.nodes.filter { $0.node != node } : [now.view]
    return witnesses.compactMap { look in
      look.status["peers"]?.array?.first { $0["node"]?.string == node }?["behindBundles"]?.integer
    }.min()
  }

  // MARK: Figures

  private func sum(_ read: (NodeProgress) -> Double?) -> Double? {
    let values = progress.compactMap(read)
    return values.isEmpty ? nil : values.reduce(0, +)
  }

  private func milliseconds(_ share: Double) -> Double? {
    progress.reduce(into: MeasuredDurations()) { $0.add($1.latencies) }.quantile(share)
      .map { $0 * 1_000 }
  }

  private func greatest(_ name: String) -> Int64? {
    now.nodes.compactMap { $0.metrics[name] }.max().flatMap { Int64(exactly: $0) }
  }

  private func total(_ name: String) -> Int64? {
    let values = now.nodes.compactMap { $0.metrics[name] }
    return values.isEmpty ? nil : Int64(exactly: values.reduce(0, +))
  }

  private var leader: String? {
    guard let leader = now.view.status["control"]?["leader"]?.string else { return nil }
    return members.first { $0.node == leader }?.name ?? String(leader.prefix(8))
  }

  /// Line by line.
  private static let figures: [[ReportField<TopReport>]] = [
    [
      ReportField("leader", "leader #") { .text($0.leader, none: "unknown") },
      ReportField("term", " in term #") {
        .number($0.now.view.status["control"]?["term"]?.integer)
      },
      ReportField("votersReachable", ", #") {
        .number($0.now.view.status["votersReachable"]?.integer)
      },
      ReportField("voters", " of # voters reachable") {
        .number($0.now.view.status["voters"]?.integer)
      },
    ],
    [
      ReportField("finalHeight", "final height #") {
        .number($0.greatest("swarmoracle_finality_height"))
      },
      ReportField("blocksPerSecond", ", # blocks/s") { report in
        .decimal(
          report.progress.compactMap { $0.rate("swarmoracle_finality_blocks_total") }.max(), 1)
      },
      ReportField("secondsToFinality", ", time to finality # s") { report in
        let delays = report.progress.reduce(into: MeasuredDurations()) { $0.add($1.delays) }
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
        let list = report.now.questions
        guard let count = list?["questions"]?.array?.count else { return .text(nil) }
        return FigureValue(.number(count), list?["next"]?.string == nil ? "\(count)" : "\(count)+")
      },
      ReportField("activeAgents", ", # active agents") { .number($0.total("active_agents_total")) },
      ReportField("sockets", ", # WebSockets") { .number($0.total("swarmoracle_sockets")) },
    ],
  ]

  /// Each trouble once, with the nodes that have it.
  private var troubles: [String] {
    var said: [(text: String, nodes: [String])] = []
    for look in now.nodes {
      let name = members.first { $0.node == look.node }?.name ?? String(look.node.prefix(8))
      for trouble in look.status["troubles"]?.array ?? [] {
        let words = ["name", "reason", "remedy"].map { trouble[$0]?.string ?? "" }
        let text = ScreenText.harmless("\(words[0]): \(words[1]); \(words[2])")
        if let place = said.firstIndex(where: { $0.text == text }) {
          said[place].nodes.append(name)
        } else {
          said.append((text, [name]))
        }
      }
    }
    return said.map { "\($0.nodes.joined(separator: ", ")): \($0.text)" }
  }

  /// Whether all is well, in a few words.
  private var verdict: (text: String, color: Console.Color) {
    let away = members.filter { !$0.isWell }
    if now.view.status["ready"]?.bool == false { return ("a node is not ready", .red) }
    if leader == nil { return ("no Raft leader", .red) }
    if let first = away.first {
      let count = away.count
      return (count == 1 ? "\(first.name) is unreachable" : "\(count) nodes are unreachable", .red)
    }
    let count = troubles.count
    return count == 0
      ? ("healthy", .green) : ("\(count) health condition\(count == 1 ? "" : "s")", .yellow)
  }

  // MARK: Forms

  /// For programs.
  package var json: JSONValue {
    .object(
      [JSONMember(key: "verdict", value: .string(verdict.text))]
        + TopReport.figures.flatMap { $0.members(of: self) } + [
          JSONMember(key: "nodes", value: .array(members.map { TopMember.figures.json(of: $0) })),
          JSONMember(key: "troubles", value: .strings(troubles)),
        ])
  }

  /// For people, on a screen of some size; where not all has room the nodes that are away come
  /// first.
  package func lines(_ console: Console, columns: Int = .max, rows: Int = .max) -> [String] {
    let time = (now.view.status["now"]?.string ?? "").dropFirst(11).prefix(8)
    let name = members.first { $0.node == now.view.node }?.name ?? now.view.endpoint
    let verdict = verdict
    var lines = [
      console.colored(verdict.text, verdict.color)
        + "  (\(ScreenText.harmless(String(time))) UTC, as seen by \(name))"
    ]
    lines += TopReport.figures.map { $0.prose(of: self) } + [""]
    let troubles = troubles.flatMap { ScreenText.broken($0, to: columns) }
    // The title of the table, and a line that says how many it leaves out.
    let room = rows == .max ? rows : max(1, rows - lines.count - 2 - min(troubles.count + 1, 8))
    var shown = members
    if shown.count > room {
      shown = shown.filter { !$0.isWell } + shown.filter(\.isWell)
    }
    let table = TopMember.figures.table(of: Array(shown.prefix(room))).text(console)
    lines += table.split(separator: "\n").map(String.init)
    if shown.count > room { lines.append("and \(shown.count - room) more nodes") }
    if !troubles.isEmpty { lines += [""] + troubles.map { console.colored($0, .yellow) } }
    return lines
  }
}
