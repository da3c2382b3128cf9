package import JSONText

/// A node's view of the control plane (`GET /v1/control`).
package struct ControlView: ResponseDecodable, Sendable {
  /// A member of the Raft group.
  package struct RaftMember: ResponseDecodable, Sendable {
    package let id: String
    package let votes: Bool

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      id = try decoder.field("node")
      votes = try decoder.field("votes")
    }
  }

  /// A node as the failure detector sees it.
  package struct Liveness: ResponseDecodable, Sendable {
    package let id: String
    /// `alive`, `suspect` and so on.
    package let state: String
    /// The highest protocol version that it supports; 0 if unknown.
    package let protocolVersion: Int64
    /// Empty if it has none or the responding node has not learned it.
    package let region: String
    /// The assigned role; `nil` if the node was removed.
    package let role: MemberView.Role?

    package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
      id = try decoder.field("node")
      state = try decoder.field("state")
      protocolVersion = try decoder.field("rules")
      region = try decoder.field("region")
      role = try decoder.field("role")
    }
  }

  /// The response, for output.
  package let json: JSONValue
  /// `leader`, `follower` and so on.
  package let role: String
  package let term: Int64
  /// The leader's node id.
  package let leader: String?
  /// The commit index.
  package let commit: Int64
  /// The applied index.
  package let applied: Int64
  /// `led`, `partitioned` or `settling`.
  package let coordination: String
  /// The Raft members, and whether each is a voter.
  package let voters: [RaftMember]
  /// The membership state of each node.
  package let states: [Liveness]
  package let protocolVersion: ProtocolVersionView

  package init(from decoder: ResponseDecoder) throws(MalformedResponse) {
    json = decoder.json
    role = try decoder.field("role")
    term = try decoder.field("term")
    leader = try decoder.field("leader")
    commit = try decoder.field("commit")
    applied = try decoder.field("applied")
    coordination = try decoder.field("coordination")
    voters = try decoder.field("members")
    states = try decoder.field("view")
    protocolVersion = try ProtocolVersionView(rules: decoder.field("rules"), members: states)
  }

  /// Returns the membership state of a node.
  package func state(of id: String) -> String? { states.first { $0.id == id }?.state }

  /// Whether all nodes agree on one leader, see each other as alive, and report no partition.
  /// `views` lists every expected node with its view.
  package static func agree(_ views: [(id: String, view: ControlView?)]) -> Bool {
    guard let first = views.first?.view, let leader = first.leader else { return false }
    return views.allSatisfy { entry in
      guard let view = entry.view else { return false }
      let leads = view.role == "leader"
      return view.leader == leader && view.term == first.term && leads == (entry.id == leader)
        && view.coordination == "led"
        && views.allSatisfy { other in
          other.id == entry.id || view.state(of: other.id) == "alive"
        }
    }
  }

  /// Whether the nodes see each other as alive, but are too few to elect a leader.
  package static func areConnectedMinority(_ views: [(id: String, view: ControlView?)]) -> Bool {
    let ids = views.map(\.id)
    return views.allSatisfy { id, view in
      guard let view else { return false }
      let voters = view.voters.filter(\.votes).map(\.id)
      return 2 * voters.count(where: ids.contains) <= voters.count
        && ids.allSatisfy { $0 == id || view.state(of: $0) == "alive" }
    }
  }

  /// Whether a node has detected that the nodes in other groups are unreachable, and knows its own
  /// side's leader or that there is none.
  package static func hasDetectedPartition(
    on node: (index: Int, id: String, view: ControlView), in groups: [[Int]],
    _ views: [(index: Int, id: String, view: ControlView)]
  ) -> Bool {
    guard node.view.coordination != "settling" else { return false }
    guard let localGroup = groups.first(where: { $0.contains(node.index - 1) }) else { return true }
    let others = Set(groups.joined()).subtracting(localGroup)
    let unreachable = views.filter { others.contains($0.index - 1) }.map(\.id)
    return unreachable.allSatisfy {
      node.view.state(of: $0).map { $0 != "alive" && $0 != "suspect" } ?? true
    }
      && (node.view.coordination != "led" || !unreachable.contains(node.view.leader ?? ""))
  }

  /// Whether all nodes have applied the same entries, including every committed one.
  package static func areCaughtUp(_ views: [ControlView?]) -> Bool {
    guard let first = views.first, let first else { return false }
    return views.allSatisfy { view in
      view.map { $0.applied == first.applied && $0.commit == $0.applied } ?? false
    }
  }

  /// Queries a node; `nil` if the request fails.
  package static func poll(_ node: APIClient) throws(MalformedResponse) -> ControlView? {
    // The node may be down or starting.
    guard let response = try? node.read("/v1/control") else { return nil }
    return try ControlView(from: response)
  }

  /// Like `poll`, but also `nil` for a malformed response.
  package init?(querying node: APIClient) {
    // Drills and benchmarks fail by their own deadline.
    guard let view = try? Self.poll(node) else { return nil }
    self = view
  }
}
