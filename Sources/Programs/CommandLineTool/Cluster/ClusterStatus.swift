package import Configuration
package import JSONText
internal import ProgramKit

/// `cluster status`: what every node says about itself, side by side.
struct ClusterStatus {
  let directory: String
  let isWatching: Bool
  let wantsJSON: Bool
  let credentials: APICredentials
  let launcher: NodeLauncher
  let console: Console

  init(_ arguments: ArgumentList, _ console: Console, _ launcher: NodeLauncher) throws {
    directory = arguments.value("dir") ?? LocalCluster.defaultDirectory
    isWatching = arguments.has("watch")
    wantsJSON = arguments.wantsJSON
    credentials = try APIOptions.givenCredentials(arguments).completed(from: directory)
    self.launcher = launcher
    self.console = console
  }

  func run() throws -> Int32 {
    var isFirst = true
    while true {
      var cluster = try LocalCluster(opening: directory, launcher: launcher)
      cluster.credentials = credentials
      let report = try ClusterReport(asking: cluster)
      // Later it may be a handshake with a node that is stopping.
      if isFirst, let refusal = report.refusal { throw refusal }
      isFirst = false
      if wantsJSON {
        console.write(report.json)
      } else {
        if isWatching && console.isTerminal { console.write("\u{1B}[H\u{1B}[2J") }
        console.write(report.text(console))
      }
      // Whoever watched may have gone away.
      try console.checkWritten()
      guard isWatching else {
        return report.areEqual == true
          && report.nodes.allSatisfy { $0.status != nil || report.isRemoved($0) }
          ? ExitStatus.success : ExitStatus.failure
      }
      if !wantsJSON && !console.isTerminal { console.line() }
      MonotonicClock.pause(milliseconds: 1_000)
    }
  }
}

