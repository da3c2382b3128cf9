package import JSONText

/// A node's view of the control plane (`GET /v1/control`).
package struct ControlView: Sendable {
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
  package let voters: [(id: String, votes: Bool)]
  /// The membership state of each node.
  package let states: [(id: String, state: String)]

  /// Parses a response; `nil` if it is invalid.
  package init?(_ json: JSONValue) {
    // A node of another version may use a different format, which yields no view.
    guard let role = json["role"]?.string, let term = json["term"]?.integer,
      let commit = json["commit"]?.integer, let applied = json["applied"]?.integer,
      let coordination = json["coordination"]?.string
    else { return nil }
    self.role = role
    self.term = term
    leader = json["leader"]?.string
    self.commit = commit
    self.applied = applied
    self.coordination = coordination
    voters = (json["members"]?.array ?? []).compactMap { member in
      guard let id = member["node"]?.string, let votes = member["votes"]?.bool else { return nil }
      return (id, votes)
    }
    states = (json["view"]?.array ?? []).compactMap { member in
      guard let id = member["node"]?.string, let state = member["state"]?.string else {
        return nil
      }
      return (id, state)
    }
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

  /// Queries a node; `nil` on an error or timeout, in which case a waiting caller retries.
  package init?(querying node: APIClient) {
    guard let response = try? node.get("/v1/control") else { return nil }
    self.init(response)
  }
}
