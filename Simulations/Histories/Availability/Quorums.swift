/// The nodes whose votes count, as some node reported them at some time.
package struct Roles: Equatable, Sendable {
  /// The Raft voters.
  package let voters: Set<Int>
  /// The nodes of which a `quorum` write needs a majority: the voters, or a swarm's hosts.
  package let replicas: Set<Int>
  package let validators: Set<Int>

  package init(voters: Set<Int>, replicas: Set<Int>, validators: Set<Int>) {
    self.voters = voters
    self.replicas = replicas
    self.validators = validators
  }

  /// Returns the electorate of a level and the size of its quorum; `nil` for `local`.
  func quorum(of tier: WriteTier) -> (name: String, nodes: Set<Int>, needed: Int)? {
    switch tier {
    case .local: nil
    case .quorum: ("voters", replicas, replicas.count / 2 + 1)
    case .ordered: ("voters", voters, voters.count / 2 + 1)
    case .final: ("validators", validators, validators.count - (validators.count - 1) / 3)
    }
  }
}

/// The groups of healthy nodes that are connected during a phase, and the levels that they owe.
package struct Quorums: Sendable {
  /// Each broken link can double the number of groups. Leaving out the smallest demands less.
  private static let groupsMax = 64

  /// The maximal sets of healthy nodes in which all reach each other.
  package let groups: [Set<Int>]
  private let roles: [Roles]

  /// `roles` has every configuration that may have been in effect during the phase. The nodes in
  /// `excluded` count as unhealthy.
  package init(_ phase: FaultPhase, nodeCount: Int, roles: [Roles], excluded: Set<Int> = []) {
    self.roles = roles
    let unhealthy = phase.stopped.union(phase.impaired).union(excluded)
    var groups: [Set<Int>] = [[]]
    for node in 0..<nodeCount where !unhealthy.contains(node) {
      let extended = groups.map { group in
        group.filter { phase.connects(node, $0) }.union([node])
      }
      let candidates = groups + extended
      groups = candidates.indices.filter { index in
        !candidates[..<index].contains(candidates[index])
          && !candidates.contains(where: candidates[index].isStrictSubset)
      }.map { candidates[$0] }
      groups = Array(groups.sorted { $0.count > $1.count }.prefix(Self.groupsMax))
    }
    self.groups = groups
  }

  /// Returns the nodes that belong to a group with a quorum for a level.
  package func nodes(owing tier: WriteTier) -> Set<Int> {
    groups.filter { group in
      roles.allSatisfy { roles in
        guard let quorum = roles.quorum(of: tier) else { return true }
        return quorum.nodes.intersection(group).count >= quorum.needed
      }
    }.reduce(into: []) { $0.formUnion($1) }
  }

  /// Says why no group has a quorum for a level; `nil` if one has.
  package func shortfall(of tier: WriteTier) -> String? {
    guard nodes(owing: tier).isEmpty else { return nil }
    for roles in roles.reversed() {
      guard let quorum = roles.quorum(of: tier) else { break }
      let largest = groups.map { quorum.nodes.intersection($0).count }.max() ?? 0
      guard largest < quorum.needed else { continue }
      return "\(largest) of \(quorum.nodes.count) \(quorum.name) are healthy and connected, and it "
        + "takes \(quorum.needed)"
    }
    return groups == [[]] ? "no node is healthy" : nil
  }
}

extension FaultPhase {
  /// Whether two nodes reach each other directly.
  package func connects(_ node: Int, _ other: Int) -> Bool {
    !blocked.contains(Link(from: node, to: other)) && !blocked.contains(Link(from: other, to: node))
  }
}