/// The nodes of a cluster as they described themselves within one round.
package struct ClusterReport: Sendable {
  /// One node.
  package struct Node: Sendable {
    /// What `cluster.json` says about it.
    package let node: ClusterFile.Node
    /// Whether its process runs.
    package let isAlive: Bool
    /// Its answer to `GET /v1/status`, if it gave one.
    package let status: JSONValue?
    /// Its answer to `GET /v1/control`, if it gave one.
    package let control: JSONValue?

    /// Describes a node.
    package init(
      node: ClusterFile.Node, isAlive: Bool, status: JSONValue?, control: JSONValue? = nil
    ) {
      self.node = node
      self.isAlive = isAlive
      self.status = status
      self.control = control
    }

    /// `leader`, `voter` or `learner`, as far as it says.
    package var role: String {
      guard let control else { return "-" }
      if control["role"]?.string == "leader" { return "leader" }
      let own = control["members"]?.array?.first { $0["node"]?.string == node.id }
      return own?["votes"]?.bool == true ? "voter" : "learner"
    }

    /// The term it is in.
    package var term: Int64? { control?["term"]?.integer }

    /// Whether it says that it reaches no majority.
    package var isPartitioned: Bool { control?["coordination"]?.string == "partitioned" }

    /// What this node thinks of another.
    fileprivate func state(of other: Node) -> String? {
      control?["view"]?.array?.first { $0["node"]?.string == other.node.id }?["state"]?.string
    }

    /// How many bundles the node has applied, over all lanes.
    package var bundles: Int64? { status.flatMap { NodeState($0) }?.bundles }

    var peers: String {
      guard let peers = status?["peers"] else { return "-" }
      if let count = peers.integer { return "\(count)" }
      guard let list = peers.array else { return "-" }
      let connected = list.filter { $0["connected"]?.bool ?? true }.count
      return connected == list.count ? "\(connected)" : "\(connected)/\(list.count)"
    }
  }

  /// The cluster's name in hexadecimal.
  package let cluster: String
  /// The nodes by number.
  package let nodes: [Node]
  /// The ids of nodes that were removed, as the leader says.
  private let removed: Set<String>
  /// Why no node answered, when the credentials are to blame.
  private(set) var refusal: (any Error)?

  /// Describes a cluster.
  package init(cluster: String, nodes: [Node], removed: Set<String> = []) {
    self.cluster = cluster
    self.nodes = nodes
    self.removed = removed
  }

  /// Asks every node that runs, here or on another host.
  init(asking cluster: LocalCluster) throws {
    let written = try ClusterFile(in: cluster.directory)
    var refusal: (any Error)?
    let nodes = try cluster.file.nodes.map { node in
      let isAlive = try cluster.process(node.index).isAlive
      // Of a copied directory the file names a process, if not its own.
      let isElsewhere = written.nodes[node.index - 1].pid == 0
      let look = cluster.credentials.client(lookingAt: node.api, milliseconds: 2_000)
      // A node that cannot answer is shown as such; another one may answer in its place.
      var status: JSONValue?
      do {
        if isAlive || isElsewhere { status = try look.get("/v1/status") }
      } catch {
        if APICredentials.areRefused(error) { refusal = error }
      }
      guard let status, status["node"]?.string == node.id else {
        return Node(node: node, isAlive: isAlive, status: nil)
      }
      return Node(node: node, isAlive: true, status: status, control: try? look.get("/v1/control"))
    }
    let leader = nodes.filter { $0.role == "leader" }.max { ($0.term ?? 0) < ($1.term ?? 0) }
    // A leader that falls silent meanwhile has removed nobody, as far as anybody can tell.
    let list = leader.flatMap { leader in
      try? cluster.credentials.client(lookingAt: leader.node.api, milliseconds: 2_000).get(
        "/v1/members")
    }
    let members = list?["members"]?.array ?? []
    self.init(
      cluster: cluster.file.cluster, nodes: nodes,
      removed: Set(members.filter { $0["role"]?.isNull == true }.compactMap { $0["node"]?.string }))
    if areEqual == nil { self.refusal = refusal }
  }

  /// Whether all nodes that answered have the same roots; `nil` when none answered.
  package var areEqual: Bool? {
    let answers = nodes.compactMap(\.status)
    guard let first = answers.first else { return nil }
    return answers.allSatisfy { answer in
      ["lanesRoot", "rowsDigest"].allSatisfy { key in
        guard let root = answer[key]?.string else { return false }
        return root == first[key]?.string
      }
    }
  }

  /// What the others think of a node, as ``witness(of:)`` says.
  package func memberState(of node: Node) -> String? {
    isRemoved(node) ? "removed" : witness(of: node)?.state(of: node)
  }

  /// Whose view of a node counts: the leader's, of the leader itself that of somebody whom it
  /// leads, and only then that of one who reaches no majority.
  package func witness(of node: Node) -> Node? {
    func rank(_ other: Node) -> Int { other.role == "leader" ? 0 : other.isPartitioned ? 2 : 1 }
    let others = nodes.filter { $0.node.id != node.node.id && $0.state(of: node) != nil }
    return others.min { left, right in
      (rank(left), -(left.term ?? 0), left.node.index)
        < (rank(right), -(right.term ?? 0), right.node.index)
    }
  }

  /// Whether a leader answered: only it knows who was removed.
  var hasLeader: Bool { nodes.contains { $0.role == "leader" } }

  /// Whether a node was removed from the cluster.
  func isRemoved(_ node: Node) -> Bool { removed.contains(node.node.id) }

  private func memberCell(_ entry: Node) -> Table.Cell {
    if entry.isPartitioned, !isRemoved(entry) { return .init("PARTITIONED", .red) }
    guard let state = memberState(of: entry) else { return .init("-") }
    return .init(state, state == "alive" ? .green : state == "suspect" ? .yellow : .red)
  }

  func text(_ console: Console) -> String {
    var table = Table([
      ("NODE", .right), ("PID", .right), ("STATE", .left), ("ROLE", .left), ("TERM", .right),
      ("MEMBER", .left), ("API", .left), ("BUNDLES", .right),
      ("ROOT", .left), ("ROWS", .left), ("PEERS", .right), ("OPERATIONS", .right),
    ])
    for entry in nodes {
      let state: Table.Cell =
        !entry.isAlive
        ? .init("down", .red) : entry.status == nil ? .init("silent", .yellow) : .init("up", .green)
      table.append([
        .init("\(entry.node.index)"),
        .init(entry.isAlive && entry.node.pid > 0 ? "\(entry.node.pid)" : "-"), state,
        .init(entry.role), .init(entry.term.map { "\($0)" } ?? "-"), memberCell(entry),
        .init(entry.node.api), .init(entry.bundles.map { "\($0)" } ?? "-"),
        .init(short(entry, "lanesRoot")), .init(short(entry, "rowsDigest")), .init(entry.peers),
        .init(entry.status?["operations"]?.integer.map { "\($0)" } ?? "-"),
      ])
    }
    return table.text(console) + views + verdict(console) + "\n"
      + troubles.map { console.colored($0, .yellow) + "\n" }.joined()
  }

  /// Says whose view the column MEMBER shows.
  private var views: String {
    var seen: [(witness: Int, nodes: [Int])] = []
    for node in nodes where !isRemoved(node) && !node.isPartitioned {
      guard let witness = witness(of: node)?.node.index else { continue }
      if let place = seen.firstIndex(where: { $0.witness == witness }) {
        seen[place].nodes.append(node.node.index)
      } else {
        seen.append((witness, [node.node.index]))
      }
    }
    guard let most = seen.max(by: { $0.nodes.count < $1.nodes.count }) else { return "" }
    let rest = seen.filter { $0.witness != most.witness }
      .map {
        ", of \($0.nodes.map(String.init).joined(separator: ", ")) that of node \($0.witness)"
      }
    return "MEMBER is the view of node \(most.witness)\(rest.joined())\n"
  }

  /// Who keeps the cluster from following the rules that the newest program knows.
  package var rulesHindrance: String? {
    let views = nodes.compactMap { $0.control.flatMap { RulesView($0) } }
    let names = nodes.map { ($0.node.id, "node \($0.node.index)") }
    return views.max { $0.known < $1.known }?
      .hindrance(Dictionary(names, uniquingKeysWith: { first, _ in first }))
  }

  private func short(_ entry: Node, _ key: String) -> String {
    entry.status?[key]?.string.map { String($0.prefix(8)) } ?? "-"
  }

  private func verdict(_ console: Console) -> String {
    let answered = nodes.filter { $0.status != nil }.count
    let who =
      answered == nodes.count ? "all \(answered) nodes" : "\(answered) of \(nodes.count) nodes"
    switch areEqual {
    case nil: return console.colored("no node answers", .red)
    case true?:
      return console.colored("\(who): roots equal", answered == nodes.count ? .green : .yellow)
    case false?:
      return console.colored("\(who): roots differ (writes may be on their way)", .yellow)
    }
  }

  var json: JSONValue {
    let entries = nodes.map { entry in
      [
        "index": .number(entry.node.index),
        "id": .string(entry.node.id),
        "pid": entry.node.pid == 0 ? .null : .number(entry.node.pid),
        "alive": .bool(entry.isAlive),
        "api": .string(entry.node.api),
        "quic": .string(entry.node.quic),
        "dir": .string(entry.node.dir),
        "bundles": .number(entry.bundles),
        "member": .text(memberState(of: entry)),
        "memberSeenBy": witness(of: entry).map { .number($0.node.index) } ?? .null,
        "partitioned": .bool(entry.isPartitioned),
        "status": entry.status ?? .null,
        "control": entry.control ?? .null,
      ] as JSONValue
    }
    return [
      "cluster": .string(cluster),
      "rootsEqual": areEqual.map { .bool($0) } ?? .null,
      "nodes": .array(entries),
    ]
  }
}
