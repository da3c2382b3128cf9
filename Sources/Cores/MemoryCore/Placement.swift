internal import Crypto
internal import Primitives
package import Records

/// A node that can hold spaces.
package struct PlacedNode: Hashable, Sendable {
  /// The node.
  package let node: NodeID
  /// What it is for.
  package let labels: [String]

  package init(node: NodeID, labels: [String]) {
    self.node = node
    self.labels = labels
  }
}

/// Who holds the texts of a space.
///
/// Each space ranks all nodes by a hash of both names, and the first ones hold it (highest random
/// weight; Thaler and Ravishankar, "Using name-based mappings to increase hit rates", 1998). So
/// every node finds the same holders without asking, and when one node of n leaves or comes, one
/// nth of the texts move. A space with a label is held by nodes that have it, as long as there is
/// one.
package enum Placement {
  /// How many nodes hold a space that does not say it.
  package static let holders = 3

  /// The holders of a space, the first one first: by its hash, by what nodes are for, or by both.
  /// O(n log n).
  package static func holders(
    of space: SpaceID, label: String = "", count: Int = 0, among nodes: [PlacedNode]
  ) -> [NodeID] {
    let able = label.isEmpty ? [] : nodes.filter { $0.labels.contains(label) }
    let ranked = (able.isEmpty ? nodes : able).map { (weight(space, $0.node), $0.node) }
      .sorted { $0.0 != $1.0 ? $0.0 > $1.0 : $0.1 < $1.1 }
    return ranked.prefix(count == 0 ? holders : count).map(\.1)
  }

  /// Whether a node is among the `holders`.
  package static func isHolder(
    _ node: NodeID, of space: SpaceID, label: String, count: Int, among nodes: [PlacedNode]
  ) -> Bool {
    // Where every node is one, there is no need to rank them.
    label.isEmpty && nodes.count <= (count == 0 ? holders : count)
      ? nodes.contains { $0.node == node }
      : holders(of: space, label: label, count: count, among: nodes).contains(node)
  }

  private static func weight(_ space: SpaceID, _ node: NodeID) -> UInt64 {
    var hash = Blake2b(.placement)
    hash.update(space)
    hash.update(node.key)
    return hash.finalize().words.0
  }
}
