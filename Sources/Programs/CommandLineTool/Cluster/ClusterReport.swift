package import Configuration
internal import HTTPClient
internal import JSONText
package import ProgramKit

/// The self-reported status of a cluster's nodes, from one round of requests.
package struct ClusterReport: Sendable {
  /// The status of one node.
  package struct Node: Sendable {
    /// Its entry in `cluster.json`.
    package let node: ClusterFile.Node
    package let name: String
    /// Whether its process runs.
    package let isAlive: Bool
    /// Its response to `GET /v1/status`, if any.
    package let status: StatusView?
    /// Its response to `GET /v1/control`, if any.
    package let control: ControlView?
    /// Why its API failed the TLS handshake, if it did.
    fileprivate(set) var tlsFault: String?

    package init(
      node: ClusterFile.Node, isAlive: Bool, status: StatusView?, control: ControlView? = nil,
      name: String? = nil
    ) {
      self.name = ScreenText.sanitized(status?.name ?? name ?? node.name)
      self.node = node
      self.isAlive = isAlive
      self.status = status
      self.control = control
    }

    /// Its self-reported role: `leader`, `voter` or `learner`.
    package var role: String {
      guard let control else { return "-" }
      if control.role == "leader" { return "leader" }
      return control.voters.contains { $0.id == node.id && $0.votes } ? "voter" : "learner"
    }

    package var term: Int64? { control?.term }

    /// Whether it reports that it cannot reach a majority.
    package var isPartitioned: Bool { control?.coordination == "partitioned" }

    /// Returns the state of another node in this node's membership view.
    fileprivate func state(of other: Node) -> String? { control?.state(of: other.node.id) }

    /// The number of applied bundles, over all lanes.
    package var bundles: Int64? { status?.state.bundles }

    var peers: String {
      guard let peers = status?.peers else { return "-" }
      let connected = peers.count(where: \.isConnected)
      return connected == peers.count ? "\(connected)" : "\(connected)/\(peers.count)"
    }
  }

  /// The cluster id in hexadecimal.
  package let cluster: String
  /// The nodes by number.
  package let nodes: [Node]
  /// The ids of removed nodes, according to the leader.
  private let removed: Set<String>
  /// The error if no node responded because the credentials were rejected.
  private(set) var refusal: (any Error)?
  /// The ids of the validators of `main`; empty unless they were queried.
  package var validators: [String] = []

  package init(cluster: String, nodes: [Node], removed: Set<String> = []) {
    self.cluster = cluster
    self.nodes = nodes
    self.removed = removed
  }

  /// Queries every running node of a directory, on this host or another. With `endpoints`, it adds
  /// the members that have joined since.
  init(querying cluster: LocalCluster, orElse endpoints: [String]? = nil) throws {
    let storedFile = try ClusterFile(in: cluster.directory)
    let candidates = try cluster.file.nodes.map { node in
      let isAlive = try cluster.process(node.index).isAlive
      // In a copied directory the file still has a pid, though of the original's process.
      let isRemote = storedFile.nodes[node.index - 1].pid == 0
      return (Node(node: node, isAlive: isAlive, status: nil), isAlive || isRemote)
    }
    try self.init(cluster: cluster.file.cluster, querying: candidates, cluster.credentials)
    guard let endpoints else { return }
    let responding = nodes.filter { $0.status != nil && !isRemoved($0) }.map(\.node.api)
    let sources = responding + endpoints.filter { !cluster.endpoints.contains($0) }
    guard !sources.isEmpty else { return }
    let listing: (cluster: String, nodes: [Node])
    do {
      listing = try Self.discover(sources, cluster.credentials)
    } catch  where !(error is MalformedResponse) {
      // If no member responds, the report says so already.
      return
    }
    guard listing.cluster == self.cluster else { return }
    let known = cluster.file.nodes.map(\.id)
    let joined = zip((known.count + 1)..., listing.nodes.filter { !known.contains($0.node.id) }).map
    { index, entry in
      var node = entry.node
      node.index = index
      return (Node(node: node, isAlive: false, status: nil, name: entry.name), true)
    }
    guard !joined.isEmpty else { return }
    var credentials = cluster.credentials
    if sources[0].hasPrefix("https://") { credentials.requiresPrivateChannel = true }
    self = try Self(
      cluster: self.cluster, querying: nodes.map { ($0, $0.status != nil) } + joined, credentials)
  }

  /// Queries the members that one of `endpoints` lists, falling back to the previous report's
  /// members.
  init(querying endpoints: [String], _ credentials: APICredentials, after previous: Self?) throws {
    var credentials = credentials
    // A listed member's address must not cause the token to be sent without TLS.
    if endpoints.allSatisfy({ $0.hasPrefix("https://") }) {
      credentials.requiresPrivateChannel = true
    }
    let listing: (cluster: String, nodes: [Node])
    do {
      listing = try ClusterReport.discover(endpoints, credentials)
    } catch {
      guard let previous, !(error is MalformedResponse) else { throw error }
      listing = (previous.cluster, previous.nodes)
    }
    let candidates = listing.nodes.map {
      (Node(node: $0.node, isAlive: false, status: nil, name: $0.name), !$0.node.api.isEmpty)
    }
    try self.init(cluster: listing.cluster, querying: candidates, credentials)
  }

  private static func discover(
    _ endpoints: [String], _ credentials: APICredentials
  ) throws -> (cluster: String, nodes: [Node]) {
    let client = credentials.client(endpoints, retryPolicy: .probe(milliseconds: 2_000))
    let response = try client.read("/v1/status")
    let endpoint = endpoints[client.preferredIndex]
    guard let status = try StatusView(ifFromNode: response) else {
      throw WorkFailure("the server at \(endpoint) is not a node")
    }
    let members = try client.members()
    let names = NodeNames(members: members)
    let current = members.filter { !$0.isRemoved }
      .sorted { NodeNames.precedes(names[$0.id], names[$1.id]) }
    let nodes = zip(1..., current).map { index, member in
      let memberURL = APICredentials.url(ofMember: member.apiAddress, listedBy: endpoint)
      let node = ClusterFile.Node(
        index: index, id: member.id, pid: 0, startTicks: 0,
        api: member.id == status.id ? endpoint : memberURL, quic: member.transportAddress, dir: "")
      return Node(node: node, isAlive: false, status: nil, name: names[member.id])
    }
    return (status.cluster, nodes)
  }

  /// Queries all nodes concurrently, so that writes in between do not show as lag.
  private init(
    cluster: String, querying candidates: [(Node, Bool)], _ credentials: APICredentials
  ) throws {
    let replies = try Threads.map(candidates) { candidate -> (Node, (any Error)?) in
      let (listing, shouldQuery) = candidate
      guard shouldQuery else { return (listing, nil) }
      let client = credentials.client(polling: listing.node.api, milliseconds: 2_000)
      let response: ResponseDecoder
      do {
        response = try client.read("/v1/status")
      } catch {
        var node = listing
        if let failure = error as? HTTPClientError, failure.reason == .tls {
          node.tlsFault = "\(failure)"
        }
        return (node, APICredentials.areRejected(error) ? error : nil)
      }
      // Another node may respond at its address.
      guard let status = try StatusView(ifFromNode: response), status.id == listing.node.id else {
        return (listing, nil)
      }
      // If this request fails, the node's role is shown as unknown.
      let control = try ControlView.poll(client)
      let node = Node(
        node: listing.node, isAlive: true, status: status, control: control, name: listing.name)
      return (node, nil)
    }
    let nodes = replies.map(\.0)
    let leader = nodes.filter { $0.role == "leader" }.max { ($0.term ?? 0) < ($1.term ?? 0) }
    // If the leader stops responding meanwhile, no node is shown as removed.
    let client = leader.map { credentials.client(polling: $0.node.api, milliseconds: 2_000) }
    let members = try client?.membersIfAvailable() ?? []
    self.init(cluster: cluster, nodes: nodes, removed: Set(members.filter(\.isRemoved).map(\.id)))
    if areRootsEqual == nil { refusal = replies.compactMap(\.1).last }
  }

  /// Returns the number of bundles that other nodes have and this one lacks; for an unresponsive
  /// node, the last value known to its observer.
  package func lag(of node: Node) -> Int64? {
    guard let frontier = node.status?.state.frontier else {
      return observer(of: node)?.status?.peers.first { $0.id == node.node.id }?.behindBundles
    }
    let lanes = members.compactMap(\.status).flatMap(\.state.frontier)
    let heads = Dictionary(lanes.map { ($0.key, $0.value.integer ?? 0) }, uniquingKeysWith: max)
    return NodeState.missing(frontier, of: heads.map { JSONMember(key: $0, value: .integer($1)) })
  }

  /// Whether all responding nodes have the same roots; `nil` if none responded.
  package var areRootsEqual: Bool? {
    let statuses = members.compactMap(\.status)
    guard !statuses.isEmpty else { return nil }
    // Releases may derive different rows from the same lanes.
    let releases = Dictionary(grouping: statuses, by: \.version).values
    return Set(statuses.map(\.state.lanesRoot)).count == 1
      && releases.allSatisfy { Set($0.map(\.state.rowsDigest)).count == 1 }
  }

  /// Returns a node's membership state as seen by its observer.
  package func memberState(of node: Node) -> String? {
    isRemoved(node) ? "removed" : observer(of: node)?.state(of: node)
  }

  /// Whether a node on another host does not respond to this one, but its peers see it alive, as
  /// behind NAT or outside a Kubernetes cluster.
  func isKnownOnlyByPeers(_ node: Node) -> Bool {
    guard node.status == nil, node.tlsFault == nil, node.node.pid == 0, !node.isAlive else {
      return false
    }
    let isConnected = observer(of: node)?.status?.peers.first { $0.id == node.node.id }?.isConnected
    return memberState(of: node) == "alive" && (isConnected ?? false)
  }

  /// Returns the peer whose view of a node is shown: preferably the leader, then a follower, and
  /// only then a node that cannot reach a majority.
  package func observer(of node: Node) -> Node? {
    func rank(_ other: Node) -> Int { other.role == "leader" ? 0 : other.isPartitioned ? 2 : 1 }
    let others = members.filter { $0.node.id != node.node.id && $0.state(of: node) != nil }
    return others.min { left, right in
      (rank(left), -(left.term ?? 0), left.node.index)
        < (rank(right), -(right.term ?? 0), right.node.index)
    }
  }

  /// The node that claims leadership in the highest term.
  var leader: Node? { nodes.filter { $0.role == "leader" }.max { ($0.term ?? 0) < ($1.term ?? 0) } }

  /// Whether a leader responded: only it knows which nodes were removed.
  var hasLeader: Bool { nodes.contains { $0.role == "leader" } }

  /// Whether the leader says that a node was removed, or without one the node itself. A restored
  /// node says so until it has caught up.
  func isRemoved(_ node: Node) -> Bool {
    if !hasLeader, let status = node.status, status.isRemoved { return true }
    return removed.contains(node.node.id)
  }

  /// The nodes that were not removed.
  var members: [Node] { nodes.filter { !isRemoved($0) } }

  private func stateCell(_ entry: Node) -> Table.Cell {
    if entry.status != nil { return .init("up", .green) }
    if isKnownOnlyByPeers(entry) { return .init("up, no API", .green) }
    if entry.isAlive { return .init("unresponsive", .yellow) }
    return .init(entry.node.dir.isEmpty ? "unreachable" : "down", .red)
  }

  private func memberCell(_ entry: Node) -> Table.Cell {
    if entry.isPartitioned, !isRemoved(entry) { return .init("PARTITIONED", .red) }
    guard let state = memberState(of: entry) else { return .init("-") }
    return .init(state, Self.color(ofState: state))
  }

  /// Returns the color for a membership state.
  static func color(ofState state: String) -> Console.Color {
    switch state {
    case "alive": .green
    case "suspect": .yellow
    default: .red
    }
  }

  func text(_ console: Console) -> String {
    var table = Table([
      ("NODE", .left), ("PID", .right), ("STATE", .left), ("ROLE", .left), ("TERM", .right),
      ("MEMBER", .left), ("API", .left), ("BUNDLES", .right), ("LAG", .right),
      ("ROOT", .left), ("ROWS", .left), ("PEERS", .right), ("OPERATIONS", .right),
    ])
    for entry in nodes {
      table.append([
        .init(entry.name),
        .init(entry.isAlive && entry.node.pid > 0 ? "\(entry.node.pid)" : "-"), stateCell(entry),
        .init(entry.role), .init(entry.term.map { "\($0)" } ?? "-"), memberCell(entry),
        .init(entry.node.api), .init(entry.bundles.map { "\($0)" } ?? "-"),
        .init(lag(of: entry).map { "\($0)" } ?? "-"),
        .init(short(entry.status?.state.lanesRoot)), .init(short(entry.status?.state.rowsDigest)),
        .init(entry.peers),
        .init(entry.status.map { "\($0.state.operations)" } ?? "-"),
      ])
    }
    return table.text(console) + verdict(console) + "\n"
      + (protection.summaries + regionNotes
      + (conditions + protection.findings).map { console.colored($0, .yellow) }).map { $0 + "\n" }
      .joined()
  }

  /// The swarms as the leader sees them, or else any member.
  private var protection: [ProtectionView] {
    (members.filter { $0.role == "leader" } + members).compactMap(\.status).first?.protection ?? []
  }

  /// A description of the members that block the upgrade to the newest supported protocol version.
  package var upgradeBlocker: String? {
    let views = nodes.compactMap(\.control?.protocolVersion)
    let names = nodes.map { ($0.node.id, $0.name) }
    return views.max { $0.supported < $1.supported }?
      .blocker(Dictionary(names, uniquingKeysWith: { first, _ in first }))
  }

  private func short(_ digest: String?) -> String { digest.map { String($0.prefix(8)) } ?? "-" }

  private func verdict(_ console: Console) -> String {
    let nodes = members
    let responding = nodes.filter { $0.status != nil }.count
    let subject =
      responding == nodes.count
      ? "all \(responding) nodes" : "\(responding) of \(nodes.count) nodes"
    switch areRootsEqual {
    case nil:
      let doesRemovedNodeRespond = self.nodes.contains { $0.status != nil }
      return console.colored(
        doesRemovedNodeRespond ? "no member responds" : "no node responds", .red)
    case true?:
      let indirect = nodes.count(where: isKnownOnlyByPeers)
      let note =
        indirect == 0
        ? "" : "; peers report \(indirect) more alive, with an API that this host cannot reach"
      return console.colored(
        "\(subject): roots equal\(note)", responding + indirect == nodes.count ? .green : .yellow)
    case false?:
      return console.colored("\(subject): roots differ (replication may be in progress)", .yellow)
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
        "memberSeenBy": observer(of: entry).map { .number($0.node.index) } ?? .null,
        "partitioned": .bool(entry.isPartitioned),
        "status": entry.status?.json ?? .null,
        "control": entry.control?.json ?? .null,
      ] as JSONValue
    }
    return [
      "cluster": .string(cluster),
      "rootsEqual": areRootsEqual.map { .bool($0) } ?? .null,
      "nodes": .array(entries), "protection": .array(protection.map(\.json)),
      "regionRisks": regionRisksJSON,
    ]
  }
}
