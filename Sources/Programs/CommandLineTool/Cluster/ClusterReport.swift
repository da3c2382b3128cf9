package import Configuration
package import JSONText
internal import ProgramKit

/// The nodes of a cluster as they described themselves within one round.
package struct ClusterReport: Sendable {
  /// One node.
  package struct Node: Sendable {
    /// What `cluster.json` says about it.
    package let node: ClusterFile.Node
    /// What it is called.
    package let name: String
    /// Whether its process runs.
    package let isAlive: Bool
    /// Its answer to `GET /v1/status`, if it gave one.
    package let status: JSONValue?
    /// Its answer to `GET /v1/control`, if it gave one.
    package let control: JSONValue?

    package init(
      node: ClusterFile.Node, isAlive: Bool, status: JSONValue?, control: JSONValue? = nil,
      name: String? = nil
    ) {
      self.name = ScreenText.harmless(status?["name"]?.string ?? name ?? node.name)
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

  package init(cluster: String, nodes: [Node], removed: Set<String> = []) {
    self.cluster = cluster
    self.nodes = nodes
    self.removed = removed
  }

  /// Asks every node that runs, here or on another host.
  init(asking cluster: LocalCluster) throws {
    let written = try ClusterFile(in: cluster.directory)
    let candidates = try cluster.file.nodes.map { node in
      let isAlive = try cluster.process(node.index).isAlive
      // Of a copied directory the file names a process, if not its own.
      let isElsewhere = written.nodes[node.index - 1].pid == 0
      return (Node(node: node, isAlive: isAlive, status: nil), isAlive || isElsewhere)
    }
    try self.init(cluster: cluster.file.cluster, asking: candidates, cluster.credentials)
  }

  /// Asks the members that one of `endpoints` lists, or else those of the previous report.
  init(asking endpoints: [String], _ credentials: APICredentials, after previous: Self?) throws {
    var credentials = credentials
    // A member that is listed must not take the token out of TLS.
    if endpoints.allSatisfy({ $0.hasPrefix("https://") }) {
      credentials.requiresPrivateChannel = true
    }
    let known: (cluster: String, nodes: [Node])
    do {
      known = try ClusterReport.discover(endpoints, credentials)
    } catch {
      guard let previous else { throw error }
      known = (previous.cluster, previous.nodes)
    }
    let candidates = known.nodes.map {
      (Node(node: $0.node, isAlive: false, status: nil, name: $0.name), !$0.node.api.isEmpty)
    }
    try self.init(cluster: known.cluster, asking: candidates, credentials)
  }

  private static func discover(
    _ endpoints: [String], _ credentials: APICredentials
  ) throws -> (cluster: String, nodes: [Node]) {
    let client = credentials.client(endpoints, retryPolicy: .probe(milliseconds: 2_000))
    let status = try client.get("/v1/status")
    let asked = endpoints[client.preferred]
    let members = try client.get("/v1/members")["members"]?.array ?? []
    let names = NodeNames(members: members)
    let current = members.filter { $0["role"]?.string != nil }
      .map { (id: $0["node"]?.string ?? "", member: $0) }
      .sorted { NodeNames.precedes(names[$0.id], names[$1.id]) }
    let nodes = zip(1..., current).map { index, entry in
      let listed = entry.member["apiAddress"]?.string.map {
        APICredentials.url(ofMember: $0, listedBy: asked)
      }
      let node = ClusterFile.Node(
        index: index, id: entry.id, pid: 0, startTicks: 0,
        api: entry.id == status["node"]?.string ? asked : listed ?? "",
        quic: entry.member["transportAddress"]?.string ?? "", dir: "")
      return Node(node: node, isAlive: false, status: nil, name: names[entry.id])
    }
    return (status["cluster"]?.string ?? "", nodes)
  }

  /// Asks all nodes at once, so that writes in between do not show as lag.
  private init(
    cluster: String, asking candidates: [(Node, Bool)], _ credentials: APICredentials
  ) throws {
    let replies = try Threads.map(candidates) { candidate -> (Node, (any Error)?) in
      let (known, isAsked) = candidate
      guard isAsked else { return (known, nil) }
      let look = credentials.client(polling: known.node.api, milliseconds: 2_000)
      do {
        let status = try look.get("/v1/status")
        // Another node may respond at its address.
        guard status["node"]?.string == known.node.id else { return (known, nil) }
        // Without this its role is shown as unknown.
        let control = try? look.get("/v1/control")
        let node = Node(
          node: known.node, isAlive: true, status: status, control: control, name: known.name)
        return (node, nil)
      } catch {
        return (known, APICredentials.areRejected(error) ? error : nil)
      }
    }
    let nodes = replies.map(\.0)
    let leader = nodes.filter { $0.role == "leader" }.max { ($0.term ?? 0) < ($1.term ?? 0) }
    // A leader that falls silent meanwhile has removed nobody, as far as anybody can tell.
    let list = leader.flatMap { leader in
      try? credentials.client(polling: leader.node.api, milliseconds: 2_000).get("/v1/members")
    }
    let members = list?["members"]?.array ?? []
    self.init(
      cluster: cluster, nodes: nodes,
      removed: Set(members.filter { $0["role"]?.isNull == true }.compactMap { $0["node"]?.string }))
    if areEqual == nil { refusal = replies.compactMap(\.1).last }
  }

  /// The bundles that other nodes have and this one lacks; for a node that does not respond, as
  /// its witness last knew.
  package func lag(of node: Node) -> Int64? {
    guard let own = node.status?["frontier"]?.object else {
      let peers = witness(of: node)?.status?["peers"]?.array
      return peers?.first { $0["node"]?.string == node.node.id }?["behindBundles"]?.integer
    }
    let lanes = nodes.flatMap { $0.status?["frontier"]?.object ?? [] }
    let heads = Dictionary(lanes.map { ($0.key, $0.value.integer ?? 0) }, uniquingKeysWith: max)
    return NodeState.missing(own, of: heads.map { JSONMember(key: $0, value: .integer($1)) })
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
      ("NODE", .left), ("PID", .right), ("STATE", .left), ("ROLE", .left), ("TERM", .right),
      ("MEMBER", .left), ("API", .left), ("BUNDLES", .right), ("LAG", .right),
      ("ROOT", .left), ("ROWS", .left), ("PEERS", .right), ("OPERATIONS", .right),
    ])
    for entry in nodes {
      let state: Table.Cell =
        entry.status != nil
        ? .init("up", .green)
        : entry.isAlive
          ? .init("unresponsive", .yellow)
          : .init(entry.node.dir.isEmpty ? "unreachable" : "down", .red)
      table.append([
        .init(entry.name),
        .init(entry.isAlive && entry.node.pid > 0 ? "\(entry.node.pid)" : "-"), state,
        .init(entry.role), .init(entry.term.map { "\($0)" } ?? "-"), memberCell(entry),
        .init(entry.node.api), .init(entry.bundles.map { "\($0)" } ?? "-"),
        .init(lag(of: entry).map { "\($0)" } ?? "-"),
        .init(short(entry, "lanesRoot")), .init(short(entry, "rowsDigest")), .init(entry.peers),
        .init(entry.status?["operations"]?.integer.map { "\($0)" } ?? "-"),
      ])
    }
    return table.text(console) + verdict(console) + "\n"
      + troubles.map { console.colored($0, .yellow) + "\n" }.joined()
  }

  /// Who keeps the cluster from following the rules that the newest program knows.
  package var rulesHindrance: String? {
    let views = nodes.compactMap { $0.control.flatMap { ProtocolVersionView($0) } }
    let names = nodes.map { ($0.node.id, $0.name) }
    return views.max { $0.supported < $1.supported }?
      .blocker(Dictionary(names, uniquingKeysWith: { first, _ in first }))
  }

  private func short(_ entry: Node, _ key: String) -> String {
    entry.status?[key]?.string.map { String($0.prefix(8)) } ?? "-"
  }

  private func verdict(_ console: Console) -> String {
    let answered = nodes.filter { $0.status != nil }.count
    let who =
      answered == nodes.count ? "all \(answered) nodes" : "\(answered) of \(nodes.count) nodes"
    switch areEqual {
    case nil: return console.colored("no node responds", .red)
    case true?:
      return console.colored("\(who): roots equal", answered == nodes.count ? .green : .yellow)
    case false?:
      return console.colored("\(who): roots differ (replication may be in progress)", .yellow)
    }
  }

  var json: JSONValue {
    let entries = nodes.map { entry in
      [
        "index": .number(entry.node.index),
        "id": .string(entry.node.id),
        "name": .string(entry.name),
        "pid": entry.node.pid == 0 ? .null : .number(entry.node.pid),
        "alive": .bool(entry.isAlive),
        "api": .string(entry.node.api),
        "quic": .string(entry.node.quic),
        "dir": entry.node.dir.isEmpty ? .null : .string(entry.node.dir),
        "bundles": .number(entry.bundles),
        "behindBundles": .number(lag(of: entry)),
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
