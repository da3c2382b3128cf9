internal import Records

/// The links between reachable members that need no relay, from the members' reports.
struct DirectLinks {
  /// The members that have a direct link to every other, and so carry the relayed ones. Empty if no
  /// link is relayed.
  let relays: [NodeID]
  /// The other members, in groups that stay connected without `relays`.
  private let islands: [Set<NodeID>]

  init(_ cluster: SwarmProtection.Cluster) {
    let members = cluster.members.filter(cluster.reachable.contains)
    // Either end may report a link first. Lookup only.
    var relayed: [NodeID: Set<NodeID>] = [:]
    for member in members {
      for peer in cluster.reports[member]?.relayedPeers ?? [] where cluster.reachable.contains(peer)
      {
        relayed[member, default: []].insert(peer)
        relayed[peer, default: []].insert(member)
      }
    }
    var islands: [Set<NodeID>] = []
    for member in members {
      guard let indirect = relayed[member] else { continue }
      let neighbors = islands.filter { !$0.isSubset(of: indirect) }
      islands.removeAll(where: neighbors.contains)
      islands.append(neighbors.reduce([member]) { $0.union($1) })
    }
    self.islands = islands
    relays = relayed.isEmpty ? [] : members.filter { relayed[$0] == nil }
  }

  /// Returns how many members may fail before no `quorum` of `nodes` reach each other.
  func spare(of nodes: [NodeID], quorum: Int) -> Int {
    let spare = nodes.count - quorum
    let outlivesRelays = islands.contains { nodes.count(where: $0.contains) >= quorum }
    guard !relays.isEmpty, !outlivesRelays else { return spare }
    return min(spare, relays.count - 1)
  }
}
