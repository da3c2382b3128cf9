package import Primitives

/// A branch of one origin's broadcast tree: a recipient and the nodes that it forwards bundles to.
package struct RelayBranch: Hashable, Sendable {
  /// The primary recipient.
  package let node: NodeID
  /// The recipient if `node` is unreachable. Whichever of the two serves the branch also forwards
  /// the bundle to the other.
  package let backup: NodeID?
  package let children: [RelayBranch]

  package init(node: NodeID, backup: NodeID? = nil, children: [RelayBranch] = []) {
    precondition(backup != node, "a node replaces itself")
    self.node = node
    self.backup = backup
    self.children = children
  }
}

/// A node's forwarding role for the bundles of one origin.
package struct RelayAssignment: Hashable, Sendable {
  /// The senders, besides the origin, whose bundles this node forwards.
  package let parents: [NodeID]
  /// The branches to forward to.
  package let children: [RelayBranch]

  package init(parents: [NodeID], children: [RelayBranch]) {
    self.parents = parents
    self.children = children
  }
}

/// A node's broadcast routes: the first hops of its own bundles, and its relay assignments.
package struct RelayRoutes: Hashable, Sendable {
  /// The first hops of this node's bundles; `nil` pushes them to every connected peer.
  package var firstHops: [RelayBranch]?
  /// The assignments by origin. This node does not relay for an origin without an entry.
  package var assignments: SortedMap<NodeID, RelayAssignment>

  /// A full mesh: every node pushes to every other, without relaying.
  package static let direct = RelayRoutes(firstHops: nil, assignments: SortedMap())

  package func hash(into hasher: inout Hasher) {
    hasher.combine(firstHops)
    for entry in assignments.entries {
      hasher.combine(entry.key)
      hasher.combine(entry.value)
    }
  }
}
